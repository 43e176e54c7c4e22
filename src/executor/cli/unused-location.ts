import { isProbeKey } from '../../archive/keys.ts';
import { Failure } from '../../base/failure.ts';
import { sentences, words } from '../../base/words.ts';
import { openRepository } from '../config/repository.ts';
import { LatestRefused } from '../repository/reported-verdict.ts';
import type { Repository } from '../repository/repository.ts';
import { LATEST } from '../repository/select.ts';
import type { CommandInput, CommandResult } from './command.ts';

/**
 * Runs a command on a backup. If `latest` fails, the report has `unused` where the location has no trace of any, or
 * `ambiguous`.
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
    if (!(error instanceof Failure) || error.code !== 'object-missing' || input.argument !== LATEST) throw error;
    await using repository = await openRepository(input.settings);
    const unused = await isUnused(repository.live, input.signal).catch((cause: unknown) => {
      if (!(cause instanceof Failure)) throw cause;
      const unknown = words`Whether backups were deleted is unknown: ${cause.words}`;
      throw error.with({ hint: sentences(error.hintWords, unknown) });
    });
    if (!unused) throw error;
    return { data: { unused }, text: '', failure: error };
  }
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
