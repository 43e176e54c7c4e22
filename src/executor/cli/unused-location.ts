import { isProbeKey } from '../../archive/keys.ts';
import { asFailure, Failure, type FailureCode } from '../../base/failure.ts';
import { sentences, words } from '../../base/words.ts';
import { openRepository } from '../config/repository.ts';
import { LatestRefused } from '../repository/reported-verdict.ts';
import type { Repository } from '../repository/repository.ts';
import { LATEST } from '../repository/select.ts';
import type { CommandInput, CommandResult } from './command.ts';

/**
 * Runs a command on a backup. If `latest` fails, the report has `unused` where the location has no trace of any,
 * or `ambiguous`. With `--allow-none`, the first is no failure, and neither is `unlistable`.
 */
export async function reportingUnused(
  input: CommandInput,
  run: (input: CommandInput) => Promise<CommandResult>,
): Promise<CommandResult> {
  try {
    return await run(input);
  } catch (error) {
    if (error instanceof LatestRefused && error.isAmbiguous)
      return { data: { ambiguous: true }, text: '', failure: error };
    if (!(error instanceof Failure) || !MAY_BE_UNUSED.has(error.code) || input.argument !== LATEST) throw error;
    return await explainAbsence(input, error);
  }
}

const MAY_BE_UNUSED: ReadonlySet<FailureCode> = new Set(['object-missing', 'store-forbidden']);

async function explainAbsence({ settings, options, signal }: CommandInput, failure: Failure): Promise<CommandResult> {
  await using repository = await openRepository(settings);
  const unused = await isUnused(repository.live, signal).catch(asFailure);
  if (unused === false) throw failure;
  // A Job that fails raises alerts, and a new cluster is expected to have no backup.
  const allowsNone = options.allowNone === true;
  if (unused === true) return { data: { unused }, text: '', ...(!allowsNone && { failure }) };
  if (allowsNone && unused.code === 'store-forbidden') return { data: { unlistable: true }, text: unused.words };
  if (failure.code !== 'object-missing') throw failure;
  throw failure.with({
    hint: sentences(failure.hintWords, words`Whether backups were deleted is unknown: ${unused.words}`),
  });
}

/**
 * Whether the location has no trace of a backup. Any object counts as a trace, such as an index or another tool's
 * snapshot. So does a deleted backup that the bucket has versions of.
 */
async function isUnused(repository: Repository, signal: AbortSignal): Promise<boolean> {
  const { prefix } = repository;
  for await (const { key } of repository.objectsBelow(prefix, signal)) {
    // Web consoles create an object for an empty folder.
    if (key !== prefix && !isProbeKey(key, prefix)) return false;
  }
  if ((await repository.findObjectShadowingPrefix(signal)) !== undefined) return false;
  try {
    return (await repository.readFates(signal)).length === 0;
  } catch (error) {
    // Versions need not be readable in a bucket that keeps none.
    if ((await repository.protection(signal))?.kind === 'nothing') return true;
    throw error;
  }
}
