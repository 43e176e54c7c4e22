import type { ClusterSpec } from '../../api/cluster/spec.ts';
import type { ClusterStatus } from '../../api/cluster/status.ts';
import { isOlder } from '../../base/version.ts';
import { factsIn } from './external/servers.ts';
import type { ClusterObservation } from './observe.ts';

/**
 * The version of OpenBao that a cluster runs: the oldest that a member reports, or else the last known one, or else
 * that of the spec. Undefined if it is unknown, and for Vault, whose versions have other meanings.
 */
export function runningVersion(
  { image, version }: ClusterSpec,
  { members, externalServers }: Pick<ClusterObservation, 'members' | 'externalServers'>,
  status: ClusterStatus | undefined,
): string | undefined {
  if (externalServers !== undefined) {
    const facts = factsIn(externalServers, status);
    return facts.product === 'openbao' ? facts.version : undefined;
  }
  const reported = members.flatMap((member) => member.version ?? []);
  const oldest = reported.find((one) => !reported.some((other) => isOlder(other, one)));
  // The tag of a user's own image may count something else.
  return oldest ?? status?.version ?? (image === undefined ? version : undefined);
}
