import { createHash } from 'node:crypto';
import { Failure } from '../../base/failure.ts';
import { retry } from '../../base/time.ts';
import { formatBytes, formatDuration } from '../../base/units.ts';
import { isOlder, minorOf } from '../../base/version.ts';
import { findLeader } from '../../openbao/leader.ts';
import { login, type Credentials } from '../../openbao/login.ts';
import type { ClusterAccess, Health, OpenBaoNode } from '../../openbao/node.ts';
import {
  checkRestorePolicy,
  DEFAULT_READ_TIMEOUT,
  postSnapshot,
  readTimeoutOf,
  type PostedSnapshot,
} from '../../openbao/restore.ts';
import { waitUntilRestored, type RestoredCluster } from '../../openbao/wait-until-restored.ts';
import { requireDescribed } from '../../snapshot/manifest.ts';
import type { ObjectStore } from '../../stores/store.ts';
import type { SelectedBackup } from '../repository/select.ts';
import { verifyObject } from './upload-snapshot.ts';
import type { RestorePlan, RestoreTarget } from './restore-plan.ts';

/** What a restore is made of. */
export interface RestoreInput {
  readonly cluster: ClusterAccess;
  readonly credentials: () => Credentials;
  readonly store: ObjectStore;
  readonly backup: SelectedBackup;
  /** Restore even if the snapshot was taken under another seal key. */
  readonly force: boolean;
  /** Milliseconds to wait for the cluster to come back. */
  readonly timeout: number;
  /** Called with a line for people at every step. */
  readonly log: (line: string) => void;
  readonly progress: (bytes: number) => void;
  readonly signal: AbortSignal;
}

/**
 * Finds the active server and verifies the backup. It changes nothing.
 * @throws {Failure} `object-…`, `not-a-backup`, `snapshot-unproven`, `restore-refused`
 */
export async function planRestore(work: RestoreInput): Promise<RestorePlan> {
  const { store, backup, signal, log } = work;
  // Verifying a large backup takes minutes, so check the server first.
  const { leader, target } = await findTarget(work);
  leader.close();
  log(`verifying ${backup.key}`);
  const began = performance.now();
  const archive = await verifyObject(store, backup.key, { progress: work.progress, signal });
  const readingTook = performance.now() - began;
  if (backup.manifest !== undefined) requireDescribed(backup.manifest, archive);
  return { target, backup, archive, readingTook };
}

/**
 * Checks that the login works and may restore, without sending anything.
 * @throws {Failure} `login-refused`, `server-forbidden`
 */
export async function requirePermission(work: RestoreInput): Promise<void> {
  const leader = await patientlyFindLeader(work);
  try {
    const session = await login(leader, work.credentials(), work.signal);
    const isChecked = await checkRestorePolicy(leader, session.token, work).finally(() => session.end());
    if (!isChecked)
      work.log('warning: the login may not read its own capabilities, so its policy was not checked');
  } finally {
    leader.close();
  }
}

/**
 * Posts a verified backup to the active server, and waits until every server is back.
 *
 * The object is read a second time, so that not one byte of a damaged one reaches the server.
 * @throws {Failure} `restore-refused` or `snapshot-unproven` when the data is unchanged; `restore-dropped` when OpenBao has not
 *   applied it; `restore-unsettled` when the cluster is not healthy afterwards
 */
export function restoreBackup(work: RestoreInput, plan: RestorePlan): Promise<RestoredCluster> {
  const { signal, log } = work;
  return retry(() => replaceData(work, plan), {
    attempts: 2,
    firstDelay: 1_000,
    // Its data is as before: this is the same restore, not another one.
    shouldRetry: (error) => {
      const isDropped = error instanceof Failure && error.code === 'restore-dropped';
      if (isDropped) log(`${error.message}; sending it once more`);
      return isDropped;
    },
    signal,
  });
}

async function replaceData(work: RestoreInput, plan: RestorePlan): Promise<RestoredCluster> {
  const { store, backup, signal, log } = work;
  const { archive, readingTook } = plan;
  const { leader, target } = await findTarget(work);
  let posted: PostedSnapshot;
  try {
    requireSameCluster(plan.target, target);
    const session = await login(leader, work.credentials(), signal);
    try {
      await warnOfTimeout(leader, session.token, { bytes: archive.bytes, readingTook }, work);
      log(`sending ${formatBytes(archive.bytes)} to ${leader.address}`);
      const { chunks } = await store.read(backup.key, signal);
      const snapshot = { bytes: archive.bytes, chunks: provenBytes(chunks, archive.sha256, backup.key) };
      const sealType = backup.manifest?.seal.type;
      posted = await postSnapshot(leader, session.token, snapshot, { force: work.force, sealType, signal });
    } catch (error) {
      await session.end();
      throw error;
    }
    // The session is not ended: it goes with the old data, and that it has gone is what waitUntilRestored takes as proof.
  } finally {
    leader.close();
  }
  log('waiting for every server to be unsealed and to have the data');
  return waitUntilRestored(work.cluster, posted, { timeout: work.timeout, progress: log, signal });
}

/** Minutes may have passed since the server was shown to the user. */
function requireSameCluster(planned: RestoreTarget, found: RestoreTarget): void {
  if (found.clusterId === planned.clusterId) return;
  throw new Failure(
    'restore-refused',
    `${found.address}: belongs to cluster ${found.clusterId ?? ''}, but the restore began with ${planned.clusterId ?? ''}`,
    { hint: 'Nothing was sent. Check --address, and whether another restore ran meanwhile.' },
  );
}

/** The active server, if it may take the backup. Close it when done. */
async function findTarget(
  work: RestoreInput,
): Promise<{ readonly leader: OpenBaoNode; readonly target: RestoreTarget }> {
  const leader = await patientlyFindLeader(work);
  try {
    const health = await leader.health(work.signal);
    if (!work.force) requireNewEnough(health, work.backup);
    return {
      leader,
      target: { address: leader.address, version: health.version, clusterId: health.clusterId },
    };
  } catch (error) {
    leader.close();
    throw error;
  }
}

/** Nothing was touched yet, and names, elections and restarts are things that pass. */
function patientlyFindLeader({ cluster, signal }: RestoreInput): Promise<OpenBaoNode> {
  return retry(() => findLeader(cluster, { signal }), {
    attempts: 4,
    firstDelay: 2_000,
    shouldRetry: (error) =>
      error instanceof Failure && ['server-unreachable', 'no-leader'].includes(error.code),
    signal,
  });
}

/** Data that a newer OpenBao has written may not be understood by an older one, and nothing in the server prevents it. */
function requireNewEnough({ version, product }: Health, { key, manifest }: SelectedBackup): void {
  const made = manifest?.openbao.version;
  const maker = manifest?.product ?? 'openbao';
  if (maker === 'vault' && product === 'openbao') {
    throw new Failure(
      'restore-refused',
      `${key}: was made by Vault ${made ?? ''}, but the cluster runs OpenBao`,
      {
        hint: 'OpenBao was forked from Vault 1.14 and may not understand the data of later versions. Try it on a new server first, with --force.',
      },
    );
  }
  // The versions of OpenBao and Vault say nothing about each other.
  if (product !== maker) return;
  if (!isOlder(minorOf(version), minorOf(made))) return;
  throw new Failure(
    'restore-refused',
    `${key}: was made by OpenBao ${made ?? ''}, but the cluster runs ${version}`,
    {
      hint: 'Upgrade the servers first, or restore it anyway with --force.',
    },
  );
}

/** Says beforehand when the server is likely to give up on the upload. */
async function warnOfTimeout(
  leader: OpenBaoNode,
  token: string,
  upload: { readonly bytes: number; readonly readingTook: number },
  work: Pick<RestoreInput, 'signal' | 'log'>,
): Promise<void> {
  const known = await readTimeoutOf(leader, token, work.signal);
  const limit = known ?? DEFAULT_READ_TIMEOUT;
  if (upload.readingTook < limit * 0.8) return;
  work.log(
    `warning: reading ${formatBytes(upload.bytes)} from the store took ${formatDuration(upload.readingTook)}, and ` +
      `OpenBao limits an upload to ${formatDuration(limit)}${known === undefined ? ' unless configured otherwise' : ''}. ` +
      'If it fails with a timeout, raise http_read_timeout of the listener, or copy the backup closer first.',
  );
}

/** Passes chunks on, one behind, so that the last one is only sent if all bytes are those that were proven. */
async function* provenBytes(
  chunks: AsyncIterable<Buffer>,
  sha256: string,
  key: string,
): AsyncGenerator<Buffer> {
  const hash = createHash('sha256');
  let held: Buffer | undefined;
  for await (const chunk of chunks) {
    if (held !== undefined) yield held;
    hash.update(chunk);
    held = Buffer.from(chunk);
  }
  if (hash.digest('hex') !== sha256) {
    throw new Failure(
      'snapshot-unproven',
      `${key}: changed while it was being read; the server did not get a complete snapshot`,
    );
  }
  if (held !== undefined) yield held;
}
