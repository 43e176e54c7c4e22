/** Clients reach the leader only through the Service, which nothing repairs while a cluster is paused or stalled. */
import { keepsClientsOut } from '../../api/cluster/disk-check.ts';
import { Service } from '../../kube/kinds.ts';
import { keyOf } from '../../kube/object.ts';
import { ACTIVE } from '../../model/server-pod.ts';
import type { ReadContext } from '../model/context.ts';
import { appliesObjects, type Mode } from './mode.ts';
import type { ClusterObservation } from './observe.ts';

type Labels = Readonly<Record<string, string>>;

/**
 * Why the Service of a cluster does not lead to the member with the leader's label, with the fix. Undefined if it does,
 * if no member has that label, and while the Service is closed on purpose. Call it after the objects were applied.
 */
export async function findServiceProblem(
  { operator, names, diskCheck, signal }: ReadContext,
  { members, mode }: Pick<ClusterObservation, 'members' | 'mode'>,
): Promise<string | undefined> {
  const { namespace, cluster: name } = names;
  const leaders = members
    .filter(({ active }) => active)
    .flatMap(({ pod }) => operator.pods.get(keyOf({ namespace, name: pod })) ?? [])
    // The leader may have changed since it was observed, which is no fault of the Service.
    .map(({ metadata }): Labels => ({ ...metadata.labels, [ACTIVE]: 'true' }));
  if (leaders.length === 0 || keepsClientsOut(diskCheck)) return undefined;
  if (problemOf(operator.services.get(keyOf({ namespace, name })), leaders) === undefined) return undefined;
  // The cache may be late, and lacks a Service that has lost its labels.
  const problem = problemOf(await operator.client.get(Service, { namespace, name }, signal), leaders);
  return problem && `clients do not reach the leader: Service ${name} ${problem}. ${fixIn(mode)}`;
}

function problemOf(service: Pick<Service, 'spec'> | undefined, leaders: readonly Labels[]): string | undefined {
  if (service === undefined) return 'is missing';
  const selector = Object.entries(service.spec?.selector ?? {});
  if (selector.length === 0) return 'has no selector';
  const lacking = leaders.map((labels) => selector.filter(([key, value]) => labels[key] !== value));
  if (lacking.some((labels) => labels.length === 0)) return undefined;
  return `selects ${(lacking[0] ?? []).map((label) => label.join('=')).join(', ')}, which the leader does not have`;
}

function fixIn(mode: Mode): string {
  // The operator leaves the fields alone that others have added.
  if (appliesObjects(mode)) return 'Remove that from its selector';
  return mode.name === 'paused'
    ? 'The operator repairs no Service until spec.paused is false'
    : 'The operator repairs no Service until the cause in the condition Stalled is fixed';
}
