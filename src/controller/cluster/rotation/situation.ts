import { StatefulSet } from '../../../kube/kinds.ts';
import type { Member } from '../../../model/members.ts';
import { RESTART_ON, restartOnIn } from '../../../model/server-pod.ts';
import type { ReadContext } from '../../model/context.ts';
import type { ClusterSecrets } from '../../model/secrets.ts';
import { whatIsMissing } from '../choose-member.ts';

/** What a rotation needs to know about the rest of a reconcile. */
export interface Situation {
  readonly members: readonly Member[];
  /** Those with which the members' objects were just applied. */
  readonly secrets: ClusterSecrets;
  /** Whether the spec asks for another image than members get. */
  readonly isUpgradeDue: boolean;
}

/** Why not all members serve with the configuration that was just applied. */
export async function whyUnsteady(
  { operator, names, sets, spec, signal }: ReadContext,
  { members }: Pick<Situation, 'members'>,
): Promise<string | undefined> {
  if (sets.other !== undefined) return 'waiting for the upgrade to end';
  const size = Math.max(spec.replicas, members.length);
  if (members.filter(({ ready, leaving }) => ready && !leaving).length < size)
    return `waiting for all members: ${whatIsMissing(names, members, size).reason}`;
  // The members were observed before the apply, and the cache may be stale.
  const set = await operator.client.get(
    StatefulSet,
    { namespace: names.namespace, name: names.members },
    signal,
  );
  const restartOnOf = (pod: string): string | undefined =>
    operator.pods.get(`${names.namespace}/${pod}`)?.metadata.annotations?.[RESTART_ON];
  const outdated = members.find(({ pod, current }) => !current || restartOnOf(pod) !== restartOnIn(set));
  return outdated && `waiting for ${outdated.pod} to restart`;
}
