import { isExternal, type OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { StatefulSet } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { memberSets } from '../../model/names.ts';
import type { Operator } from './operator.ts';
import { TURN } from '../../model/server-pod.ts';
import { isSetUp, volumesOf } from './volumes.ts';

/** The StatefulSets of a cluster. There are two only during a blue/green upgrade. */
export interface MemberSets {
  /** Name of the one whose members serve, or are to be the first to do so. */
  readonly name: string;
  /** That one, once it is there. */
  readonly active: Stored<StatefulSet> | undefined;
  /** Decides which one that is: the set with the higher turn. */
  readonly turn: number;
  /** The one that comes or goes. */
  readonly other: Stored<StatefulSet> | undefined;
}

/** Finds out which members serve. It stands on the StatefulSets themselves, and changes hands by one write to one of them. */
export function findMemberSets(operator: Operator, cluster: Stored<OpenBaoCluster>): MemberSets {
  const { namespace, name, uid } = cluster.metadata;
  // Servers that others run are never taken for members, whatever their StatefulSet and volumes are called.
  if (isExternal(cluster)) return { name, active: undefined, turn: 1, other: undefined };
  const [active, other] = memberSets(name)
    .map((set) => operator.statefulSets.get(`${namespace}/${set}`))
    .filter((set) => set?.metadata.ownerReferences?.some((owner) => owner.uid === uid) === true)
    .filter((set) => set !== undefined)
    .toSorted((a, b) => turnOf(b) - turnOf(a));
  return {
    name: active?.metadata.name ?? lastActive(operator, cluster),
    active,
    turn: active === undefined ? 1 : turnOf(active),
    other,
  };
}

/**
 * The set of a cluster that was deleted and made again is the one whose volumes are there, be it only some of them. Those of
 * members that had not taken over yet are not marked.
 */
function lastActive(operator: Operator, { metadata }: Stored<OpenBaoCluster>): string {
  const { namespace, name: cluster } = metadata;
  const sets = memberSets(cluster);
  const volumes = (members: string) => volumesOf(operator, { namespace, cluster, members });
  return (
    sets.find((set) => volumes(set).some(isSetUp)) ?? sets.find((set) => volumes(set).length > 0) ?? sets[0]
  );
}

function turnOf({ metadata }: Stored<StatefulSet>): number {
  return Number(metadata.annotations?.[TURN] ?? 1);
}
