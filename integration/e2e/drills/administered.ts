import { Secret } from '../../../src/kube/kinds.ts';
import { textIn } from '../../../src/kube/secret-value.ts';
import { logIn } from '../../../src/kubectl/commands/login/token.ts';
import { PASSWORD } from '../../../src/model/administrator.ts';
import { API_PORT, namesOf } from '../../../src/model/names.ts';
import { OpenBaoNode } from '../../../src/openbao/node.ts';
import { applyCluster, untilCondition } from '../harness/managed.ts';
import type { TestNamespace } from '../harness/namespace.ts';
import { markKeysSaved } from '../harness/seal-keys.ts';
import type { StoreInCluster } from '../harness/stores/store.ts';

/** A client with the administrator's token. */
export interface Administrator extends AsyncDisposable {
  readonly request: (method: string, path: string, body?: object) => Promise<unknown>;
}

/** Starts the cluster `bao` from the shortest manifest with backups, so that a terminal needs no token. */
export async function administeredCluster(space: TestNamespace, store: StoreInCluster): Promise<Administrator> {
  const { target } = await store.backupFrom(space);
  await applyCluster(space, 'bao', {
    replicas: 1,
    backup: { schedule: '0 3 1 1 *', target, retention: { maxCount: 30 } },
  });
  await untilCondition(space, 'bao', { type: 'BackupHealthy', status: 'True' });
  await markKeysSaved(space.client, space.name);
  const names = namesOf({ metadata: { name: 'bao', namespace: space.name, uid: '', generation: 1 } });
  const textOf = async (name: string, key: string): Promise<string> =>
    textIn(await space.until(Secret, name, 'exists', () => true), key) ?? '';
  const forward = await space.forward('bao-0', API_PORT);
  const address = `https://${forward.host}`;
  const ca = await textOf(names.certificate, 'ca.crt');
  const password = { secret: names.admin, value: await textOf(names.admin, PASSWORD) };
  const token = await logIn({ address, ca, close: () => undefined }, password, AbortSignal.timeout(60_000));
  const node = new OpenBaoNode({ timeout: 120_000, ca }, address);
  return {
    request: (method: string, path: string, body?: object) => node.request(method, path, { token, body }),
    [Symbol.asyncDispose]: async () => {
      node.close();
      await forward[Symbol.asyncDispose]();
    },
  };
}
