import type { Finding } from '../../api/condition.ts';
import { type Desired, desired } from '../../kube/apply.ts';
import { Secret } from '../../kube/kinds.ts';
import type { Member } from '../../model/members.ts';
import { imageIn } from '../../model/server-pod.ts';
import { networkObjects } from '../manifests/network-policies.ts';
import { commonObjects, memberObjects } from '../manifests/objects.ts';
import type { ClusterContext } from '../model/context.ts';
import { STEP_TIMEOUT_MS } from '../model/rollout.ts';
import type { ClusterSecrets } from '../model/secrets.ts';
import { bootstrapSecret } from '../openbao/bootstrap.ts';
import { maintainRaft, NOTHING_DUE } from '../openbao/maintenance.ts';
import { ensureAdminPassword, isAdminSecretLost, keepAdministrator } from './admin-secret.ts';
import { inOrderOfClaims, renewStatefulSet } from './audit-volumes.ts';
import { actOnBackups } from './backup/act.ts';
import { backupObjects } from './backup/objects.ts';
import type { RejectedObject } from './backup/refusals.ts';
import { deleteBootstrapSecret } from './bootstrap-secret.ts';
import type { Wait } from './choose-member.ts';
import { withClosedServices } from './disk-check/closed-services.ts';
import { correctLeaderLabels } from './leader-label.ts';
import type { ClusterObservation, ObservedRunning } from './observe.ts';
import { recordOutsiders } from './outsiders.ts';
import type { MembersPlan, Plan } from './plan.ts';
import { readerObjects } from './reader.ts';
import { replaceOutdated } from './replace.ts';
import { hasUncheckedDisk, type Scaled, scaleMembers } from './scale.ts';
import { markSealKeys } from './seal-key/mark.ts';
import { rotateSealKey, type RotationProgress } from './seal-key/rotate.ts';
import { continueSetUp } from './set-up.ts';
import { advanceIncomingSet, removeOutgoingSet } from './upgrade/blue-green.ts';
import { advanceRehearsal, takeSnapshot } from './upgrade/jobs.ts';
import type { CurrentPhase } from './upgrade/phases.ts';
import { growVolumes, markVolumes } from './volumes.ts';

/** What a reconcile has done. */
export interface Done {
  /** How far the change of members is. Set only in the mode `running`. */
  readonly members?: MembersDone;
  /** How far the rotation of the seal key is. Set only in the modes that apply the members' objects. */
  readonly rotation?: RotationProgress | undefined;
  /** What Kubernetes has refused for backups and rehearsals. */
  readonly refused: readonly RejectedObject[];
}

/** How far the change of members is. */
export interface MembersDone extends Scaled {
  /** Progress of the incoming or outgoing members of a blue/green upgrade. */
  readonly phase?: CurrentPhase | undefined;
  /** What the next replacement waits for. */
  readonly wait?: Wait | undefined;
  /** Whether the next replacement has waited for longer than any step takes. */
  readonly isStuck: boolean;
  /** Volumes that could not grow. */
  readonly volumes: readonly Finding[];
}

/**
 * Performs a plan, in an order that is safe to interrupt after any write. What was observed may be a moment old, so
 * each step that deletes something checks its precondition again.
 */
export async function act(ctx: ClusterContext, observed: ClusterObservation, plan: Plan): Promise<Done> {
  const { running } = observed;
  const done =
    running && plan.members
      ? await actOnMembers(ctx, { ...observed, ...running }, { ...plan, ...plan.members })
      : { refused: await applyWithoutChanges(ctx, observed, plan) };
  // Jobs start last, from the CronJobs as they were just applied.
  const refused = plan.backups ? await actOnBackups(ctx, plan.backups) : [];
  const rotation = await rotateSealKey(ctx, observed, plan);
  return { ...done, rotation, refused: [...done.refused, ...refused] };
}

/** Applies the objects of the modes in which no member is added, removed or replaced. */
async function applyWithoutChanges(
  ctx: ClusterContext,
  observed: ClusterObservation,
  plan: Plan,
): Promise<RejectedObject[]> {
  const { names, sets, spec } = ctx;
  const { mode, secrets, members } = observed;
  if (mode.name === 'external') return apply(ctx, observed, plan, []);
  // A restore may have begun while the StatefulSet was being renewed.
  const image = imageIn(sets.active) ?? members[0]?.image;
  if (secrets === undefined || !image) return [];
  const { replicas = Math.max(spec.replicas, members.length) } = sets.active?.spec ?? {};
  const current = { replicas, image, turn: sets.turn };
  const refused = await apply(ctx, observed, plan, [
    ...commonObjects(ctx, [names.members]),
    ...memberObjects(ctx, names, { secrets, current }),
  ]);
  await renewStatefulSet(ctx, { members, replicas });
  return refused;
}

/**
 * Applies the objects of members, backups and the network, and deletes all others. An object of backups that Kubernetes
 * refuses stops nothing else.
 */
async function apply(
  ctx: ClusterContext,
  { kubernetesApi: kubernetes }: Pick<ClusterObservation, 'kubernetesApi'>,
  { backupsSuspended }: Pick<Plan, 'backupsSuspended'>,
  ofMembers: readonly Desired[],
): Promise<RejectedObject[]> {
  const { operator, cluster, names, spec, signal } = ctx;
  const refused: RejectedObject[] = [];
  const ofBackups = backupObjects(ctx, backupsSuspended).map(({ condition: type, ...object }): Desired => ({
    ...object,
    refused: (failure) => {
      operator.log.warn({ err: failure, cluster: names.cluster }, 'Kubernetes rejected an object that makes backups');
      refused.push({ type, failure });
    },
  }));
  const policies = kubernetes ? networkObjects({ names, spec, home: operator.settings.namespace, kubernetes }) : [];
  await operator.applier.apply(
    cluster,
    [...withClosedServices(ctx, ofMembers), ...ofBackups, ...readerObjects(ctx), ...policies],
    signal,
  );
  return refused;
}

type Running = Omit<ClusterObservation, 'secrets'> & ObservedRunning;

async function actOnMembers(ctx: ClusterContext, observed: Running, plan: Plan & MembersPlan): Promise<Done> {
  const { members, secrets, setUp } = observed;
  const { secondSet } = plan;
  // The labels come first, since clients fail until the leader's label is right.
  await correctLeaderLabels(ctx, observed.leadership);
  await continueSetUp(ctx, setUp);
  const outgoing = secondSet?.isIncoming === false ? await removeOutgoingSet(ctx, secondSet) : undefined;
  const scaled = await maintainAndScale(ctx, members, plan);
  if (setUp.done) await deleteBootstrapSecret(ctx);
  const next = { ...plan, replicas: scaled.replicas };
  const objects = await objectsOfMembers(ctx, observed, { ...next, secondSet: outgoing?.set ?? secondSet });
  // Backups are suspended here, before any member is replaced.
  const refused = await apply(ctx, observed, plan, objects);
  if (setUp.done) await markData(ctx, members, secrets);
  if (observed.leader?.outcome === 'serves') await recordOutsiders(ctx, members);
  const changed = await changeMembers(ctx, observed, next);
  const isStuck = trackProgress(ctx, members, changed.wait);
  return {
    refused,
    members: { ...scaled, phase: outgoing?.phase, ...changed, isStuck, volumes: await growVolumes(ctx) },
  };
}

async function maintainAndScale(
  ctx: ClusterContext,
  members: readonly Member[],
  { scale }: MembersPlan,
): Promise<Scaled> {
  if (scale === undefined) return { replicas: 1, maintenance: NOTHING_DUE };
  await advanceMaintenance(ctx, members);
  const maintenance = await maintainRaft(ctx, {
    ready: scale.ready,
    shrinks: scale.removes,
    lacksLeader: !members.some(({ ready, active }) => ready && active),
    keepAdministrator: (send) => keepAdministrator(ctx, send),
  });
  return scaleMembers(ctx, scale, maintenance);
}

/** Milliseconds after an election by which OpenBao knows which members follow the new leader. */
const AFTER_ELECTION_MS = 20_000;

/** Makes the maintenance due earlier, after a change whose result only OpenBao knows. */
async function advanceMaintenance(ctx: ClusterContext, members: readonly Member[]): Promise<void> {
  const { operator, cluster } = ctx;
  const { metadata, status: { leader } = {} } = cluster;
  if (isBecomingReady(ctx, members) || (await isAdminSecretLost(ctx))) operator.maintenanceSchedule.forget(metadata);
  // The status has no leader during an election.
  else if (members.length > 1 && members.some(({ pod, active }) => active && pod !== leader))
    operator.maintenanceSchedule.advance(metadata, operator.now(), AFTER_ELECTION_MS);
}

/** Whether the last member has just become ready. It may have joined, and only OpenBao knows whether it has a vote. */
function isBecomingReady(
  { cluster: { status }, spec: { replicas } }: ClusterContext,
  members: readonly Member[],
): boolean {
  const isComplete = replicas > 1 && members.filter(({ ready }) => ready).length === replicas;
  return isComplete && (status?.readyReplicas !== replicas || status.replicas !== replicas);
}

/** A plan with the number of members that scaling has arrived at. */
type SizedPlan = MembersPlan & Pick<Scaled, 'replicas'>;

async function objectsOfMembers(
  ctx: ClusterContext,
  { secrets, setUp }: ObservedRunning,
  { upgrade: { image }, secondSet, replicas }: SizedPlan,
): Promise<Desired[]> {
  const { names, sets } = ctx;
  return [
    ...commonObjects(ctx, secondSet ? [names.members, secondSet.names.members] : [names.members]),
    // The Secret comes before the first member, which reads it only when it starts.
    ...(setUp.done ? [] : [desired(Secret, await bootstrapSecret(ctx, await ensureAdminPassword(ctx)))]),
    ...memberObjects(ctx, names, { secrets, current: { replicas, image, turn: sets.turn } }),
    ...(secondSet ? memberObjects(ctx, secondSet.names, { secrets, current: secondSet.current }) : []),
  ];
}

/**
 * Marks the volumes of ready members with the version of their data, and all volumes with the seal keys that it needs.
 */
async function markData(ctx: ClusterContext, members: readonly Member[], secrets: ClusterSecrets): Promise<void> {
  const ready = members.filter((member) => member.ready && !hasUncheckedDisk(ctx, member.pod)).map(({ pod }) => pod);
  const version = members.find(({ active }) => active)?.version;
  await markVolumes(ctx, ctx.names, ready, { version });
  await markSealKeys(ctx, members, secrets);
}

/** Starts the pre-upgrade backup or its rehearsal, replaces one outdated member, or advances the incoming members. */
async function changeMembers(
  ctx: ClusterContext,
  { members, leader }: Running,
  { upgrade, secondSet, replicas }: SizedPlan,
): Promise<Pick<MembersDone, 'phase' | 'wait'>> {
  const { image, obstacle, backup, runs } = upgrade;
  const target = ctx.spec.backup;
  if (obstacle?.does === 'snapshot' && target !== undefined)
    await takeSnapshot(ctx, target, { imageBefore: image, runs });
  await advanceRehearsal(ctx, upgrade);
  if (await renewStatefulSet(ctx, { members, replicas, upgrade })) return {};
  const input = { members: inOrderOfClaims(ctx, members, replicas), replicas, backup, leader };
  if (secondSet !== undefined) {
    // Members that are all down have nothing to wait for.
    if (members.every(({ idle }) => idle)) await replaceOutdated(ctx, input);
    return secondSet.isIncoming ? { phase: await advanceIncomingSet(ctx, secondSet, backup) } : {};
  }
  return obstacle === undefined || obstacle.does === 'replace' ? { wait: await replaceOutdated(ctx, input) } : {};
}

/** Returns whether a replacement has made no progress for longer than any step takes. */
function trackProgress(
  { operator, cluster }: ClusterContext,
  members: readonly Member[],
  wait: Wait | undefined,
): boolean {
  const { metadata, status } = cluster;
  if (wait?.fix === undefined) {
    operator.progressDeadline.reset(metadata);
    return false;
  }
  const stuck = status?.conditions?.find(({ type, reason }) => type === 'Stalled' && reason === 'MemberStuck');
  const isReported = stuck?.status === 'True' && stuck.observedGeneration === metadata.generation;
  return operator.progressDeadline.elapsed(metadata, members, { now: operator.now(), isReported }) > STEP_TIMEOUT_MS;
}
