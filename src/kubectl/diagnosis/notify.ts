import { NOTIFY_KEYS } from '../../api/notify.ts';
import { shellWord } from '../../base/shell.ts';
import { textIn } from '../../kube/secret-value.ts';
import type { Reader } from '../connection/access.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { readSecretIfAllowed } from '../state/if-allowed.ts';
import { adviceSubject, type Advice } from './subject.ts';

interface Notifying {
  readonly notifySecretRef?: { readonly name: string };
  readonly rehearsal?: Notifying;
  readonly copies?: readonly Notifying[];
}

/** Advice on each `notifySecretRef` that names no URL. Runs go on without it, so nothing else shows the mistake. */
export async function adviceOnNotify(
  client: Reader,
  state: Pick<ClusterState, 'cluster' | 'typed'>,
): Promise<Advice[]> {
  const { spec, names, kubectl } = adviceSubject(state);
  const backup = (spec.backup ?? {}) as Notifying;
  const refs = [backup, backup.rehearsal, ...(backup.copies ?? [])].flatMap(
    (one) => one?.notifySecretRef?.name ?? [],
  );
  const advice: Advice[] = [];
  for (const name of new Set(refs)) {
    const secret = await readSecretIfAllowed(client, { namespace: names.namespace, name });
    if (secret === undefined) continue;
    if (secret !== null && Object.values(NOTIFY_KEYS).some((key) => textIn(secret, key) !== undefined))
      continue;
    const [problem, command] =
      secret === null
        ? [
            'does not exist',
            `create secret generic ${shellWord(name)} --from-literal=successUrl=… --from-literal=failureUrl=…`,
          ]
        : ['has neither successUrl nor failureUrl', `edit secret ${shellWord(name)}`];
    advice.push({
      says: `Runs are not reported: the Secret ${name} in notifySecretRef ${problem}.`,
      commands: [kubectl(command)],
    });
  }
  return advice;
}
