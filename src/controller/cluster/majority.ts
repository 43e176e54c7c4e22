import { isRefusal } from '../../kube/failure.ts';
import { EndpointSlice } from '../../kube/kinds.ts';
import type { Member } from '../../model/members.ts';
import { ZONE } from '../../model/names.ts';
import type { ReadContext } from '../model/context.ts';

/** Annotation of an OpenBaoCluster. With `true`, one zone may have the majority of its members. */
export const ACCEPT_ZONE = 'openbao.org/accept-zone-majority';

/** A node or zone whose loss takes the quorum with it. */
export interface Majority {
  readonly kind: 'node' | 'zone';
  readonly name: string;
  readonly pods: readonly string[];
}

/**
 * Finds the place that has the majority of several members. A zone is the user's choice if the spec selects it, or with
 * {@link ACCEPT_ZONE}.
 */
export async function findMajority(ctx: ReadContext, members: readonly Member[]): Promise<Majority | undefined> {
  const { replicas, nodeSelector } = ctx.spec;
  const placed = members.filter(({ node }) => node !== undefined);
  if (replicas === 1 || placed.length <= replicas / 2) return undefined;
  const majorityBy = (kind: Majority['kind'], placeOf: (member: Member) => string | undefined) =>
    [...Map.groupBy(placed, placeOf)].flatMap(([name, there]) =>
      name !== undefined && there.length > Math.max(replicas, members.length) / 2
        ? { kind, name, pods: there.map(({ pod }) => pod) }
        : [],
    )[0];
  const onNode = majorityBy('node', ({ node }) => node);
  const isAccepted = ctx.cluster.metadata.annotations?.[ACCEPT_ZONE] === 'true' || nodeSelector?.[ZONE] !== undefined;
  if (onNode !== undefined || isAccepted) return onNode;
  const zones = await readZones(ctx);
  return majorityBy('zone', ({ node }) => zones.get(node));
}

/** The zones of the members' nodes. Their endpoints have them, so the operator needs no right to read nodes. */
async function readZones({
  operator,
  names,
  signal,
}: ReadContext): Promise<Map<string | undefined, string | undefined>> {
  const selection = { namespace: names.namespace, labels: `kubernetes.io/service-name=${names.internal}` };
  const slices = await operator.client.list(EndpointSlice, selection, signal).catch((error: unknown) => {
    // Roles that were written by hand may lack this right, and a recommendation must not stop a reconcile.
    if (isRefusal(error, 'Forbidden')) return [];
    throw error;
  });
  // An empty slice has null.
  const endpoints = slices.flatMap((slice) => (slice.endpoints as typeof slice.endpoints | null) ?? []);
  return new Map(endpoints.map(({ nodeName, zone }) => [nodeName, zone]));
}
