import { isTrue, type Finding } from '../../kube/conditions.ts';
import type { ClusterContext } from '../model/context.ts';
import type { Member } from '../../model/members.ts';
import { memberNames } from '../../model/names.ts';
import { readPodRefusal } from '../model/pod-refusals.ts';
import { isObserved, STEP_TIMEOUT } from '../model/rollout.ts';
import { waitingFinding, type Maintenance } from '../openbao/maintenance.ts';
import { MEMBERS_JOINED } from '../openbao/raft.ts';
import type { BackupResult } from './backup/reconcile.ts';
import type { CertificateExpiry } from './certificate-expiry.ts';
import { productionFinding } from './production.ts';
import type { Wait } from './replace.ts';
import type { SetUp } from './set-up.ts';
import { apartFindings, clusterFindings, writeStatus } from './status.ts';
import {
  describeUpgrade,
  isWarning,
  UPGRADED,
  type Phase,
  type UpgradeFacts,
  type UpgradeProgress,
} from './upgrade/phases.ts';
import type { UpgradePlan } from './upgrade/plan.ts';
import { shrinkFinding } from './volumes.ts';

/** Milliseconds after which an upgrade that waits is reconciled again. */
const UPGRADE_POLL_INTERVAL = 15_000;

/** All that a reconcile has observed, planned and done, as far as the status has it. */
export interface Reconciled {
  readonly members: readonly Member[];
  readonly setUp: SetUp;
  readonly splitBrain: readonly Finding[];
  readonly upgrade: UpgradePlan;
  readonly phase?: Phase | undefined;
  readonly wait?: Wait | undefined;
  readonly maintenance: Maintenance;
  readonly backups: BackupResult;
  readonly volumes: readonly Finding[];
  readonly certificates: CertificateExpiry;
}

/** When to reconcile again, by what was reported. */
export interface Reported {
  /** Milliseconds, if it is to be soon. */
  readonly requeueAfter: number | undefined;
  /** Whether members have waited for long to be replaced. */
  readonly stands: boolean;
}

/** Writes into the status how a cluster is after a reconcile. */
export async function reportStatus(ctx: ClusterContext, reconciled: Reconciled): Promise<Reported> {
  const { members, setUp, splitBrain, maintenance, backups, volumes } = reconciled;
  const { operator, names, spec } = ctx;
  const stands = standsStill(ctx, members, reconciled.wait);
  const upgrade = reportUpgrade(ctx, reconciled, stands);
  const pods = await checkMissingPods(ctx);
  // As it was written just now.
  const set = operator.statefulSets.get(`${names.namespace}/${names.members}`);
  // Of two findings of one type the last one counts.
  const findings = [
    ...clusterFindings(members, spec, setUp.done, { podless: pods.why, notice: shrinkFinding(ctx) }),
    ...upgrade.findings,
    ...(isObserved(set)
      ? []
      : [waitingFinding('waiting for Kubernetes to process the last change of members')]),
    ...apartFindings(lastFinding(MEMBERS_JOINED, ctx, maintenance)),
    ...splitBrain,
    ...volumes,
    ...setUp.findings,
    ...maintenance.findings,
    ...backups.findings,
    productionFinding(spec, backups.findings),
  ];
  const { tokenKeys, clusterId } = maintenance;
  await writeStatus(ctx, {
    members,
    findings,
    tokenKeys,
    clusterId,
    backup: backups.status,
    upgrade: upgrade.status,
    initialized: setUp.done,
    certificates: reconciled.certificates,
  });
  const isUpgraded = isTrue(upgrade.findings, UPGRADED);
  const times = [pods.requeueAfter, isUpgraded ? undefined : UPGRADE_POLL_INTERVAL];
  return { stands, requeueAfter: times.filter((time) => time !== undefined).sort((a, b) => a - b)[0] };
}

/** What was found inside OpenBao. It is asked only now and then: the status keeps its answer. */
export function lastFinding(
  wanted: string,
  { cluster }: ClusterContext,
  { findings }: Pick<Maintenance, 'findings'>,
): Finding | undefined {
  const known = (cluster.status?.conditions ?? []) as readonly Finding[];
  return [...findings, ...known].find(({ type }) => type === wanted);
}

/** Describes how far an upgrade is; each new phase also in an event. */
function reportUpgrade(
  { operator, cluster, spec }: ClusterContext,
  { members, wait, upgrade, phase }: Reconciled,
  stands: boolean,
): UpgradeProgress {
  const { wanted, snapshot, obstacle } = upgrade;
  const facts: UpgradeFacts = {
    ...{ wanted, snapshot, members, wait, stands },
    phase: obstacle ?? phase,
    generation: cluster.metadata.generation,
    replicas: spec.replicas,
    before: cluster.status ?? {},
    now: operator.now(),
  };
  const progress = describeUpgrade(facts);
  const finding = progress.findings.find(({ type }) => type === UPGRADED);
  const last = cluster.status?.conditions?.find(({ type }) => type === UPGRADED);
  if (finding !== undefined && last !== undefined && last.reason !== finding.reason) {
    const { reason, message: note } = finding;
    const type = isWarning(reason) ? 'Warning' : 'Normal';
    operator.events.record(cluster, { type, reason, action: 'Upgrade', note });
  }
  return progress;
}

/** Whether members wait to be replaced, and nothing has moved for longer than any step takes. */
function standsStill(
  { operator, cluster }: ClusterContext,
  members: readonly Member[],
  wait: Wait | undefined,
): boolean {
  const { metadata, status } = cluster;
  if (wait?.fix === undefined) {
    operator.progressDeadline.end(metadata);
    return false;
  }
  const told = status?.conditions?.find(({ type, reason }) => type === 'Stalled' && reason === 'MemberStuck');
  const isTold = told?.status === 'True' && told.observedGeneration === metadata.generation;
  return operator.progressDeadline.lasts(metadata, members, { now: operator.now(), isTold }) > STEP_TIMEOUT;
}

/** Milliseconds after which Kubernetes has tried to create a pod, and has said why that failed. */
const FIRST_TRY = 15_000;

/** What is known of members without a pod. */
interface MissingPods {
  /** Why Kubernetes makes none, such as a quota; undefined where it does, or the reason is not known yet. */
  readonly why?: string | undefined;
  /** Milliseconds after which it will be known: it is in no object that is watched. */
  readonly requeueAfter?: number;
}

/** Finds out why members have no pod. */
async function checkMissingPods(ctx: ClusterContext): Promise<MissingPods> {
  const { operator, names } = ctx;
  const { namespace, members } = names;
  const set = operator.statefulSets.get(`${namespace}/${members}`);
  const missing = memberNames(members, set?.spec?.replicas ?? 0).find(
    (member) => operator.pods.get(`${namespace}/${member}`) === undefined,
  );
  if (set === undefined || missing === undefined) return {};
  const unreadable = `pod ${missing} does not exist. See kubectl describe statefulset ${members}`;
  const refusal = await readPodRefusal(ctx, 'StatefulSet', set, unreadable);
  const why =
    refusal === unreadable ? refusal : refusal && `Kubernetes cannot create pod ${missing}: ${refusal}`;
  const isNew = operator.now().getTime() - Date.parse(set.metadata.creationTimestamp) < FIRST_TRY;
  return { why, ...(isNew && { requeueAfter: FIRST_TRY }) };
}
