import { isExternal, type OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { StatefulSet } from '../../kube/kinds.ts';
import { isOwnedBy, type Stored } from '../../kube/object.ts';
import { memberSets } from '../../model/names.ts';
import { turnOf } from '../../model/server-pod.ts';
import type { Operator } from './operator.ts';
import { isSetUp, volumesOf } from './volumes.ts';

/** The StatefulSets of a cluster. There are two only during a blue/green upgrade. */
export interface MemberSets {
  /** Name of the active set. */
  readonly name: string;
  /** Its StatefulSet, if it exists. */
  readonly active: Stored<StatefulSet> | undefined;
  /** The set with the higher turn is the active one. */
  readonly turn: number;
  /** The incoming or outgoing set. */
  readonly other: Stored<StatefulSet> | undefined;
}

/** Finds the active set. The StatefulSets themselves record it, so one write switches it. */
export function findMemberSets(operator: Operator, cluster: Stored<OpenBaoCluster>): MemberSets {
  const { namespace, name } = cluster.metadata;
  // External servers are never members, even if their StatefulSet and volumes have matching names.
  if (isExternal(cluster)) return { name, active: undefined, turn: 1, other: undefined };
  const [active, other] = memberSets(name)
    .map((set) => operator.statefulSets.get(`${namespace}/${set}`))
    .filter((set) => set !== undefined)
    .filter((set) => isOwnedBy(cluster, set))
    .toSorted((a, b) => turnOf(b) - turnOf(a));
  return {
    name: active?.metadata.name ?? lastActive(operator, cluster),
    active,
    turn: active === undefined ? 1 : turnOf(active),
    other,
  };
}

/**
 * The name of the active set of a recreated cluster: the set that has volumes. Those of members that had not taken over
 * are not marked. Without volumes, it is the set that `spec.initFrom` has chosen.
 */
function lastActive(operator: Operator, { metadata, status }: Stored<OpenBaoCluster>): string {
  const { namespace, name: cluster } = metadata;
  const sets = memberSets(cluster);
  const volumes = (members: string) => volumesOf(operator, { namespace, cluster, members });
  return (
    sets.find((set) => volumes(set).some(isSetUp)) ??
    sets.find((set) => volumes(set).length > 0) ??
    sets.find((set) => set === status?.initFrom?.memberSet) ??
    sets[0]
  );
}
