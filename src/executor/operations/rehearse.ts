import type { ReportedRehearsal } from '../../api/report.ts';
import { asFailure, Failure, sentence, type FailureCode } from '../../base/failure.ts';
import { openSandbox, type Sandbox } from '../../sandbox/sandbox.ts';
import { programName } from '../../sandbox/engines.ts';
import { requireDescribed, type BackupManifest } from '../../snapshot/manifest.ts';
import type { ObjectStore } from '../../stores/store.ts';
import type { Candidate } from '../repository/select.ts';
import type { SandboxSettings } from '../config/sandbox.ts';
import { examineSandbox } from '../inspect/examine-sandbox.ts';

/** What a rehearsal is made of. */
export interface RehearsalInput {
  readonly store: ObjectStore;
  /** The newest backup first: an older one is used only if the one before it is damaged. */
  readonly backups: AsyncIterable<Candidate>;
  readonly copy: (manifest: BackupManifest) => SandboxSettings;
  /** API path of a secret that has to be there. */
  readonly secret: string | undefined;
  /** The user's namespace, in which `secret` is looked for too. */
  readonly namespace: string;
  readonly now: () => Date;
  readonly log: (line: string) => void;
  readonly progress: (bytes: number) => void;
  readonly signal: AbortSignal;
}

/** How a rehearsal ended. */
export interface RehearsalResult {
  readonly rehearsal: ReportedRehearsal;
  /** Why the newest backup cannot be restored. */
  readonly failure?: Failure | undefined;
}

/** What is wrong with one backup, and not with the store or the machine. */
export const DAMAGED: ReadonlySet<FailureCode> = new Set([
  'snapshot-unproven',
  'not-a-backup',
  'object-missing',
  'object-archived',
]);

/** Backups that are tried before the rehearsal gives up, and damaged ones that its report names. */
const TRIES = 3;

/** Restores the newest backup into a copy without a network, and checks it. If it is unusable, that is a failure, and older ones are tried. */
export async function rehearse(work: RehearsalInput): Promise<RehearsalResult> {
  const damaged: { readonly key: string; readonly failure: Failure }[] = [];
  let last: RehearsalResult | undefined;
  let tries = 0;
  for await (const { manifest, skipped } of work.backups) {
    damaged.push(...skipped);
    for (const { failure } of skipped) work.log(sentence(failure));
    last = await tryBackup(work, manifest);
    const { failure } = last;
    if (failure === undefined || !DAMAGED.has(failure.code)) break;
    damaged.push({ key: manifest.key, failure });
    work.log(sentence(failure));
    tries += 1;
    if (tries === TRIES) break;
  }
  if (last === undefined) throw new Failure('object-missing', `there is no backup in ${work.store.location}`);
  const [newest] = damaged;
  if (newest === undefined) return last;
  const failure = naming(newest.key, newest.failure);
  return {
    rehearsal: { ...last.rehearsal, damaged: damaged.slice(0, TRIES).map(({ key }) => key) },
    failure: last.failure === undefined ? withFallback(failure, last.rehearsal) : failure,
  };
}

/** Adds the older backup that passed to the failure of the newest. */
function withFallback(failure: Failure, { key, level }: ReportedRehearsal): Failure {
  const message = `${failure.message.replace(/\.$/, '')}; the older backup ${key} reached level ${level}`;
  return new Failure(failure.code, message, {
    cause: failure,
    hint: `Make a new backup. Until then, restore the older one by its key. ${failure.hint ?? ''}`.trim(),
  });
}

type Level = ReportedRehearsal['level'];

async function tryBackup(work: RehearsalInput, manifest: BackupManifest): Promise<RehearsalResult> {
  const { store, secret, namespace, log, progress, signal } = work;
  const { key } = manifest;
  let level: Level = 0;
  let seconds = 0;
  let found: Partial<ReportedRehearsal> = {};
  let failure: Failure | undefined;
  let copy: Sandbox | undefined;
  const began = performance.now();
  try {
    log(`restoring ${key} into a copy without a network`);
    copy = await openSandbox({
      ...work.copy(manifest),
      chunks: async () => counted((await store.read(key, signal)).chunks, progress),
      onStage: (stage) => (level = stage === 'proven' ? 1 : 2),
      signal,
    });
    seconds = Math.round(performance.now() - began) / 1_000;
    requireDescribed(manifest, copy.archive);
    if (copy.open !== undefined) level = 3;
    const { product, version } = await copy.node.health(signal);
    const program = programName(product, version);
    const { sealKeyId, rootKeyId = sealKeyId } = copy.archive;
    found = { program, ...(rootKeyId !== sealKeyId && { rootSealKeyId: rootKeyId }) };
    found = { ...found, ...(await examineSandbox(copy, { manifest, program, secret, namespace, signal })) };
  } catch (error) {
    signal.throwIfAborted();
    failure = naming(key, asFailure(error));
  } finally {
    await copy?.close();
  }
  const made = manifest.started.toISOString();
  const finished = work.now().toISOString();
  const why = failure === undefined ? {} : { why: failure.message };
  return { rehearsal: { key, made, finished, level, seconds, ...why, ...found }, failure };
}

/** A failure that says which backup it is about. */
function naming(key: string, failure: Failure): Failure {
  const { code, message, hint } = failure;
  if (message.startsWith(key)) return failure;
  return new Failure(code, `${key}: ${message}`, { cause: failure, ...(hint !== undefined && { hint }) });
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
