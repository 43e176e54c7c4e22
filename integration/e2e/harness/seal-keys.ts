import type { KubeClient } from '../../../src/kube/client.ts';
import { leaveToResync, notifyOperator, recordSaved } from '../../../src/kubectl/commands/seal-key/secret.ts';
import { listKeptKeys } from '../../../src/kubectl/state/kept-keys.ts';
import { OpenBaoClusters } from '../../../src/model/clusters.ts';
import { namesOf } from '../../../src/model/names.ts';
import { SAVED, unsavedKeys } from '../../../src/seal-keys/saved.ts';

/** Does to the seal keys of a namespace what `seal-key save` does, without a file. Their finalizers go. */
export async function markKeysSaved(client: KubeClient, namespace: string): Promise<void> {
  for (const { cluster: name, secret } of await listKeptKeys({ client, namespace })) {
    const ids = unsavedKeys(secret);
    await recordSaved(client, namesOf({ metadata: { name, namespace, uid: '', generation: 1 } }), ids);
    const cluster = ids.length === 0 ? undefined : await client.get(OpenBaoClusters, { namespace, name });
    if (cluster !== undefined) await notifyOperator({ client }, cluster, SAVED).catch(leaveToResync);
  }
}
