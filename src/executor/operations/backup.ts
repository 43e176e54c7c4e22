import { Failure, type FailureCode } from '../../base/failure.ts';
import { retry } from '../../base/time.ts';
import { findLeader } from '../../openbao/leader.ts';
import { login, type Credentials } from '../../openbao/login.ts';
import type { ClusterAccess, OpenBaoNode } from '../../openbao/node.ts';
import type { SnapshotLimits } from '../../openbao/snapshot.ts';
import { openSnapshot } from '../../openbao/snapshot-source.ts';
import { objectKey, type BackupLocation, type BackupKind } from '../../snapshot/keys.ts';
import { describeArchive, type BackupManifest } from '../../snapshot/manifest.ts';
import type { ObjectStore, StoredObject } from '../../stores/store.ts';
import { UploadLost } from '../../stores/failures.ts';
import { uploadSnapshot } from './upload-snapshot.ts';
import { writeManifest } from '../repository/manifest-io.ts';

/** What a backup is made of. */
export interface BackupInput {
  readonly cluster: ClusterAccess;
  /** Read for every try: a projected token is replaced while the pod runs. */
  readonly credentials: () => Credentials;
  /** Their budget is for all tries together. */
  readonly limits: SnapshotLimits;
  readonly store: ObjectStore;
  readonly place: BackupLocation;
  readonly kind: BackupKind;
  /** For the manifest. */
  readonly origin: string | undefined;
  /** Version of this program, for the manifest. */
  readonly version: string;
  readonly now: () => Date;
  /** Called with a line for people about each try that failed and is not the last. */
  readonly log: (line: string) => void;
  /** Called with the number of bytes read so far; starts again from 0 with a new try. */
  readonly progress: (bytes: number) => void;
  readonly signal: AbortSignal;
}

/** A backup that exists: its object is proven and its manifest written. */
export interface BackupResult {
  readonly manifest: BackupManifest;
  readonly stored: StoredObject;
  /** Why a later run may fail. */
  readonly warning?: string | undefined;
}

/** Tries of one run in all. */
const TRIES = 3;

/** What may have passed when one looks again: an election, a restarted server, a seal that was out of reach. */
const PASSING: ReadonlySet<FailureCode> = new Set([
  'server-unreachable',
  'server-sealed',
  'no-leader',
  'server-failed',
  'snapshot-unproven',
]);

/**
 * Makes one backup: takes a snapshot from a standby or from the active server, proves and stores it, and writes its manifest.
 * @throws {Failure} one of any code; then no new backup exists
 */
export function makeBackup(work: BackupInput): Promise<BackupResult> {
  const end = performance.now() + work.limits.budget;
  // Whatever goes wrong with a standby, the leader is the surer source. A lost upload is the store's doing.
  let standbys = true;
  const nextTry = (): Try => ({
    ...work,
    standbys,
    limits: { ...work.limits, budget: Math.max(0, end - performance.now()) },
  });
  return retry(() => tryBackup(nextTry()), {
    attempts: TRIES,
    // A server that restarts needs some 15 s.
    firstDelay: 5_000,
    shouldRetry: (error) => {
      const isUploadLost = error instanceof UploadLost;
      const isPassing = isUploadLost || (error instanceof Failure && PASSING.has(error.code));
      if (isPassing) work.log(error.message);
      standbys &&= isUploadLost;
      return isPassing;
    },
    signal: work.signal,
  });
}

/** One try of a run. */
interface Try extends BackupInput {
  /** Whether the snapshot may come from a standby. */
  readonly standbys: boolean;
}

async function tryBackup(work: Try): Promise<BackupResult> {
  const leader = await findLeader(work.cluster, { signal: work.signal });
  try {
    const session = await login(leader, work.credentials(), work.signal);
    const { warning } = session;
    if (warning !== undefined) work.log(`warning: ${warning}`);
    try {
      return { ...(await copyAndDescribe(work, leader, session.token)), warning };
    } finally {
      await session.end();
    }
  } finally {
    leader.close();
  }
}

async function copyAndDescribe(work: Try, leader: OpenBaoNode, token: string): Promise<BackupResult> {
  const { store, place, kind, origin, progress, signal } = work;
  const [health, seal] = await Promise.all([leader.health(signal), leader.sealStatus(signal)]);
  const { clusterId } = health;
  if (clusterId === undefined) throw new Failure('server-sealed', `${leader.address}: reports no cluster id`);
  const started = work.now();
  const key = objectKey({ ...place, time: started, kind, clusterId });
  const open = (stop: AbortSignal) =>
    openSnapshot({ ...work, leader, clusterId, sealType: seal.type, token }, stop);
  const {
    archive,
    stored,
    leaderBlockedMs: held,
    source,
  } = await uploadSnapshot({ open, store, key, progress, signal });
  const manifest: BackupManifest = {
    version: 1,
    key,
    kind,
    ...describeArchive(archive, seal.type),
    cluster: { id: clusterId, name: health.clusterName ?? '' },
    ...(origin === undefined ? {} : { origin }),
    openbao: { version: health.version },
    product: health.product,
    started,
    finished: work.now(),
    leaderSeconds: held / 1_000,
    source,
    executor: work.version,
    provenBy: stored.provenBy,
  };
  await writeManifest(store, manifest);
  return { manifest, stored };
}
