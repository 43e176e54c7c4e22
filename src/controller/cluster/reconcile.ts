import { lookup } from 'node:dns/promises';
import { desired, type Desired } from '../../kube/apply.ts';
import { isTrue, type Finding } from '../../kube/conditions.ts';
import type { Result } from '../../kube/controller.ts';
import { EndpointSlice, Secret } from '../../kube/kinds.ts';
import { keyOf, refOf, type Key } from '../../kube/object.ts';
import { hasPolicies, networkObjects } from '../manifests/network-policies.ts';
import { commonObjects, memberObjects, type MembersNow } from '../manifests/objects.ts';
import { contextOf, type ClusterContext } from '../model/context.ts';
import { RESYNC_INTERVAL } from '../model/maintenance-schedule.ts';
import type { Member } from '../../model/members.ts';
import type { Operator } from '../model/operator.ts';
import { isBeingRestored, restoresOf } from '../../model/restores.ts';
import { isProgressing, isRollingOut } from '../model/rollout.ts';
import { sealKeysOf } from '../../model/seal-keys.ts';
import type { ClusterSecrets } from '../model/secrets.ts';
import { imageIn } from '../../model/server-pod.ts';
import { BACKUP_LOGIN } from '../openbao/backup-role.ts';
import { bootstrapSecret } from '../openbao/bootstrap.ts';
import { NOTHING_DUE } from '../openbao/maintenance.ts';
import { findSplitBrain } from '../openbao/raft.ts';
import { backupObjects, reconcileBackups, type BackupResult } from './backup/reconcile.ts';
import { refusedFindings, type Refusal } from './backup/refusals.ts';
import { certificateExpiry } from './certificate-expiry.ts';
import { ensureSecrets } from './ensure-secrets.ts';
import { reconcileExternal } from './external/reconcile.ts';
import { markSealKeys } from './mark-seal-keys.ts';
import { readMembers, RECHECK_INTERVAL, reconcilePaused, reportFailure, waitForRights } from './pause.ts';
import { withRaftIndexes } from './quorum.ts';
import { replaceOutdated, type Wait } from './replace.ts';
import { lastFinding, reportStatus } from './report.ts';
import { planScale, scaleMembers, type Scaled, type ScalePlan } from './scale.ts';
import { checkCertificates } from './served-certificate.ts';
import { continueSetUp, observeSetUp, type SetUp } from './set-up.ts';
import { clusterFindings, PAUSED, writeStatus } from './status.ts';
import {
  advanceIncomingSet,
  planSecondSet,
  removeOutgoingSet,
  type SecondSet,
} from './upgrade/blue-green.ts';
import { takeSnapshot } from './upgrade/jobs.ts';
import type { Phase } from './upgrade/phases.ts';
import { planUpgrade, type UpgradePlan } from './upgrade/plan.ts';
import { growVolumes, markVolumes } from './volumes.ts';

/** Milliseconds after which a cluster is reconciled again while OpenBao has not done yet what was asked of it. */
const POLL_INTERVAL = 2_000;

/** Makes a cluster what its OpenBaoCluster says, one safe step at a time, and reports in its status how far it is. */
export async function reconcileCluster(
  operator: Operator,
  key: Key,
  signal: AbortSignal,
): Promise<Result | undefined> {
  const { namespace = '' } = refOf(key);
  const cluster = operator.clusters.get(key);
  if (operator.clusters.list(namespace).length === 0) operator.namespaces.unwatch(namespace);
  // What is owned goes with the cluster; what has to stay has no owner.
  if (cluster === undefined || cluster.metadata.deletionTimestamp !== undefined) return undefined;
  try {
    if (!(await operator.namespaces.watch(namespace, signal)))
      return await waitForRights(operator, cluster, signal);
    return { requeueAfter: await reconcile(contextOf(operator, cluster, signal)) };
  } catch (error) {
    return reportFailure(operator, cluster, { error, signal });
  }
}

/**
 * One reconcile: {@link observe} only reads, {@link planFor} only decides, {@link act} is what changes something, and the status says
 * what came of it. Secrets come before all that, since nothing can be decided without a seal key.
 * @returns milliseconds after which to reconcile again
 */
async function reconcile(ctx: ClusterContext): Promise<number> {
  if (ctx.spec.external !== undefined) return reconcileExternal(ctx, ctx.spec.paused ? PAUSED : undefined);
  if (ctx.spec.paused) {
    const members = await withRaftIndexes(ctx, readMembers(ctx));
    return (await reconcilePaused(ctx, members, PAUSED)) ?? RESYNC_INTERVAL;
  }
  if (isBeingRestored(ctx.operator, ctx.names)) return reconcileDuringRestore(ctx);
  const secrets = await ensureSecrets(ctx);
  const observed = await observe(ctx, secrets);
  const plan = planFor(ctx, observed);
  const done = await act(ctx, observed, plan);
  const reconciled = { ...observed, ...plan, ...done, certificates: certificateExpiry(ctx, secrets) };
  const reported = await reportStatus(ctx, reconciled);
  const isSoon = observed.setUp.needsPolling || (needsPolling(done) && !reported.stands);
  return Math.min(
    isSoon ? POLL_INTERVAL : RESYNC_INTERVAL,
    isHealthy(ctx) ? RESYNC_INTERVAL : RECHECK_INTERVAL,
    ...[reported, done.maintenance, done.backups].map(({ requeueAfter = RESYNC_INTERVAL }) => requeueAfter),
  );
}

/** What a reconcile goes by. */
interface Observed {
  readonly secrets: ClusterSecrets;
  readonly members: readonly Member[];
  readonly setUp: SetUp;
  /** What is wrong where several members lead. */
  readonly splitBrain: readonly Finding[];
}

async function observe(ctx: ClusterContext, secrets: ClusterSecrets): Promise<Observed> {
  const members = await checkCertificates(ctx, await withRaftIndexes(ctx, readMembers(ctx)), secrets);
  const setUp = await observeSetUp(ctx);
  return { secrets, members, setUp, splitBrain: await findSplitBrain(ctx, members) };
}

/** What is to be done. */
interface Plan {
  readonly upgrade: UpgradePlan;
  /** Members that come to take over, or go. */
  readonly secondSet: SecondSet | undefined;
  /** Undefined until the first member is set up: the others join it, and set up at the same time each would found a cluster. */
  readonly scale: ScalePlan | undefined;
  /** Whether backups are paused, since members change or are about to. */
  readonly pausesBackups: boolean;
}

function planFor(ctx: ClusterContext, { members, setUp }: Observed): Plan {
  const upgrade = planUpgrade(ctx, members, setUp.done);
  const secondSet = setUp.done ? planSecondSet(ctx, upgrade) : undefined;
  const scale = setUp.done ? planScale(ctx, members) : undefined;
  const pausesBackups = isChanging(ctx, members, setUp) || isTurnover(ctx, members, { upgrade, secondSet });
  return { upgrade, secondSet, scale, pausesBackups };
}

/** Whether members come, go or are replaced now, or their data soon. */
function isChanging(
  { operator, cluster, names, sets, spec }: ClusterContext,
  members: readonly Member[],
  setUp: SetUp,
): boolean {
  const { conditions } = cluster.status ?? {};
  const rollout = { members, set: sets.active, replicas: spec.replicas, conditions, now: operator.now() };
  // Where a restore waits for the cluster, a backup of its empty data would pass for the newest.
  return restoresOf(operator, names).length > 0 || !setUp.done || isRollingOut(rollout);
}

/** Whether an upgrade changes members next. New ones pause backups only when they may take over; old ones that go always do. */
function isTurnover(
  { operator, cluster }: ClusterContext,
  members: readonly Member[],
  { upgrade, secondSet }: Pick<Plan, 'upgrade' | 'secondSet'>,
): boolean {
  if (secondSet === undefined) return upgrade.pausesBackups;
  const all = [...members, ...secondSet.members];
  return (
    (upgrade.pausesBackups || !secondSet.isIncoming) &&
    isProgressing({ members: all, conditions: cluster.status?.conditions, now: operator.now() })
  );
}

/** What was done, and what that waits for. */
interface Done extends Scaled {
  /** How far new members are, or old ones that go. */
  readonly phase?: Phase | undefined;
  /** What the next member to replace waits for. */
  readonly wait?: Wait | undefined;
  readonly backups: BackupResult;
  /** Volumes that could not grow. */
  readonly volumes: readonly Finding[];
}

function needsPolling({ phase, wait }: Done): boolean {
  return phase === undefined ? wait?.isPolled === true : phase.until !== 'Kubernetes';
}

/** Does what is planned. Each step asks again for what it depends on: what was observed may be a moment old. */
async function act(ctx: ClusterContext, observed: Observed, plan: Plan): Promise<Done> {
  const { secrets, setUp } = observed;
  const { scale, secondSet, pausesBackups } = plan;
  await continueSetUp(ctx, setUp);
  const outgoing = secondSet && !secondSet.isIncoming ? await removeOutgoingSet(ctx, secondSet) : undefined;
  const scaled = scale ? await scaleMembers(ctx, scale) : { replicas: 1, maintenance: NOTHING_DUE };
  const refused: Refusal[] = [];
  const { replicas } = scaled;
  const second = secondSet && { ...secondSet, now: outgoing?.now ?? secondSet.now };
  await applyObjects(ctx, { secrets, setUp, replicas, image: plan.upgrade.image, second }, [
    ...backupObjects(ctx, pausesBackups, refused),
    ...(await networkObjectsFor(ctx)),
  ]);
  if (setUp.done) await markData(ctx, observed);
  const changed = await changeMembers(ctx, observed, { ...plan, replicas });
  const login = lastFinding(BACKUP_LOGIN, ctx, scaled.maintenance);
  const around = { held: pausesBackups, login, sealKeys: sealKeysOf(ctx.spec, secrets.unsealKeyId) };
  const backups = await reconcileBackups(ctx, around, refused);
  return { ...scaled, phase: outgoing?.phase, ...changed, backups, volumes: await growVolumes(ctx) };
}

/** Applies all objects that a cluster is made of. */
async function applyObjects(
  ctx: ClusterContext,
  { secrets, setUp, replicas, image, second }: ObjectsInput,
  others: readonly Desired[],
): Promise<void> {
  const { operator, cluster, names, sets, signal } = ctx;
  // Members that come now join the first one. Each that found what to set up would found a cluster of its own. Secrets
  // are not watched: that would take the right to read all of them.
  if (setUp.done && cluster.status?.initialized !== true) {
    await operator.client.delete(Secret, { namespace: names.namespace, name: names.bootstrap }, {}, signal);
  }
  const objects = [
    ...commonObjects(ctx, second === undefined ? [names.members] : [names.members, second.names.members]),
    // Before the first member, which looks for it only when it starts.
    ...(setUp.done ? [] : [desired(Secret, await bootstrapSecret(ctx))]),
    ...memberObjects(ctx, names, { secrets, now: { replicas, image, turn: sets.turn } }),
    ...(second === undefined ? [] : memberObjects(ctx, second.names, { secrets, now: second.now })),
    ...others,
  ];
  await operator.applier.apply(cluster, objects, signal);
}

/** What decides which objects a cluster is made of now. */
interface ObjectsInput extends Pick<Observed, 'secrets' | 'setUp'>, Pick<MembersNow, 'replicas' | 'image'> {
  readonly second: SecondSet | undefined;
}

/** The policies that close the network of a cluster. Members have to reach the API server, wherever it is now. */
async function networkObjectsFor({ operator, names, spec, signal }: ClusterContext): Promise<Desired[]> {
  if (!hasPolicies(spec)) return [];
  const service = { namespace: 'default', name: 'kubernetes' };
  const endpoints = await operator.client.get(EndpointSlice, service, signal);
  const { namespace: home, kubernetesApi } = operator.settings;
  const called = kubernetesApi && {
    // Gardener gives pods a public name in place of the address of the Service.
    addresses: (await lookup(kubernetesApi.host, { all: true })).map(({ address }) => address),
    port: kubernetesApi.port,
  };
  return networkObjects({ names, spec, home, kubernetes: { called, endpoints } });
}

/** Marks the volumes of ready members with the version of their data, and all volumes with the seal keys that it needs. */
async function markData(ctx: ClusterContext, { members, secrets }: Observed): Promise<void> {
  const ready = members.filter((member) => member.ready).map(({ pod }) => pod);
  const version = members.find(({ active }) => active)?.version;
  await markVolumes(ctx, ctx.names, ready, { version });
  await markSealKeys(ctx, members, secrets);
}

/** Makes the pre-upgrade backup, replaces one outdated member, or takes new members one step on. */
async function changeMembers(
  ctx: ClusterContext,
  { members }: Observed,
  { upgrade, secondSet, replicas }: Plan & { readonly replicas: number },
): Promise<Pick<Done, 'phase' | 'wait'>> {
  const { image, obstacle, backup, runs } = upgrade;
  const target = ctx.spec.backup;
  if (obstacle?.does === 'snapshot' && target !== undefined)
    await takeSnapshot(ctx, target, { given: image, runs });
  const input = { members, replicas, backup };
  if (secondSet !== undefined) {
    // Members that are all down have nothing to wait for.
    if (members.every(({ idle }) => idle)) await replaceOutdated(ctx, input);
    return secondSet.isIncoming ? { phase: await advanceIncomingSet(ctx, secondSet, backup) } : {};
  }
  return obstacle === undefined || obstacle.does === 'replace'
    ? { wait: await replaceOutdated(ctx, input) }
    : {};
}

/**
 * Whether a cluster serves and nothing has to be corrected, by the status that was written just now. That starts no
 * reconcile: Secrets are not watched, nor what OpenBao itself needs. A cluster that was never set up waits for its first member,
 * whose pod is watched.
 */
function isHealthy({ operator: { clusters }, cluster: { metadata } }: ClusterContext): boolean {
  const { conditions, initialized = false } = clusters.get(keyOf(metadata))?.status ?? {};
  return (isTrue(conditions, 'Ready') || !initialized) && !isTrue(conditions, 'Stalled');
}

/** While the data is being replaced no member comes, goes or restarts, and no backup begins. */
async function reconcileDuringRestore(ctx: ClusterContext): Promise<number> {
  const { operator, cluster, names, sets, spec, signal } = ctx;
  const members = readMembers(ctx);
  const [replicas, image] = [sets.active?.spec?.replicas ?? spec.replicas, imageIn(sets.active)];
  const refused: Refusal[] = [];
  if (image !== undefined) {
    const now = { replicas, image, turn: sets.turn };
    const objects = [
      ...commonObjects(ctx, [names.members]),
      ...memberObjects(ctx, names, { secrets: await ensureSecrets(ctx), now }),
      ...backupObjects(ctx, true, refused),
      ...(await networkObjectsFor(ctx)),
    ];
    await operator.applier.apply(cluster, objects, signal);
  }
  // The restore begins only when backups are suspended.
  const findings = [...clusterFindings(members, spec, true), ...refusedFindings(refused)];
  await writeStatus(ctx, { members, findings });
  return refused.length === 0 ? RESYNC_INTERVAL : RECHECK_INTERVAL;
}
