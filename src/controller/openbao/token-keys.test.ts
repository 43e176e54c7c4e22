import { expect, test } from '@jest/globals';
import { KubeFailure } from '../../kube/failure.ts';
import { StatefulSet } from '../../kube/kinds.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import { configureEmptyJwtMethod, updateOwnLogin, updateTokenKeys } from './token-keys.ts';

test('a cluster is made where the issuer of Kubernetes is no https URL, and its keys are unavailable', async () => {
  const kube = new OperatorFixture();
  const read = (path: string) => Promise.reject(KubeFailure.refused(`get ${path}`, { code: 404, reason: 'NotFound' }));
  Object.assign(kube.operator.client, { read });
  kube.putCluster('bao', {});
  await kube.reconcile('bao');
  expect(kube.get(StatefulSet, 'bao')).toBeDefined();
});

test('keys that Kubernetes does not publish leave those of a login as they are', async () => {
  const send = () => Promise.reject(new Error('nothing is to be asked'));
  await expect(updateTokenKeys(send, { issuer: '', keys: [] }, ['known'])).resolves.toEqual([]);
});

test('the canary is written once an hour, and with a new CA of Kubernetes', async () => {
  let stored: Record<string, unknown> = { kubernetes_ca_cert: 'CA' };
  let writes = 0;
  const send = (method: string, _path: string, data?: unknown) => {
    if (method === 'POST') {
      stored = data as typeof stored;
      writes = writes + 1;
    }
    return Promise.resolve({ data: stored });
  };
  const update = (ca: string, time: string) => {
    const identity = { account: 'operator', namespace: 'openbao-system', audience: 'a', kubernetesCa: ca };
    return updateOwnLogin(send, identity, new Date(time));
  };
  await update('CA', '2026-12-20T03:00:00Z');
  expect(stored).toMatchObject({
    issuer: 'openbao-operator canary 2026-12-20T03:00:00.000Z',
    kubernetes_ca_cert: 'CA',
    disable_local_ca_jwt: true,
  });
  await update('CA\n', '2026-12-20T03:59:00Z');
  expect(writes).toBe(1);
  await update('CA', '2026-12-20T04:00:00Z');
  expect(writes).toBe(2);
  await update('new CA', '2026-12-20T04:01:00Z');
  expect(stored).toMatchObject({ kubernetes_ca_cert: 'new CA' });
  // Without it the operator could not log in.
  await update('', '2026-12-20T09:00:00Z');
  expect(writes).toBe(3);
});

test.each([
  ['no configuration gets the keys', undefined, [{ bound_issuer: 'https://k', jwt_validation_pubkeys: ['key'] }]],
  ['another issuer stays as it is', { data: { jwks_url: 'https://gitlab' } }, []],
])('auth/jwt with %s', async (_what, config, expected) => {
  const written: unknown[] = [];
  const send = (method: string, _path: string, data?: unknown) => {
    if (method === 'POST') written.push(data);
    return Promise.resolve(config);
  };
  await configureEmptyJwtMethod(send, { issuer: 'https://k', keys: ['key'] });
  expect(written).toEqual(expected);
});
