import { programName } from '../../../api/product.ts';
import { asFailure, describeFailure, Failure } from '../../../base/failure.ts';
import type { Sandbox } from '../../../sandbox/sandbox.ts';
import { requireFacts, type BackupFacts } from '../../../archive/facts.ts';
import { requireChecksumKey } from '../../inspect/checksum-key.ts';
import { examineSandbox, type Rehearsal } from '../../inspect/examine-sandbox.ts';
import { isDamage } from '../../repository/object-faults.ts';
import type { SnapshotReader } from '../../repository/snapshot-reader.ts';
import type { SandboxCandidate } from '../open-backup.ts';
import { openWithEitherSeal, warnOfForm } from '../open-sandbox.ts';
import { disabledSealAdvice, type SandboxSettings, type SettingsFor } from '../open-settings.ts';
import { sentences, words, type Words } from '../../../base/words.ts';
import { withKey, nameOf, nameToRestore } from '../../../archive/backup-names.ts';

export type { Rehearsal };

/** What a rehearsal works with. */
export interface RehearsalInput {
  readonly reader: SnapshotReader;
  /** The newest backup first: an older one is used only if the one before it is damaged. */
  readonly backups: AsyncIterable<SandboxCandidate>;
  readonly settingsFor: SettingsFor<SandboxSettings>;
  /** Path of a secret that has to be there. */
  readonly secret: string | undefined;
  /** The user's namespace, in which `secret` is looked for too. */
  readonly namespace: string;
  readonly now: () => Date;
  readonly log: (line: Words) => void;
  readonly progress: (bytes: number, total?: number) => void;
  readonly signal: AbortSignal;
}

/** How a rehearsal ended. */
export interface RehearsalResult {
  readonly rehearsal: Rehearsal;
  /** Why the newest backup cannot be restored. */
  readonly failure?: Failure | undefined;
}

/** Backups that are tried before the rehearsal gives up, and damaged ones that its report names. */
const TRIES = 3;

/** Restores the newest backup into a sandbox without a network, and checks it. If it is unusable, that is a failure, and older ones are tried. */
export async function rehearse(input: RehearsalInput): Promise<RehearsalResult> {
  const damaged: { readonly key: string; readonly failure: Failure }[] = [];
  let last: RehearsalResult | undefined;
  let tries = 0;
  for await (const { manifest, skipped } of input.backups) {
    damaged.push(...skipped);
    for (const { failure } of skipped) input.log(describeFailure(failure));
    last = await tryBackup(input, manifest);
    const { failure } = last;
    if (failure === undefined || !isDamage(failure)) break;
    damaged.push({ key: manifest.key, failure });
    input.log(describeFailure(failure));
    tries += 1;
    if (tries === TRIES) break;
  }
  if (last === undefined) throw new Failure('object-missing', `there is no backup in ${input.reader.url}`);
  const [newest] = damaged;
  if (newest === undefined) return last;
  const failure = withKey(newest.key, newest.failure);
  return {
    rehearsal: { ...last.rehearsal, damaged: damaged.slice(0, TRIES).map(({ key }) => key) },
    failure: last.failure === undefined ? offerOlderBackup(failure, last.rehearsal) : failure,
  };
}

/** Adds the older backup that passed to the failure of the newest. */
function offerOlderBackup(failure: Failure, { key, level }: Rehearsal): Failure {
  const older = nameToRestore(key);
  return failure.with({
    message: words`${failure.words}; the older backup ${older} reached level ${level}`,
    cause: failure,
    hint: sentences(words`Make a new backup. Until then, restore ${older}.`, failure.hintWords),
  });
}

type Level = Rehearsal['level'];

async function tryBackup(input: RehearsalInput, manifest: BackupFacts): Promise<RehearsalResult> {
  const { reader, secret, namespace, log, progress, signal } = input;
  const { key } = manifest;
  let level: Level = 0;
  let seconds = 0;
  let found: Partial<Rehearsal> = {};
  let failure: Failure | undefined;
  let sandbox: Sandbox | undefined;
  try {
    log(`restoring ${nameOf(key)} into a sandbox without a network`);
    const settings = await input.settingsFor(manifest, reader);
    const began = performance.now();
    const { used, ...opened } = await openWithEitherSeal(settings, {
      chunks: async () => counted(await reader.read(key, signal), (read) => progress(read, manifest.bytes)),
      onStage: (stage) => (level = stage === 'verified' ? 1 : 2),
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
      ...(await examineSandbox(sandbox, { manifest, program, secret, namespace, signal })),
    };
    found = addMigrationGap(found, used);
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

/** A sandbox opens a backup with a disabled seal. The servers that have this configuration refuse it. */
function addMigrationGap(found: Partial<Rehearsal>, used: SandboxSettings): Partial<Rehearsal> {
  const advice = disabledSealAdvice(used);
  if (advice === undefined) return found;
  const gap = `the servers' ${used.seal?.replacedBy ?? ''} seal: ${advice}`;
  return { ...found, notTried: [gap, ...(found.notTried ?? [])] };
}

async function* counted(
  chunks: AsyncIterable<Buffer>,
  progress: (bytes: number) => void,
): AsyncGenerator<Buffer> {
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    progress(bytes);
    yield chunk;
  }
}
