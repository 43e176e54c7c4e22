import * as z from 'zod';
import { DEVICE_SEAL } from '../api/cluster/rehearsal.ts';
import { CANARY_PATH, readCanary } from '../api/canary.ts';
import type { ReportedRehearsal } from '../api/report.ts';
import { asFailure, Failure, sentence, type FailureCode } from '../base/failure.ts';
import type { OpenBaoNode } from '../openbao/node.ts';
import { openCopy, type Copy } from '../sandbox/copy.ts';
import { takeSnapshot } from '../sandbox/requests.ts';
import { requireDescribed, type Manifest } from '../snapshot/manifest.ts';
import type { StateContents } from '../snapshot/state.ts';
import type { ObjectStore } from '../stores/store.ts';
import { prove } from './copy.ts';
import type { GivenCopy } from './copy-settings.ts';

/** What a rehearsal is made of. */
export interface RehearsalWork {
  readonly store: ObjectStore;
  /** The newest backup first: an older one is used only if the one before it is damaged. */
  readonly backups: AsyncIterable<Manifest>;
  readonly copy: (manifest: Manifest) => GivenCopy;
  /** API path of a secret that has to be there. */
  readonly secret: string | undefined;
  readonly now: () => Date;
  readonly tell: (line: string) => void;
  readonly progress: (bytes: number) => void;
  readonly signal: AbortSignal;
}

/** How a rehearsal ended. */
export interface Rehearsed {
  readonly rehearsal: ReportedRehearsal;
  /** Why the newest backup cannot be restored. */
  readonly failure?: Failure | undefined;
}

/** What is wrong with one backup, and not with the store or the machine. */
const DAMAGED: ReadonlySet<FailureCode> = new Set([
  'snapshot-unproven',
  'not-a-backup',
  'object-missing',
  'object-archived',
]);

/** Restores the newest backup into a copy without a network, and looks whether all is there. */
export async function rehearse(work: RehearsalWork): Promise<Rehearsed> {
  const damaged: string[] = [];
  let first: Failure | undefined;
  for await (const manifest of work.backups) {
    const { rehearsal, failure } = await tryBackup(work, manifest);
    first ??= failure;
    if (failure === undefined || !DAMAGED.has(failure.code)) {
      return { rehearsal: { ...rehearsal, ...(damaged.length > 0 && { damaged }) }, failure: first };
    }
    damaged.push(manifest.key);
    work.tell(`${sentence(failure)}\nTrying the backup before it`);
  }
  throw first ?? new Failure('object-missing', `there is no backup in ${work.store.location}`);
}

type Level = ReportedRehearsal['level'];

async function tryBackup(work: RehearsalWork, manifest: Manifest): Promise<Rehearsed> {
  const { store, tell, progress, signal } = work;
  const { key } = manifest;
  let level: Level = 0;
  let seconds = 0;
  let found: Partial<ReportedRehearsal> = {};
  let failure: Failure | undefined;
  let copy: Copy | undefined;
  const began = performance.now();
  try {
    tell(`restoring ${key} into a copy without a network`);
    copy = await openCopy({
      ...work.copy(manifest),
      chunks: async () => counted((await store.read(key, signal)).chunks, progress),
      reached: (stage) => (level = stage === 'proven' ? 1 : 2),
      signal,
    });
    seconds = Math.round(performance.now() - began) / 1_000;
    requireDescribed(manifest, copy.archive);
    if (copy.open !== undefined) level = 3;
    found = await examine(copy, manifest, work);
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

/** What a copy has, compared with the cluster that it was made of. */
async function examine(
  { node, open }: Copy,
  manifest: Manifest,
  { secret, signal }: Pick<RehearsalWork, 'secret' | 'signal'>,
): Promise<Partial<ReportedRehearsal>> {
  if (open === undefined) return { why: whySealed(manifest) };
  const { token, clusterId } = open;
  if (clusterId !== manifest.cluster.id) {
    throw new Failure(
      'rehearsal-failed',
      `${manifest.key}: the copy has the data of cluster ${clusterId}, but the backup is of ${manifest.cluster.id}`,
    );
  }
  const { contents } = await prove(await takeSnapshot(node, token, signal));
  requireContents(manifest, contents);
  const canary = await findCanary(node, token, signal);
  if (secret !== undefined && (await node.request('GET', secret, { token, signal })) === undefined) {
    throw new Failure('rehearsal-failed', `${manifest.key}: has no secret ${secret}`, {
      hint: 'Correct the path, or restore an older backup if the secret was lost. In a KV engine of version 2 it has /data/ in it.',
    });
  }
  if (canary === undefined && secret === undefined) {
    return {
      level: 3,
      ...contents,
      why: 'no known secret to read: name one in spec.backup.rehearsal.secretPath',
    };
  }
  return { level: 4, ...contents, ...(canary !== undefined && { canary: canary.toISOString() }) };
}

const loginSchema = z.object({ data: z.object({ issuer: z.string() }) });

/** The canary in a copy. Clusters that this operator does not run have none. */
async function findCanary(node: OpenBaoNode, token: string, signal: AbortSignal): Promise<Date | undefined> {
  const login = await node.request('GET', CANARY_PATH, { token, signal }).catch(() => undefined);
  signal.throwIfAborted();
  return readCanary(loginSchema.safeParse(login).data?.data.issuer);
}

/** Why a copy has taken the data and cannot show it. */
function whySealed({ seal: { type } }: Manifest): string {
  if (type === 'shamir')
    return 'the cluster has a Shamir seal: only people with its unseal keys can open the copy';
  return type === DEVICE_SEAL
    ? `the ${type} seal needs a device and its library: run backup-executor rehearse --seal-file on a machine that has both`
    : `the ${type} seal of the cluster is not configured for rehearsals`;
}

/** Part of the entries that has to be there again. Engines delete what has expired when they start. */
const KEPT = 0.9;

function requireContents({ key, contents: before }: Manifest, now: StateContents | undefined): void {
  if (before === undefined || now === undefined) return;
  if (now.mounts >= before.mounts && now.entries >= before.entries * KEPT) return;
  throw new Failure(
    'rehearsal-failed',
    `${key}: had ${before.entries} entries in ${before.mounts} secret engines, and the copy has ${now.entries} in ${now.mounts}`,
  );
}
