import { stepsForKeys } from '../../../api/key-changes.ts';
import { describeSteps, describeWaived, type FitSubject, UnfitBackup } from '../../../archive/describe-fit.ts';
import type { BackupFacts } from '../../../archive/facts.ts';
import {
  type BackupSide,
  type Fit,
  fitOf,
  needsUnsealing,
  type ServerSide,
  serverSideOf,
} from '../../../archive/fit.ts';
import { requireDescribed } from '../../../archive/manifest.ts';
import { verifiedBytes } from '../../../archive/verify-stream.ts';
import { Failure } from '../../../base/failure.ts';
import { countedChunks, type OnBytes } from '../../../base/long-step.ts';
import { retry } from '../../../base/time.ts';
import { formatBytes } from '../../../base/units.ts';
import { warning, type Words, words } from '../../../base/words.ts';
import { withLeader } from '../../../openbao/leader.ts';
import { login } from '../../../openbao/login.ts';
import type { ClusterAccess, OpenBaoNode } from '../../../openbao/node.ts';
import { checkRestorePolicy, type PostedSnapshot, postSnapshot } from '../../../openbao/restore.ts';
import { type RestoredCluster, waitUntilRestored } from '../../../openbao/wait-until-restored.ts';
import { hasSealableNamespaces, keyChangesOf, wasRekeyed } from '../../inspect/key-changes.ts';
import type { CoreEntries } from '../../inspect/snapshot-facts.ts';
import type { ResolvedBackup } from '../../repository/select.ts';
import type { SnapshotReader } from '../../repository/snapshot-reader.ts';
import { ADDRESSES, readAbsentees } from './absentees.ts';
import { findLeaderWithRetries, openLeaderSession } from './leader-session.ts';
import { type LiveKeysInput, readLiveKeys } from './live-keys.ts';
import { listSteps, type RestorePlan, type RestoreTarget } from './plan.ts';
import { type PlannedUpload, requireTimeToUpload } from './upload-time.ts';
import { findWholeFollowUp } from './whole-follow-up.ts';

/** What a restore works with. */
export interface RestoreInput extends LiveKeysInput {
  readonly repository: SnapshotReader;
  readonly backup: ResolvedBackup;
  /** The backup's manifest, or what stands in for that. */
  readonly facts: BackupFacts;
  /** What decides whether the backup fits the servers. */
  readonly side: BackupSide;
  /** The backup's keys, encrypted. */
  readonly stored: CoreEntries;
  /** Whether to restore even if the backup does not fit, as far as that can be waived. */
  readonly force: boolean;
  /** Milliseconds to wait for the cluster to come back with a snapshot of this size. */
  readonly timeoutFor: (bytes: number) => number;
  /** Called with a line for people at every step. */
  readonly log: (line: Words) => void;
  readonly progress: OnBytes;
  /** Called as soon as the server has accepted the snapshot. It has to call `wait`, which waits for the cluster. */
  readonly onAccepted?: (wait: () => Promise<RestoredCluster>) => Promise<RestoredCluster>;
}

/**
 * Finds the active server, compares the keys of both sides, and verifies the backup. It changes nothing.
 * @throws {Failure} `object-…`, `not-a-backup`, `snapshot-unproven`, `restore-refused`
 */
export async function planRestore(input: RestoreInput): Promise<RestorePlan> {
  const { backup } = input;
  // Verifying a large backup takes minutes, so check the server first.
  const { leader, target, servers } = await findTarget(input);
  const absentees = await readAbsentees(input, leader).finally(() => leader.close());
  const ofBackup = { ...input.side, entries: input.stored };
  // The server scans all its data before it sends the live keys, so the backup is verified meanwhile.
  await using verification = beginVerifying(input);
  const { entries, notCompared } = await readLiveKeys(input, { backup: ofBackup, live: servers });
  const live = { ...servers, entries };
  const side = { ...input.side, isFromBeforeRekey: wasRekeyed({ backup: ofBackup, live }) };
  const { fit, subject } = requireFit({ ...input, side }, servers);
  const { archive, readingTook } = await verification.result;
  if (backup.manifest !== undefined) requireDescribed(backup.manifest, archive);
  const sides = {
    backup: { ...ofBackup, hasSealableNamespaces: hasSealableNamespaces(archive) },
    live,
    isForced: input.force,
  };
  const keys = { ...keyChangesOf(sides), notCompared };
  const lines = [...describeSteps(fit.steps, subject), ...stepsForKeys(keys, servers.product, side.sealType)];
  return {
    target,
    waived: { kinds: fit.waived, lines: input.force ? describeWaived(fit.waived, subject) : [] },
    keys,
    liveEntries: entries,
    servers,
    absentees,
    steps: { kinds: fit.steps, lines },
    followUp: await findWholeFollowUp(input, archive, servers),
    backup,
    facts: input.facts,
    archive,
    readingTook,
  };
}

/** Starts to verify the backup. Disposing ends that. */
function beginVerifying({
  repository,
  backup,
  log,
  progress,
  signal,
}: RestoreInput): AsyncDisposable & { readonly result: Promise<Pick<RestorePlan, 'archive' | 'readingTook'>> } {
  log(`verifying ${backup.key}`);
  const began = performance.now();
  const stop = new AbortController();
  const result = repository
    .verify(backup.key, {
      progress: (read, total) => progress(read, backup.manifest?.bytes ?? total),
      signal: AbortSignal.any([signal, stop.signal]),
    })
    .then((archive) => ({ archive, readingTook: performance.now() - began }));
  const ended = Promise.allSettled([result]);
  return {
    result,
    [Symbol.asyncDispose]: async () => {
      stop.abort();
      await ended;
    },
  };
}

/**
 * The first check of {@link planRestore} by itself.
 * @throws {Failure} `restore-refused`, or why there is no active server
 */
export async function requireTarget(input: RestoreInput): Promise<RestoreTarget> {
  const { leader, target } = await findTarget(input);
  leader.close();
  return target;
}

/**
 * Checks that the login works and may restore, and that the server allows time for it, without sending anything.
 * @throws {Failure} `login-refused`, `server-forbidden`, `restore-refused`
 */
export async function requirePermission(input: RestoreInput, plan: RestorePlan): Promise<void> {
  await using session = await openLeaderSession(input);
  const isChecked = await checkRestorePolicy(session.leader, session.token, input);
  if (!isChecked) input.log(warning('the login may not read its own capabilities, so its policy was not checked'));
  await requireTimeToUpload(session, uploadOf(plan), input);
}

function uploadOf({ archive, readingTook }: RestorePlan): PlannedUpload {
  return { bytes: archive.bytes, readingMs: readingTook };
}

/**
 * Posts a verified backup to the active server, and waits until every server is back.
 *
 * The object is read a second time, so that not one byte of a damaged one reaches the server.
 * @throws {Failure} `restore-refused` or `snapshot-unproven` when the data is unchanged; `restore-dropped` when OpenBao
 * has not applied it; `restore-unsettled` when the cluster is not healthy afterwards
 */
export function restoreBackup(input: RestoreInput, plan: RestorePlan): Promise<RestoredCluster> {
  const { signal, log } = input;
  return retry(() => replaceData(input, plan), {
    attempts: 2,
    firstDelay: 1_000,
    // The server's data is unchanged, so sending it again is safe.
    shouldRetry: (error) => {
      const isDropped = error instanceof Failure && error.code === 'restore-dropped';
      if (isDropped) log(words`${error.words}; sending it once more`);
      return isDropped;
    },
    signal,
  });
}

async function replaceData(input: RestoreInput, plan: RestorePlan): Promise<RestoredCluster> {
  const { repository, backup, signal, log } = input;
  const { archive } = plan;
  const { leader, target } = await findTarget(input);
  let posted: PostedSnapshot;
  try {
    requireSameCluster(plan.target, target);
    const session = await login(leader, input.credentials(), signal);
    try {
      await requireTimeToUpload({ leader, token: session.token }, uploadOf(plan), input);
      log(`sending ${formatBytes(archive.bytes)} to ${leader.address}`);
      const chunks = await repository.read(backup.key, signal, { borrowed: true });
      const { bytes } = archive;
      const snapshot = {
        bytes,
        chunks: countedChunks(verifiedBytes(chunks, archive, backup.key), input.progress, bytes),
      };
      const { sealType } = input.side;
      posted = await postSnapshot(leader, session.token, snapshot, { force: input.force, sealType, signal }).catch(
        session.explain,
      );
    } catch (error) {
      await session.end();
      throw error;
    }
    // The session is not ended: it disappears with the old data, which is how waitUntilRestored confirms the restore.
  } finally {
    leader.close();
  }
  const wait = (): Promise<RestoredCluster> => {
    const { kinds, lines } = plan.steps;
    const steps = needsUnsealing(kinds) ? listSteps(lines) : undefined;
    if (steps !== undefined) log(warning(steps));
    log('waiting for every server to be unsealed and to have the data');
    const { notMembers } = plan.absentees;
    return waitUntilRestored(input.cluster, posted, {
      timeout: input.timeoutFor(archive.bytes),
      bytes: archive.bytes,
      progress: log,
      steps,
      notMembers,
      signal,
    });
  };
  return input.onAccepted?.(wait) ?? wait();
}

/**
 * Fails if the servers are of another cluster than in the plan. Minutes may have passed since the server was shown to
 * the user.
 */
function requireSameCluster(planned: RestoreTarget, found: RestoreTarget): void {
  if (found.clusterId === planned.clusterId) return;
  throw new Failure(
    'restore-refused',
    `${found.address}: belongs to cluster ${found.clusterId ?? ''}, ` +
      `but the restore began with ${planned.clusterId ?? ''}`,
    {
      hint: words`Nothing was sent. Check ${ADDRESSES}, and whether another restore ran meanwhile.`,
    },
  );
}

/** The active server, if it may take the backup. Close it when done. */
async function findTarget(
  input: RestoreInput,
): Promise<{ readonly leader: OpenBaoNode; readonly target: RestoreTarget; readonly servers: ServerSide }> {
  const leader = await findLeaderWithRetries(input);
  try {
    const servers = serverSideOf(await leader.health(input.signal), await leader.sealStatus(input.signal));
    requireFit(input, servers);
    const { raftAddress } = await leader.leadership(input.signal);
    const target = {
      address: leader.address,
      version: servers.version ?? '',
      clusterId: servers.clusterId,
      raftAddress,
    };
    return { leader, target, servers };
  } catch (error) {
    leader.close();
    throw error;
  }
}

const NAME_NEWER_BACKUP = 'Upgrade the servers first. To restore it anyway, name this backup in place of latest.';

/**
 * Checks that the backup fits the servers.
 * @throws {Failure} `restore-refused`, with the misfit as its `reason`, unless the servers may take the backup
 */
function requireFit(
  { side, force, backup }: RestoreInput,
  servers: ServerSide,
): { readonly fit: Fit & { readonly fits: true }; readonly subject: FitSubject } {
  const subject = { backup: side, servers, force: '--force' };
  const fit = fitOf(side, servers, { isForced: force });
  if (!fit.fits) throw new UnfitBackup(backup.key, fit.reason, subject);
  // A roll-back with a Shamir seal needs force for its keys, and `latest` then has the data that it is to leave behind.
  const isLatest = backup.doubts !== undefined;
  if (isLatest && fit.waived.includes('NewerVersion') && fit.waived.length > 1)
    throw new UnfitBackup(backup.key, 'NewerVersion', subject, NAME_NEWER_BACKUP);
  return { fit, subject };
}

/** Returns which servers these are, or nothing if they cannot be asked, which the restore itself then reports. */
export function identifyLeader(
  cluster: ClusterAccess,
  signal: AbortSignal,
): Promise<Partial<Pick<RestoreTarget, 'raftAddress' | 'clusterId'>>> {
  return withLeader(cluster, { signal, orStandby: true }, async (leader) => ({
    raftAddress: (await leader.leadership(signal)).raftAddress,
    clusterId: (await leader.health(signal)).clusterId,
  })).catch(() => ({}));
}
