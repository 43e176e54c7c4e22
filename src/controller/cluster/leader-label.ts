/**
 * The Service of a cluster selects the leader by a label that OpenBao puts on its own pod. One on a dead node cannot
 * take it off, and would get half of all requests until Kubernetes gives that node up.
 */
import { isRefusal } from '../../kube/failure.ts';
import { Pod } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import type { Member } from '../../model/members.ts';
import { ACTIVE } from '../../model/server-pod.ts';
import type { ServerState } from '../../openbao/state.ts';
import type { ClusterContext, ReadContext } from '../model/context.ts';
import { stateOfMember } from '../model/openbao.ts';

/** What the servers say, where the labels of their pods show several leaders or none. */
export interface ReportedLeaders {
  /** The states of the servers. Empty if the labels leave no doubt. */
  readonly states: readonly ServerState[];
  /** The pods whose label is wrong, as they were before the servers were asked. */
  readonly mislabelled: readonly Stored<Pod>[];
}

const isLabelled = ({ metadata }: Stored<Pod>): boolean => metadata.labels?.[ACTIVE] === 'true';

/** Asks the servers who leads, if their labels are in doubt. */
export async function observeLeadership(
  { operator, cluster, names, openbao }: ReadContext,
  members: readonly Member[],
): Promise<ReportedLeaders> {
  const pods = members.flatMap(({ pod }) => operator.pods.get(`${names.namespace}/${pod}`) ?? []);
  const claims = pods.filter(isLabelled).length;
  const mayHaveLeader = members.filter(({ ready, settled }) => ready && settled).length > members.length / 2;
  if (claims === 1 || (claims === 0 && !mayHaveLeader)) return { states: [], mislabelled: [] };
  const states = await openbao.readStates();
  const leads = ({ metadata }: Stored<Pod>): boolean => stateOfMember(states, names, metadata.name)?.role === 'active';
  const [leader, ...rivals] = states.filter(({ role }) => role === 'active');
  // Between the leaders of different data, only a person can choose.
  const isOurs = [undefined, leader?.clusterId].includes(cluster.status?.clusterId);
  const isClear = rivals.length === 0 && isOurs && pods.some(leads);
  return { states, mislabelled: isClear ? pods.filter((pod) => isLabelled(pod) !== leads(pod)) : [] };
}

/** Corrects the wrong leader labels, unless a pod has changed since: its OpenBao may know better by now. */
export async function correctLeaderLabels(
  { operator, signal }: ClusterContext,
  { mislabelled }: ReportedLeaders,
): Promise<void> {
  for (const pod of mislabelled) {
    const { name, resourceVersion } = pod.metadata;
    const labels = { [ACTIVE]: String(!isLabelled(pod)) };
    try {
      operator.pods.learn(
        await operator.client.patch(Pod, pod.metadata, { metadata: { resourceVersion, labels } }, signal),
      );
      operator.log.info({ pod: name, labels }, 'corrected the label of the leader');
    } catch (error) {
      if (!isRefusal(error, 'Conflict', 'NotFound')) throw error;
    }
  }
}
