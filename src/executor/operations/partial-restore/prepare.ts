/** All of a partial restore that changes nothing: it reads both sides, plans, and rehearses. */
import type { LostReference, PartialPlan } from '../../../api/partial-restore.ts';
import { requireFacts } from '../../../archive/facts.ts';
import { digestOf } from '../../../base/digest.ts';
import { countedChunks } from '../../../base/long-step.ts';
import { findLeftBehind } from '../../../merge/accounting/left-behind.ts';
import { inventoryAfter } from '../../../merge/accounting/merged-inventory.ts';
import { findLostReferences } from '../../../merge/accounting/references.ts';
import type { SnapshotInventory } from '../../../merge/inventory.ts';
import { type MergedSnapshot, mergeSnapshots } from '../../../merge/merged-snapshot.ts';
import { type MergePlan, planMerge } from '../../../merge/plan.ts';
import { type RestoredEngine, restoredEngines } from '../../../merge/restored-engines.ts';
import { readLockedUsers } from '../../../openbao/locked-users.ts';
import type { Absentees } from '../../../openbao/membership.ts';
import { checkRestorePolicy } from '../../../openbao/restore.ts';
import { readRunningRequests } from '../../../openbao/running-requests.ts';
import type { Keys } from '../../../reader/keys.ts';
import { readAbsentees } from '../restore/absentees.ts';
import { describeFollowUp, type FollowUp } from '../restore/follow-up.ts';
import { openLeaderSession } from '../restore/leader-session.ts';
import type { RestoreTarget } from '../restore/plan.ts';
import { type PlannedUpload, requireTimeToUpload } from '../restore/upload-time.ts';
import { type EarlierRuns, readEarlierRuns } from './earlier-runs.ts';
import { findPartialFollowUp } from './follow-up.ts';
import { type FreshSnapshot, requireOwnBackup, takeFresh } from './fresh.ts';
import type { PartialInput } from './input.ts';
import { findNewerBackups } from './newer-backups.ts';
import { describeSkipped, refuseObstacles } from './obstacles.ts';
import { rehearseMerge } from './rehearse-merge.ts';
import { findRevivedEnforcements } from './revived-enforcements.ts';
import { type SpooledSnapshot, spoolSnapshot } from './spool.ts';
import { unlockBackup } from './unlock.ts';

/** The backup, verified and opened. */
export interface SpooledBackup extends SpooledSnapshot {
  readonly inventory: SnapshotInventory;
}

/** A partial restore that needs only consent. */
export interface PreparedPartial extends AsyncDisposable {
  readonly plan: PartialPlan;
  readonly backup: SpooledBackup;
  readonly earlier: EarlierRuns;
  readonly followUp: FollowUp;
  readonly engines: readonly RestoredEngine[];
  readonly target: RestoreTarget;
  readonly absentees: Absentees;
  /** The keys of the live data. */
  readonly keys: Keys;
}

/** The merge of the backup with one snapshot of the live data. */
interface PlannedMerge {
  /** Two plans with the same ID need the same consent. */
  readonly id: string;
  readonly merge: MergePlan;
  readonly merged: SnapshotInventory;
  readonly lostReferences: readonly LostReference[];
  readonly snapshot: MergedSnapshot;
}

/**
 * Plans a partial restore and, unless there is nothing to restore, starts a sandbox on its result.
 * @throws {Failure} `restore-refused` for an obstacle; `rehearsal-failed`; or that of the servers, keys or store
 */
export async function preparePartial(input: PartialInput): Promise<PreparedPartial> {
  const { repository, facts, log, signal } = input;
  await using session = await openLeaderSession(input);
  const { leader, token } = session;
  log(`reading the live data from ${leader.address}`);
  await using fresh = await takeFresh(input, session);
  await checkRestorePolicy(leader, token, { force: fresh.sealKey === undefined, signal });
  const servers = await leader.health(signal);
  const { raftAddress } = await leader.leadership(signal);
  const seesRequests = (await readRunningRequests(leader, token, signal)) !== undefined;
  const absentees = await readAbsentees(input, leader);
  log(`verifying ${facts.key}`);
  await using resources = new AsyncDisposableStack();
  const read = () => repository.read(facts.key, signal, { borrowed: true });
  const spooled = resources.use(await spoolSnapshot(read, input));
  requireFacts(facts, spooled.survey.archive);
  const backup = { ...spooled, inventory: await unlockBackup(input, spooled, fresh) };
  const earlier = await readEarlierRuns(input, { backup: backup.inventory, live: fresh.inventory });
  const planned = await mergeWith(input, { backup, earlier }, fresh, { isRehearsed: false });
  const { merge, snapshot } = planned;
  const { items } = merge;
  const followUp = await findPartialFollowUp(merge, earlier, servers, () => readLockedUsers(leader, { token, signal }));
  const plan: PartialPlan = {
    ...planOf(input, planned),
    newer: findNewerBackups(earlier.catalogue, backup.inventory, items),
    sideEffects: await findRevivedEnforcements(session, servers, fresh.inventory, signal),
    seesRequests,
    followUp: describeFollowUp(followUp, { isOfJob: false }),
  };
  if (items.length > 0) {
    await requireTimeToUpload(session, uploadOf(snapshot, [backup, fresh]), input);
    await rehearseMerge(input, fresh, snapshot, items);
  }
  const engines = restoredEngines(merge, plan.stillMissing);
  const kept = resources.move();
  const target = { address: leader.address, version: servers.version, clusterId: servers.clusterId, raftAddress };
  return {
    plan,
    backup,
    earlier,
    followUp,
    engines,
    target,
    absentees,
    keys: fresh.keys,
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}

/** What the two snapshots and the records say of a plan. */
function planOf(input: PartialInput, { id, merge, merged, lostReferences }: PlannedMerge): PartialPlan {
  const { items, backAlready } = merge;
  const { stillMissing, skipped } = findLeftBehind(merge, merged, { selection: input.selection, now: input.now() });
  return {
    id,
    items,
    stillMissing,
    skipped: skipped.map(describeSkipped),
    lostReferences,
    backAlready,
    allowsLostWrites: input.allowsLostWrites,
    hasAuditDevice: merged.hasAuditDevice,
  };
}

/**
 * Plans the merge with one snapshot of the live data. Every check is repeated for each such snapshot.
 * @throws {Failure} `restore-refused` for an obstacle
 */
export async function mergeWith(
  input: PartialInput,
  { backup, earlier }: Pick<PreparedPartial, 'backup' | 'earlier'>,
  fresh: FreshSnapshot,
  { isRehearsed }: { readonly isRehearsed: boolean },
): Promise<PlannedMerge> {
  const sides = { backup: backup.inventory, live: fresh.inventory };
  const sources = { backup: backup.chunks, live: fresh.chunks };
  requireOwnBackup(input, sides.backup.root.storage.clusterId(), sides.live.root.storage.clusterId());
  const counted = () => countedChunks(backup.chunks(), input.progress, backup.survey.archive.bytes);
  const request = { selection: input.selection, now: input.now(), restoredAt: earlier.restoredAt };
  const merge = await planMerge(sides, request, { ...sources, backup: counted });
  if (merge.obstacles.length > 0) throw refuseObstacles(merge, input.wayReader);
  // A write to a mount that is put back is lost even if it comes before the last snapshot.
  const agreed = merge.items.map((item) => (input.allowsLostWrites ? { ...item, putBack: 'putBack' in item } : item));
  const merged = inventoryAfter(merge);
  const lostReferences = await findLostReferences(merge, merged, counted);
  return {
    id: digestOf(JSON.stringify([backup.survey.archive.sha256, agreed, lostReferences])),
    merge,
    merged,
    lostReferences,
    snapshot: withProgress(mergeSnapshots(merge, sources, { sealKey: fresh.sealKey, isRehearsed }), input),
  };
}

/**
 * Estimates how long reading the merged snapshot takes. The side that was read faster is the measure, since the time of
 * a small side is mostly fixed cost.
 */
function uploadOf({ bytes }: MergedSnapshot, sides: readonly SpooledSnapshot[]): PlannedUpload {
  return {
    bytes,
    readingMs: bytes * Math.min(...sides.map(({ readingMs, survey }) => readingMs / survey.archive.bytes)),
  };
}

function withProgress({ bytes, chunks }: MergedSnapshot, { progress }: PartialInput): MergedSnapshot {
  return { bytes, chunks: (beforeEnd) => countedChunks(chunks(beforeEnd), progress, bytes) };
}
