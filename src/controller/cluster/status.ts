import { isDeepStrictEqual } from 'node:util';
import type { ClusterStatus } from '../../api/cluster/status.ts';
import type { Finding } from '../../api/condition.ts';
import { OWN_VERSION } from '../../api/same-version.ts';
import { Failure } from '../../base/failure.ts';
import { mergeConditions } from '../../kube/conditions.ts';
import type { EventDetails } from '../../kube/events.ts';
import { KubeFailure } from '../../kube/failure.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import type { ClusterContext } from '../model/context.ts';
import { carriedOver, isBackupAlarm } from './carry-over.ts';

/** A change of a cluster's status. */
export interface StatusUpdate {
  /** Fields to replace. One that is undefined is removed. One that is left out stays, except {@link MOMENTARY}. */
  readonly fields?: ClusterStatus;
  /** A stored condition without a finding is renewed or removed: see {@link carriedOver}. */
  readonly findings: readonly Finding[];
  /** The transitions that this change stands for. */
  readonly events?: readonly EventDetails[];
}

/** The fields that describe the servers at one moment. */
const MOMENTARY = {
  leader: undefined,
  sealed: undefined,
  members: undefined,
  replicas: undefined,
  readyReplicas: undefined,
} satisfies ClusterStatus;

type Subject = Pick<ClusterContext, 'operator' | 'cluster' | 'signal'>;

/**
 * Stores the operator's version before it does anything else. CRDs of another minor version refuse that, as they would
 * refuse the status of a reconcile that has already acted.
 * @returns the failure of such CRDs
 */
export async function storeOwnVersion({ operator, cluster, signal }: Subject): Promise<Failure | undefined> {
  if (cluster.status?.operatorVersion === OWN_VERSION) return undefined;
  const status = { ...cluster.status, operatorVersion: OWN_VERSION };
  try {
    operator.clusters.learn(await operator.client.applyStatus(OpenBaoClusters, cluster.metadata, status, signal));
    return undefined;
  } catch (error) {
    if (!(error instanceof KubeFailure && error.message.includes('operatorVersion'))) throw error;
    return new Failure('other-version', `the CRDs are not those of this operator, which has version ${OWN_VERSION}`, {
      hint:
        'Upgrade the chart with crds.install=true, or apply its CRDs yourself. ' +
        'Until then members serve and scheduled backups run, but nothing is changed or restored.',
      cause: error,
    });
  }
}

/** Stores the status of a cluster that could not be observed. Its alarms stay, and all that said it was well goes. */
export async function writeBlindStatus(subject: Subject, findings: readonly Finding[]): Promise<void> {
  const { operator, cluster } = subject;
  const { backup, conditions = [] } = cluster.status ?? {};
  const summary = conditions.some(isBackupAlarm) ? backup?.summary : undefined;
  // What the last maintenance has found goes too, so the next one must not wait for its time.
  operator.maintenanceSchedule.advance(cluster.metadata, operator.now(), 0);
  await writeStatus(subject, { fields: { backup: backup && { ...backup, summary } }, findings }, { isBlind: true });
}

/**
 * Stores the status of a cluster if it has changed. Events are recorded afterwards:
 * if the write fails, the next reconcile finds the same transitions.
 * @param isBlind whether the cluster could not be observed
 * @returns the status as it is stored
 */
export async function writeStatus(
  { operator, cluster, signal }: Subject,
  { fields, findings, events = [] }: StatusUpdate,
  { isBlind = false } = {},
): Promise<ClusterStatus> {
  const before = cluster.status ?? {};
  const { generation } = cluster.metadata;
  const { conditions: stored = [] } = before;
  const all = [...carriedOver(stored, { generation, findings, isBlind }), ...findings];
  const conditions = mergeConditions(stored, all, { now: operator.now(), generation });
  // The round trip drops undefined fields, as the request does.
  const status = JSON.parse(
    JSON.stringify({ ...before, ...MOMENTARY, ...fields, observedGeneration: generation, conditions }),
  ) as ClusterStatus;
  if (isDeepStrictEqual(before, status)) return status;
  // The next reconcile may start before the watch delivers this write, and would count the same runs again.
  operator.clusters.learn(await operator.client.applyStatus(OpenBaoClusters, cluster.metadata, status, signal));
  for (const event of events) operator.events.record(cluster, event);
  return status;
}
