import type { ReportedWaits } from '../../../api/report.ts';
import type { TokenEnd } from '../../../api/token-end.ts';
import type { VerifiedArchive } from '../../../archive/archive.ts';
import { type BackupKind, objectKey } from '../../../archive/keys.ts';
import { type BackupManifest, describeArchive, MANIFEST_VERSION } from '../../../archive/manifest.ts';
import { verifyStream } from '../../../archive/verify-stream.ts';
import { asFailure, Failure, type FailureCode } from '../../../base/failure.ts';
import type { OnBytes } from '../../../base/long-step.ts';
import { Stopwatch } from '../../../base/stopwatch.ts';
import { retry } from '../../../base/time.ts';
import { joinWords, sentences, warning, type Words, words } from '../../../base/words.ts';
import { findLeader } from '../../../openbao/leader.ts';
import { type Credentials, withLogin } from '../../../openbao/login.ts';
import type { ClusterAccess, OpenBaoNode } from '../../../openbao/node.ts';
import { AWAITS_APPROVAL } from '../../../openbao/refusal.ts';
import type { SnapshotLimits } from '../../../openbao/snapshot.ts';
import {
  openSnapshot,
  type SnapshotRequest,
  type SnapshotSource,
  type SourcedSnapshot,
} from '../../../openbao/snapshot-source.ts';
import { hasStandbyReads } from '../../../openbao/state.ts';
import { findSurvivor, openSurvivorSnapshot } from '../../../openbao/survivor.ts';
import { BAD_CERTIFICATE } from '../../../openbao/tls.ts';
import { BAO } from '../../../printed/bao.ts';
import { UploadLost } from '../../../stores/failures.ts';
import type { ObjectStore, StoredObject } from '../../../stores/store.ts';
import type { Repository } from '../../repository/repository.ts';

/** What a backup works with. */
export interface BackupInput {
  readonly cluster: ClusterAccess;
  /** Reads the credentials. It is called for every attempt: a projected token is replaced while the pod runs. */
  readonly credentials: () => Credentials;
  /** The limits on reading the snapshot. Their budget is for all attempts together. */
  readonly limits: SnapshotLimits;
  readonly repository: Repository;
  readonly kind: BackupKind;
  /**
   * Whether a standby may give the snapshot if no leader responds. A schedule must fail then: it would store the same
   * data for ever.
   */
  readonly maySaveSurvivor?: boolean;
  /** The origin that the manifest records. */
  readonly origin: string | undefined;
  /** What else the manifest stores of the run's settings. */
  readonly stated?: Pick<BackupManifest, 'keepLostSeconds' | 'isTest'>;
  /** Version of this program, for the manifest. */
  readonly version: string;
  readonly now: () => Date;
  /** Called with a line for people about each attempt that failed and is not the last. */
  readonly log: (line: Words) => void;
  /** Called with the number of bytes read so far; starts again from 0 with a new attempt. */
  readonly progress: OnBytes;
  readonly signal: AbortSignal;
}

/** A backup that exists: its object is verified and its manifest written. */
export interface BackupResult {
  readonly manifest: BackupManifest;
  readonly stored: StoredObject;
  readonly waited: ReportedWaits;
  /** Why a later run may fail. */
  readonly warning?: Words | undefined;
  /** When the token that was given expires. */
  readonly tokenEnd?: TokenEnd | undefined;
  /** Set if no leader has confirmed that the backup has the latest data. */
  readonly withoutLeader?: true;
}

/** Attempts of one run. */
const ATTEMPTS = 3;

/** Transient failures: an election, a restarted server, an unreachable seal. */
const TRANSIENT: ReadonlySet<FailureCode> = new Set([
  'server-unreachable',
  'server-sealed',
  'no-leader',
  'server-failed',
  'snapshot-unproven',
]);

/** The reasons for which such a failure would only repeat. */
const LASTING: ReadonlySet<string | undefined> = new Set([BAD_CERTIFICATE, AWAITS_APPROVAL]);

/**
 * Makes one backup: takes a snapshot from a standby or from the active server, verifies and stores it, and writes its
 * manifest.
 * @throws {Failure} one of any code; then no new backup exists
 */
export function makeBackup(input: BackupInput): Promise<BackupResult> {
  const end = performance.now() + input.limits.budget;
  // After any failure with a standby, read from the leader. A lost upload is not the standby's fault.
  let standbys = true;
  const nextAttempt = (): Attempt => ({
    ...input,
    standbys,
    limits: { ...input.limits, budget: Math.max(0, end - performance.now()) },
  });
  return retry(() => tryBackup(nextAttempt()), {
    attempts: ATTEMPTS,
    // A server that restarts needs some 15 s.
    firstDelay: 5_000,
    shouldRetry: (error) => {
      const isUploadLost = error instanceof UploadLost;
      const isTransient =
        isUploadLost || (error instanceof Failure && TRANSIENT.has(error.code) && !LASTING.has(error.reason));
      if (isTransient) input.log(error.words);
      standbys &&= isUploadLost;
      return isTransient;
    },
    signal: input.signal,
  }).catch((error: unknown) => saveSurvivor(nextAttempt(), error));
}

const COPY_FILES =
  'which may be newer than any backup: stop it, copy vault.db and raft from its data folder, and start it again.';

/**
 * Backs up a standby if no leader responds and the run may do so, and otherwise fails with the error. After a lost
 * quorum, this gets the last data off the machine before any repair.
 */
async function saveSurvivor(input: Attempt, error: unknown): Promise<BackupResult> {
  const failure = asFailure(error);
  const survivor = failure.code === 'no-leader' ? await findSurvivor(input.cluster, input.signal) : undefined;
  if (survivor === undefined) throw error;
  const { node, state } = survivor;
  try {
    const login = input.credentials();
    if (input.maySaveSurvivor !== true || login.kind !== 'token') throw error;
    const made = await storeBackup(input, node, ({ lastDelivery }, stop) =>
      openSurvivorSnapshot(node, login.token, { ...input.limits, lastDelivery }, stop),
    );
    const doubt =
      `no leader responds, so this is the data of the standby ${node.address}: it may lack the last writes. ` +
      'Nothing is deleted';
    return { ...made, warning: doubt, withoutLeader: true };
  } catch (other) {
    input.signal.throwIfAborted();
    if (!hasStandbyReads(state)) throw error;
    if (other !== error) input.log(warning(words`the standby gave no backup: ${asFailure(other).words}`));
    // A standby that was restarted without a leader gives no snapshot to anybody.
    const isOfServer = other !== error && asFailure(other).httpStatus === 500;
    const how = isOfServer ? COPY_FILES : `with a token from before: ${BAO.saveSnapshot(node.forCommands)}`;
    const advice = `If the quorum is lost, first save what the standby has, ${how}`;
    throw failure.with({ cause: error, hint: sentences(failure.hintWords, advice) });
  } finally {
    node.close();
  }
}

/** One attempt of a run. */
interface Attempt extends BackupInput {
  /** Whether the snapshot may come from a standby. */
  readonly standbys: boolean;
}

async function tryBackup(input: Attempt): Promise<BackupResult> {
  const leader = await findLeader(input.cluster, { signal: input.signal, mustBeOnly: true });
  try {
    const {
      result,
      warning: ofLogin,
      tokenEnd,
    } = await withLogin(leader, input.credentials(), input.signal, (token) =>
      storeBackup(input, leader, (known, stop) => openSnapshot({ ...input, ...known, leader, token }, stop)),
    );
    if (ofLogin !== undefined) input.log(warning(ofLogin));
    return { ...result, warning: ofLogin, tokenEnd };
  } finally {
    leader.close();
  }
}

/** Begins to read a snapshot of the cluster that a server has named. */
type OpenSnapshot = (
  known: Pick<SnapshotRequest, 'clusterId' | 'sealType' | 'lastDelivery' | 'likelyBytes'>,
  signal: AbortSignal,
) => Promise<SourcedSnapshot>;

/** What {@link storeBackup} works with. */
type StoreInput = Pick<
  BackupInput,
  'repository' | 'kind' | 'origin' | 'stated' | 'version' | 'now' | 'progress' | 'signal'
> & {
  /** When the snapshot was requested, if it was taken earlier. */
  readonly started?: Date;
};

/** Verifies and stores a snapshot of a server's cluster, and writes its manifest. */
export async function storeBackup(
  input: StoreInput,
  server: OpenBaoNode,
  openFrom: OpenSnapshot,
): Promise<BackupResult> {
  const { repository, kind, origin, progress, signal } = input;
  // One after the other: a second connection costs more than a round trip.
  const health = await server.health(signal);
  const seal = await server.sealStatus(signal);
  const { clusterId } = health;
  if (clusterId === undefined) throw new Failure('server-sealed', `${server.address}: reports no cluster id`);
  const { started = input.now() } = input;
  const key = objectKey({ ...repository.location, time: started, kind, clusterId });
  const lastDelivery = (): number => repository.lastDelivery;
  const likelyBytes = async (stop: AbortSignal) => (await repository.listObjects(stop)).snapshots.at(-1)?.bytes ?? 0;
  const open = (stop: AbortSignal) => openFrom({ clusterId, sealType: seal.type, lastDelivery, likelyBytes }, stop);
  const { archive, stored, waited, leaderBlockedMs, source } = await uploadSnapshot({
    open,
    store: repository,
    key,
    progress,
    signal,
  });
  const manifest: BackupManifest = {
    version: MANIFEST_VERSION,
    key,
    kind,
    ...describeArchive(archive, seal.type),
    cluster: { id: clusterId, name: health.clusterName ?? '' },
    ...(origin === undefined ? {} : { origin }),
    ...input.stated,
    openbao: { version: health.version },
    product: health.product,
    started,
    finished: input.now(),
    leaderSeconds: leaderBlockedMs / 1_000,
    source,
    executor: input.version,
    provenBy: stored.provenBy,
  };
  await repository.writeManifest(manifest);
  return { manifest, stored, waited };
}

/** Source and destination of a snapshot. */
export interface SnapshotUpload {
  /** Starts reading the snapshot. */
  readonly open: (signal: AbortSignal) => Promise<SourcedSnapshot>;
  readonly store: Pick<ObjectStore, 'begin'>;
  readonly key: string;
  /** Called with the number of bytes read so far. */
  readonly progress: OnBytes;
  readonly signal: AbortSignal;
}

/** A snapshot that is verified and stored. */
export interface UploadedSnapshot {
  readonly archive: VerifiedArchive;
  readonly stored: StoredObject;
  readonly waited: ReportedWaits;
  /** Milliseconds for which the snapshot blocked a leader change. */
  readonly leaderBlockedMs: number;
  readonly source: SnapshotSource;
}

/**
 * Streams a snapshot from OpenBao to the store. The object is committed only after its content was verified:
 * an earlier failure leaves no object.
 *
 * The upload is begun first: an unreachable store must not be noticed only while a snapshot blocks a leader change.
 */
async function uploadSnapshot(input: SnapshotUpload): Promise<UploadedSnapshot> {
  const broken = new AbortController();
  const signal = AbortSignal.any([input.signal, broken.signal]);
  const forServer = new Stopwatch();
  const forStore = new Stopwatch();
  const upload = await forStore.waitFor(input.store.begin(input.key, signal));
  try {
    const snapshot = await forServer.waitFor(input.open(signal));
    snapshot.broken.addEventListener('abort', () => broken.abort(snapshot.broken.reason), { once: true });
    const archive = await verifyStream(forServer.waitForEach(snapshot.chunks), input.progress, {
      write: (chunk) => forStore.waitFor(upload.write(chunk)),
      expect: async (size) => upload.expect?.(size),
    });
    snapshot.requireRecent(archive.raft);
    const stored = await forStore.waitFor(upload.commit());
    return {
      archive,
      stored,
      waited: { serverSeconds: forServer.seconds, storeSeconds: forStore.seconds },
      leaderBlockedMs: snapshot.leaderBlockedMs(),
      source: snapshot.source,
    };
  } catch (error) {
    const left = await upload.abort();
    throw left === undefined ? error : addLeftoverHint(asFailure(error), left);
  }
}

/** The failure of a run whose upload could not be removed either. */
function addLeftoverHint(failure: Failure, left: Failure): Failure {
  const after = joinWords([
    words`Parts of the upload may be left in the store (${left.words}); `,
    'a later run or a lifecycle rule removes them.',
  ]);
  return failure.with({ hint: sentences(failure.hintWords, after), cause: left });
}
