import { action } from '../../advice/actions.ts';
import { wordAdvice, type WordedAdvice } from '../../advice/advice.ts';
import { NOTIFY_KEYS } from '../../api/notify.ts';
import { textIn } from '../../kube/secret-value.ts';
import { shownSpecOf } from '../../model/shown-spec.ts';
import type { ReadOnlyClient } from '../connection/access.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { readSecretIfAllowed } from '../state/if-allowed.ts';

interface Notifying {
  readonly notifySecretRef?: { readonly name: string };
  readonly rehearsal?: Notifying;
  readonly copies?: readonly Notifying[];
}

/** Advice on each `notifySecretRef` that names no URL. Runs go on without it, so nothing else shows the mistake. */
export async function adviceOnNotify(
  client: ReadOnlyClient,
  { cluster, typed }: Pick<ClusterState, 'cluster' | 'typed'>,
): Promise<WordedAdvice[]> {
  const backup = (shownSpecOf(cluster).backup ?? {}) as Notifying;
  const refs = [backup, backup.rehearsal, ...(backup.copies ?? [])].flatMap((one) => one?.notifySecretRef?.name ?? []);
  const advice: WordedAdvice[] = [];
  for (const name of new Set(refs)) {
    const secret = await readSecretIfAllowed(client, { namespace: cluster.metadata.namespace, name });
    if (secret === undefined) continue;
    if (secret !== null && Object.values(NOTIFY_KEYS).some((key) => textIn(secret, key) !== undefined)) continue;
    const problem = secret === null ? 'does not exist' : 'has neither successUrl nor failureUrl';
    const fix =
      secret === null ? action('createSecret', { name, purpose: 'notify' }) : action('edit', { kind: 'secret', name });
    const says = `Runs are not reported: the Secret ${name} in notifySecretRef ${problem}.`;
    advice.push(wordAdvice({ says, actions: [fix] }, typed));
  }
  return advice;
}
