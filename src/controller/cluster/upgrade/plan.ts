import { command } from '../../../advice/actions.ts';
import { conditionMessage } from '../../../advice/advice.ts';
import { adviceOnDowngrade, wayBackTo } from '../../../advice/on-upgrades.ts';
import type { OpenBaoCluster } from '../../../api/cluster/resource.ts';
import { backsUpFirst } from '../../../api/cluster/upgrade.ts';
import { findCondition } from '../../../api/condition.ts';
import { Failure } from '../../../base/failure.ts';
import { isOlder } from '../../../base/version.ts';
import type { StatefulSet } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import { haveCompatibleHeartbeats, HEARTBEATS_DIFFER, isSameRelease, versionOf } from '../../../model/image-version.ts';
import type { Member } from '../../../model/members.ts';
import { imageIn } from '../../../model/server-pod.ts';
import { delaysUpgrades } from '../../../seal-keys/rotation.ts';
import { readingJob, type Run, runsOf } from '../../model/backup-runs.ts';
import type { ReadContext } from '../../model/context.ts';
import { wantedImage } from '../../model/settings.ts';
import { foreignVolume, newerWriter } from '../../model/volumes.ts';
import { OPERATOR_ACCESS } from '../../openbao/operator-access.ts';
import { type CurrentPhase, phase } from './phases.ts';
import { isUnfinished } from './progress.ts';
import { findUpgradeRehearsal, type RehearsalOfUpgrade } from './rehearsal.ts';
import { whySealFails } from './seal-obstacle.ts';
import { nextSetNames } from './second-set.ts';
import { findSnapshot, type PreUpgradeBackup, snapshotKey } from './snapshot.ts';

/** What was decided about the image of a cluster's members. */
export interface UpgradePlan {
  /** Image that the spec asks for. */
  readonly wanted: string;
  /** Image that new pods get. */
  readonly image: string;
  /** Why new pods do not get the desired image. */
  readonly obstacle: CurrentPhase | undefined;
  /** Whether a new set of members is to take over. */
  readonly bringsNewSet: boolean;
  /** Whether backups are paused, since the members change next. */
  readonly pausesBackups: boolean;
  /** The Job that reads a snapshot now. */
  readonly backup: string | undefined;
  readonly runs: readonly Run[];
  /** Key of the pre-upgrade backup. */
  readonly snapshot: string | undefined;
  readonly rehearsal: RehearsalOfUpgrade | undefined;
}

/**
 * Decides which image the members get now. It depends only on what runs, so a restarted operator continues an upgrade.
 * @param isSetUp false while there is no data to protect
 * @param mounts why the mounts in OpenBao do not allow the desired image
 * @throws {Failure} `config` if no image would work
 */
export function planUpgrade(
  ctx: ReadContext,
  members: readonly Member[],
  isSetUp: boolean,
  mounts?: CurrentPhase,
): UpgradePlan {
  const { operator, spec } = ctx;
  const wanted = wantedImage(spec, operator.settings);
  const imageBefore = (isSetUp ? imageNow(ctx, members, wanted) : undefined) ?? wanted;
  const runs = runsOf(ctx, 'backup');
  const backup = readingJob(ctx);
  const rehearsal = findUpgradeRehearsal(ctx, { wanted, imageBefore, members, runs });
  const input = { wanted, imageBefore, members, runs, backup, mounts, rehearsal };
  const isBlueGreen = needsNewSet(ctx, input);
  const obstacle = firstObstacle(ctx, input, isBlueGreen);
  const found = { wanted, obstacle, backup, runs, rehearsal, bringsNewSet: isBlueGreen && obstacle === undefined };
  if (obstacle !== undefined) {
    const pausesBackups = obstacle.does === 'pause' || obstacle.does === 'snapshot';
    return { ...found, image: imageBefore, pausesBackups, snapshot: undefined };
  }
  const snapshot = backsUpFirst(spec.upgrade) ? snapshotKey(ctx, runs) : undefined;
  return isBlueGreen
    ? { ...found, image: imageBefore, pausesBackups: spec.upgrade.blueGreen.autoPromote, snapshot }
    : { ...found, image: wanted, pausesBackups: imageBefore !== wanted, snapshot };
}

/**
 * The image that new pods get.
 * @throws {Failure} `config` if only volumes exist, and a newer version has written them
 */
function imageNow(
  { operator, cluster, names, sets }: ReadContext,
  members: readonly Member[],
  wanted: string,
): string | undefined {
  if (sets.active !== undefined) return imageIn(sets.active);
  // Pods that have outlived their StatefulSet get another version only by an upgrade, too.
  const running = members.map(({ image }) => image).filter(Boolean);
  const version = versionOf(wanted) ?? '';
  const writer = newerWriter(operator, names, version);
  // Beside data of a newer version, any other image is the safer one.
  const preferred = running.find((image) => (image === wanted) === (writer === undefined));
  if (running.length > 0) return preferred ?? running[0];
  if (writer === undefined) return undefined;
  const wayBack = wayBackTo(version, cluster.status ?? {});
  const key = wayBack === undefined || wayBack.doubt ? `a backup of ${version}` : wayBack.key;
  throw new Failure(
    'config',
    `spec.version: the existing data was written by OpenBao ${writer}, and ${version} may not be able to read it`,
    {
      hint:
        `Set ${writer} or a later version. ` +
        `To go back to ${key}, wait until that runs, set ${version} again, and run: ` +
        command('rollBack', { cluster: names.cluster }, names.namespace),
    },
  );
}

type PlanInput = Pick<UpgradeSituation, 'wanted' | 'imageBefore' | 'members' | 'backup' | 'mounts' | 'rehearsal'> & {
  readonly runs: readonly Run[];
};

function firstObstacle(ctx: ReadContext, input: PlanInput, isBlueGreen: boolean): CurrentPhase | undefined {
  return (
    sealObstacle(ctx, input) ??
    rotationObstacle(ctx, input) ??
    (isBlueGreen ? obstacleToJoin(ctx, input) : findObstacle(ctx, input))
  );
}

/**
 * Why members keep their image: they could not unseal with the desired one.
 * @throws {Failure} `config` if they could not with the current one either, as in a new cluster
 */
function sealObstacle({ spec }: ReadContext, { wanted, imageBefore, members }: PlanInput): CurrentPhase | undefined {
  const message = whySealFails(spec, wanted, members);
  if (message === undefined) return undefined;
  if (whySealFails(spec, imageBefore, members) !== undefined) throw new Failure('config', message);
  return phase('sealNeedsPlugin', message);
}

function rotationObstacle(
  { operator, cluster, sets }: ReadContext,
  { wanted, imageBefore }: PlanInput,
): CurrentPhase | undefined {
  const rotation = cluster.status?.sealKeyRotation;
  const isRotating = rotation !== undefined && delaysUpgrades(rotation, operator.now());
  // Members that are down may need another registry, or their earlier version back. The rotation would wait for them.
  const isUpgrade = !isSameRelease(imageBefore, wanted) && !isWayBack(cluster.status?.version, { wanted, imageBefore });
  return isRotating && isUpgrade && sets.other === undefined ? phase('rotation') : undefined;
}

function isWayBack(
  last: string | undefined,
  { wanted, imageBefore }: Pick<PlanInput, 'wanted' | 'imageBefore'>,
): boolean {
  return last !== undefined && versionOf(wanted) === last && versionOf(imageBefore) !== last;
}

/**
 * Whether a new set of members is due. If the cluster has been down for long there is no leader to join, so its members
 * are replaced in place. A brief election does not count.
 */
function needsNewSet({ cluster, spec, sets }: ReadContext, { wanted, imageBefore, members }: PlanInput): boolean {
  // A restarting member must not change the decision about new members that were abandoned or are waiting.
  const isDecided =
    cluster.status?.upgrade?.failure?.generation === cluster.metadata.generation ||
    (sets.other !== undefined && isComing(sets.other, wanted));
  const isUp = isDecided || members.some(({ idle }) => !idle);
  return spec.upgrade.strategy === 'BlueGreen' && isUp && !isSameRelease(imageBefore, wanted);
}

function obstacleToJoin(ctx: ReadContext, input: PlanInput): CurrentPhase | undefined {
  const { cluster, sets } = ctx;
  const last = cluster.status?.upgrade;
  const lastVersion = lastWriter(ctx);
  if (last?.failure?.generation === cluster.metadata.generation) return phase('rolledBack', last.failure.message);
  if (sets.other === undefined)
    return missingHeartbeats({ ...input, lastVersion }) ?? lockedOut(ctx) ?? occupied(ctx) ?? findObstacle(ctx, input);
  // A second set exists, so nothing was in the way. But it may be the old one, which has just stepped down.
  return isComing(sets.other, input.wanted) ? downgrade({ ...input, cluster, lastVersion }) : phase('otherSet');
}

/** Whether a set is the incoming one. An outgoing one would come back with the data of removed peers. */
function isComing(set: Stored<StatefulSet>, wanted: string): boolean {
  return set.spec?.replicas !== 0 && isSameRelease(imageIn(set), wanted);
}

/**
 * The phase while the operator cannot log in. The operator promotes and demotes members itself, so it needs its login.
 */
function lockedOut({ cluster }: ReadContext): CurrentPhase | undefined {
  const access = findCondition(cluster.status?.conditions, OPERATOR_ACCESS);
  if (access?.status !== 'False') return undefined;
  const reason = access.reason === 'NoLeader' ? 'Unreachable' : access.reason;
  return { ...phase('noAccess', access.message), reason: reason as CurrentPhase['reason'] };
}

/**
 * The phase while a volume of another cluster has the name of a new member's volume. New members would start with
 * another cluster's data, and later delete it.
 */
function occupied(ctx: ReadContext): CurrentPhase | undefined {
  const volume = foreignVolume(ctx.operator, nextSetNames(ctx));
  return volume === undefined ? undefined : phase('foreignVolume', volume);
}

/** The last version that is known to have written the data. The volumes know it also where the status does not. */
function lastWriter({ operator, names, cluster }: ReadContext): string | undefined {
  return newerWriter(operator, names, cluster.status?.version ?? '0.0.0') ?? cluster.status?.version;
}

function findObstacle(ctx: ReadContext, input: PlanInput): CurrentPhase | undefined {
  const { cluster, spec } = ctx;
  const last = cluster.status?.upgrade;
  return obstacleTo({
    ...input,
    cluster,
    lastVersion: lastWriter(ctx),
    replicas: spec.replicas,
    snapshot: wantedSnapshot(ctx, input),
    // That snapshot was not rehearsed for this version.
    hasSnapshot: !spec.upgrade.rehearse && isUnfinished(last) && last.snapshot !== undefined,
  });
}

/**
 * The state of the pre-upgrade backup; undefined if none is wanted. Where upgrades are rehearsed, a snapshot counts for
 * exactly as long as its rehearsal does.
 */
function wantedSnapshot(ctx: ReadContext, input: PlanInput): PreUpgradeBackup | undefined {
  const { upgrade, backup } = ctx.spec;
  if (backup === undefined || !backsUpFirst(upgrade)) return undefined;
  if (input.rehearsal !== undefined) return { state: 'verified' };
  const found = findSnapshot(ctx, backup, input);
  if (!upgrade.rehearse || found.state !== 'verified') return found;
  if (snapshotKey(ctx, input.runs) !== undefined) return { state: 'due' };
  return { state: 'failed', why: 'its report is lost, and the rehearsal needs the name in it', isRetryDue: false };
}

/** What decides whether an upgrade may begin. */
export interface UpgradeSituation {
  readonly cluster: Pick<OpenBaoCluster, 'metadata' | 'spec' | 'status'>;
  /** Image that the spec asks for. */
  readonly wanted: string;
  /** Image that new pods get until this plan takes effect. During a rolling upgrade, that is the new one already. */
  readonly imageBefore: string;
  readonly members: readonly Member[];
  readonly replicas: number;
  /** The last version that is known to have written the data. */
  readonly lastVersion: string | undefined;
  /** The state of the pre-upgrade backup. Undefined where none is wanted. */
  readonly snapshot: PreUpgradeBackup | undefined;
  /** Whether the upgrade before this one, which has never ended, began with a snapshot. */
  readonly hasSnapshot: boolean;
  /** A backup that is being made now, by the name of its Job. */
  readonly backup: string | undefined;
  /** Why the mounts in OpenBao do not allow the desired image. */
  readonly mounts: CurrentPhase | undefined;
  readonly rehearsal?: Pick<RehearsalOfUpgrade, 'obstacle'> | undefined;
}

/** Why new pods cannot get the desired image yet. */
export function obstacleTo(situation: UpgradeSituation): CurrentPhase | undefined {
  const { wanted, imageBefore, members } = situation;
  const leader = members.find(({ active }) => active);
  // The image is already in use, or still leads: no newer version has written the data.
  if ([imageBefore, leader?.image].some((image) => isSameRelease(image, wanted))) return undefined;
  const refused = downgrade(situation);
  if (refused !== undefined) return refused;
  return leader === undefined
    ? (leaderless(situation) ?? situation.mounts)
    : (unwell(situation) ??
        situation.mounts ??
        withoutSnapshot(situation.snapshot, situation.backup) ??
        situation.rehearsal?.obstacle);
}

/** What shows from which version to which an upgrade leads. */
type Change = Pick<UpgradeSituation, 'wanted' | 'members' | 'lastVersion'>;

function versionsOf({ wanted, members, lastVersion }: Change) {
  return { version: members.find(({ active }) => active)?.version ?? lastVersion, next: versionOf(wanted) };
}

/** Why a version may not be the next one: an older one may not read what the last one has written. */
function downgrade(change: Change & Pick<UpgradeSituation, 'cluster'>): CurrentPhase | undefined {
  const { version: writer = '', next: wanted = '' } = versionsOf(change);
  if (!isOlder(wanted, writer)) return undefined;
  const { cluster } = change;
  const isDown = !change.members.some(({ active }) => active);
  return phase(
    'downgrade',
    conditionMessage(adviceOnDowngrade(cluster, { writer, wanted, isDown }), cluster.metadata.namespace),
  );
}

/** Why new members could not take over from those that lead: without heartbeats they never get their votes. */
export function missingHeartbeats(change: Change): CurrentPhase | undefined {
  const { version, next } = versionsOf(change);
  if (haveCompatibleHeartbeats(version, next)) return undefined;
  return phase('noHeartbeats', version ?? '', next ?? '', HEARTBEATS_DIFFER.until);
}

/**
 * Why an upgrade waits in a cluster without a leader. Without a leader no snapshot can be made, but that must not keep
 * a cluster down.
 */
function leaderless(situation: UpgradeSituation): CurrentPhase | undefined {
  const { wanted, members, lastVersion, snapshot, hasSnapshot } = situation;
  const isDown = members.every(({ ready }) => !ready);
  const goesBack = lastVersion !== undefined && versionOf(wanted) === lastVersion;
  return snapshot === undefined || (isDown && (hasSnapshot || goesBack)) ? undefined : phase('noLeader');
}

function unwell({ imageBefore, members, replicas }: UpgradeSituation): CurrentPhase | undefined {
  // A stuck upgrade may be superseded by another, which also replaces its broken member.
  const isHalfDone = members.some(({ image }) => !isSameRelease(image, imageBefore));
  const well = members.filter(({ ready, leaving }) => ready && !leaving).length;
  if (well >= replicas || isHalfDone) return undefined;
  const broken = members.find(({ ready }) => !ready);
  const which = broken === undefined ? '' : `; ${broken.pod}: ${broken.problem ?? 'is not ready'}`;
  return phase('membersMissing', `${well} of ${replicas}`, which);
}

function withoutSnapshot(snapshot: PreUpgradeBackup | undefined, backup: string | undefined): CurrentPhase | undefined {
  if (snapshot === undefined || snapshot.state === 'verified') return undefined;
  const isDue = snapshot.state === 'due' || (snapshot.state === 'failed' && snapshot.isRetryDue);
  if (isDue && backup !== undefined) return phase('otherBackup', backup);
  if (snapshot.state === 'failed')
    return phase(snapshot.isRetryDue ? 'snapshotRetried' : 'snapshotFailed', snapshot.why);
  return phase(isDue ? 'snapshotDue' : 'snapshotRuns');
}
