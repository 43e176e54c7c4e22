/**
 * The data says which OpenBaoCluster has initialized it. Nothing else shows that a volume was empty: its name does not.
 */
import type { KubeObject, Stored } from '../../kube/object.ts';
import { readAuthMethods } from '../../openbao/auth-methods.ts';
import type { SendToLeader } from '../model/openbao.ts';

/** The description of the operator's auth method in data that a cluster initializes. */
export function setUpMark({ metadata }: Stored<KubeObject>): string {
  return `Login of the OpenBao operator, set up for the OpenBaoCluster ${metadata.uid}`;
}

/** Whether the data has the {@link setUpMark} of a cluster. */
export async function wasSetUpFor(send: SendToLeader, cluster: Stored<KubeObject>): Promise<boolean> {
  const methods = await readAuthMethods(send);
  return methods.values().some(({ description }) => description === setUpMark(cluster));
}
