import type { PartFault } from '../../../api/faults.ts';
import { programName } from '../../../api/product.ts';
import type { Rehearsal } from '../../../api/report.ts';
import { nameOf, nameToRestore, withKey } from '../../../archive/backup-names.ts';
import { type BackupFacts, requireFacts } from '../../../archive/facts.ts';
import { asFailure, describeFailure, Failure } from '../../../base/failure.ts';
import { firstNames } from '../../../base/first-names.ts';
import { countedChunks, type OnBytes } from '../../../base/long-step.ts';
import { sentences, type Words, words } from '../../../base/words.ts';
import type { Sandbox, SandboxInput } from '../../../sandbox/sandbox.ts';
import { PROGRAM_SETTING } from '../../../sandbox/server.ts';
import { isUnloadable } from '../../../sandbox/unloadable.ts';
import { requireChecksumKey } from '../../inspect/checksum-key.ts';
import { type Examination, examineSandbox } from '../../inspect/examine-sandbox.ts';
import { isDamage } from '../../repository/object-faults.ts';
import type { SnapshotReader } from '../../repository/snapshot-reader.ts';
import type { SearchedBackup } from '../open-backup.ts';
import { openWithEitherSeal, warnOfForm } from '../open-sandbox.ts';
import { disabledSealAdvice, type SandboxSettings, type SettingsFor } from '../open-settings.ts';

/** What a rehearsal works with. */
export interface RehearsalInput extends Pick<Examination, 'interview'>, Pick<SandboxInput, 'isQuick'> {
  readonly reader: SnapshotReader;
  /** The newest backup first: an older one is used only if the one before it is damaged, or does not load. */
  readonly backups: AsyncIterable<SearchedBackup>;
  readonly settingsFor: SettingsFor<SandboxSettings>;
  /** Path of a secret that has to be there. */
  readonly secret: string | undefined;
  /** The user's namespace, in which `secret` is looked for too. */
  readonly namespace: string;
  readonly now: () => Date;
  readonly log: (line: Words) => void;
  readonly progress: OnBytes;
  readonly signal: AbortSignal;
}

/** How a rehearsal ended. */
export interface RehearsalResult {
  readonly rehearsal: Rehearsal;
  /** Why the newest backup cannot be restored. */
  readonly failure?: Failure | undefined;
  /** Key of the oldest backup that was tried, if none has passed. */
  readonly gaveUpAt?: string | undefined;
}

/** Backups that are tried before the rehearsal gives up, and damaged ones that its report names. */
const TRIES = 3;

/**
 * Restores the newest backup into a sandbox without a network, and checks it. If it is unusable, that is a failure, and
 * older ones are tried.
 */
export async function rehearse(input: RehearsalInput): Promise<RehearsalResult> {
  const unusable: Unusable[] = [];
  const tried: RehearsalResult[] = [];
  for await (const { manifest, skipped } of input.backups) {
    unusable.push(...skipped);
    for (const { failure } of skipped) input.log(describeFailure(failure));
    input.log(`restoring ${nameOf(manifest.key)} into a sandbox without a network`);
    const result = await rehearseBackup(input, manifest);
    tried.push(result);
    const { failure } = result;
    if (failure === undefined || !(isDamage(failure) || isUnloadable(failure))) break;
    unusable.push({ key: manifest.key, failure });
    input.log(describeFailure(failure));
    if (tried.length === TRIES) break;
  }
  const first = tried[0];
  const last = tried.at(-1);
  if (first === undefined || last === undefined)
    throw new Failure('object-missing', `there is no backup in ${input.reader.url}`);
  return resultOf(first, last, unusable);
}

/** A backup that is damaged, or does not load. */
interface Unusable {
  readonly key: string;
  readonly failure: Failure;
}

/** The result of a run, from those of the first and the last backup that it has tried. */
function resultOf(first: RehearsalResult, last: RehearsalResult, unusable: readonly Unusable[]): RehearsalResult {
  const [newest] = unusable;
  if (newest === undefined) return last;
  const failure = withKey(newest.key, newest.failure);
  const damaged = unusable.flatMap((each) => (isUnloadable(each.failure) ? [] : each.key)).slice(0, TRIES);
  return {
    // A backup that does not load is not reported as damaged, so only its own result can show that it has failed.
    rehearsal: isUnloadable(failure) ? first.rehearsal : { ...last.rehearsal, damaged },
    ...(last.failure === undefined
      ? { failure: offerOlderBackup(failure, last.rehearsal) }
      : { failure, gaveUpAt: last.rehearsal.key }),
  };
}

/** Adds the older backup that passed to the failure of the newest. */
function offerOlderBackup(failure: Failure, { key, level }: Rehearsal): Failure {
  const older = nameToRestore(key);
  // A new backup of the same data would not load either.
  const hint = isUnloadable(failure)
    ? sentences(failure.hintWords, words`The newest backup that opens is ${older}.`)
    : sentences(words`Make a new backup. Until then, restore ${older}.`, failure.hintWords);
  const message = words`${failure.words}; the older backup ${older} reached level ${level}`;
  return failure.with({ message, cause: failure, hint });
}

type Level = Rehearsal['level'];

/** Restores one backup into a sandbox, and checks it. */
export async function rehearseBackup(
  input: Omit<RehearsalInput, 'backups'>,
  manifest: BackupFacts,
): Promise<RehearsalResult> {
  const { reader, isQuick, log, progress, signal } = input;
  const { key } = manifest;
  let level: Level = 0;
  let seconds = 0;
  let found: Partial<Rehearsal> = {};
  let failure: Failure | undefined;
  let sandbox: Sandbox | undefined;
  try {
    const settings = await input.settingsFor(manifest, reader);
    const began = performance.now();
    const { used, ...opened } = await openWithEitherSeal(settings, {
      chunks: async () => countedChunks(await reader.read(key, signal), progress, manifest.bytes),
      onStage: (stage) => (level = stage === 'verified' ? 1 : 2),
      isQuick,
      signal,
    });
    ({ sandbox } = opened);
    seconds = Math.round(performance.now() - began) / 1_000;
    requireFacts(manifest, sandbox.archive);
    warnOfForm(sandbox.archive, log);
    requireChecksumKey(sandbox.archive, used);
    if (sandbox.open !== undefined) level = 3;
    const { product, version } = await sandbox.node.health(signal);
    const program = programName(product, version);
    const { sealKeyId, rootKeyId = sealKeyId } = sandbox.archive;
    found = { program, ...(rootKeyId !== sealKeyId && { rootSealKeyId: rootKeyId }) };
    found = {
      ...found,
      ...(await examineSandbox(sandbox, { ...input, manifest, program }).catch(sandbox.quoteLog)),
    };
    found = addMigrationGap(found, used);
    if (found.faults !== undefined) throw partsFail(found.faults, program, used.maker);
  } catch (error) {
    signal.throwIfAborted();
    failure = withKey(key, asFailure(error));
  } finally {
    await sandbox?.close();
  }
  const made = manifest.started.toISOString();
  const finished = input.now().toISOString();
  const why = failure === undefined ? {} : { why: failure.words };
  return { rehearsal: { key, made, finished, level, seconds, ...why, ...found }, failure };
}

/** Faults that an error names. The result above it lists them all. */
const MAX_NAMED_FAULTS = 3;

function partsFail(faults: readonly PartFault[], program: string, maker: string | undefined): Failure {
  const names = firstNames(
    faults.map(({ kind, name }) => `${kind} ${name}`),
    MAX_NAMED_FAULTS,
  );
  const hint =
    program === maker
      ? sentences(
          `${program} made the backup, so check these on the servers.`,
          'Correct or remove them there, and back up again. The other data can be restored.',
        )
      : sentences(
          `Correct or remove these on the servers before they run ${program}.`,
          words`To rehearse with the program that made the backup, set ${PROGRAM_SETTING}.`,
        );
  return new Failure('rehearsal-failed', `${program} opened the backup, but cannot use: ${names}`, { hint });
}

/**
 * Adds the servers' seal to `notTried` if only a disabled seal has opened the backup. The servers that have this
 * configuration refuse the backup.
 */
function addMigrationGap(found: Partial<Rehearsal>, used: SandboxSettings): Partial<Rehearsal> {
  const advice = disabledSealAdvice(used);
  if (advice === undefined) return found;
  const gap = `the servers' ${used.seal?.replacedBy ?? ''} seal: ${advice}`;
  return { ...found, notTried: [gap, ...(found.notTried ?? [])] };
}
