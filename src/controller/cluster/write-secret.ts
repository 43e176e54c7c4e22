import { Secret } from '../../kube/kinds.ts';
import type { KubeManifest, Stored } from '../../kube/object.ts';
import type { ClusterContext } from '../model/context.ts';

/**
 * Creates or overwrites a Secret. Kubernetes refuses that if another writer came first, so what the caller has checked
 * still holds.
 * @param seen the Secret as the caller has read it; undefined if there was none
 */
export async function writeSecret(
  { operator: { client }, secrets, signal }: ClusterContext,
  seen: Stored<Secret> | undefined,
  secret: KubeManifest<Secret>,
): Promise<void> {
  const metadata = { ...secret.metadata, resourceVersion: seen?.metadata.resourceVersion };
  secrets.learn(
    await (seen === undefined
      ? client.create(Secret, secret, signal)
      : client.apply(Secret, { ...secret, metadata }, signal)),
  );
}
