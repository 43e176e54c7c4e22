import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { KubeClient } from '../../../src/kube/client.ts';
import type { KubeConnection } from '../../../src/kube/connection.ts';
import { ConfigMap, PersistentVolumeClaim, Secret, Service } from '../../../src/kube/kinds.ts';
import { createMetrics } from '../../../src/telemetry/metrics.ts';
import { type KubeFixture, openKubeFixture } from './fixture.ts';

let shop: KubeFixture;
beforeAll(async () => void (shop = await openKubeFixture()));
afterAll(async () => shop[Symbol.asyncDispose]());

test('apply is idempotent, and overrides other writers', async () => {
  const { client, namespace, note } = shop;
  const first = await client.apply(ConfigMap, note('same', 'a'));
  const again = await client.apply(ConfigMap, note('same', 'a'));
  expect(again.metadata.resourceVersion).toBe(first.metadata.resourceVersion);

  await client.patch(ConfigMap, { namespace, name: 'same' }, { data: { text: 'b', theirs: 'c' } });
  const won = await client.apply(ConfigMap, note('same', 'a'));
  expect(won.data).toEqual({ text: 'a', theirs: 'c' });
});

test('an old version is not replaced', async () => {
  const { client, note } = shop;
  const old = await client.create(ConfigMap, note('versions', '1'));
  await client.replace(ConfigMap, { ...old, data: { text: '2' } });
  await expect(client.replace(ConfigMap, { ...old, data: { text: '3' } })).rejects.toMatchObject({
    code: 'kubernetes-refused',
    reason: 'Conflict',
  });
});

test('a missing object is undefined, and deleting it succeeds', async () => {
  const { client, namespace, note } = shop;
  const ref = { namespace, name: 'fleeting' };
  expect(await client.get(ConfigMap, ref)).toBeUndefined();
  const { metadata } = await client.create(ConfigMap, note('fleeting', 'x'));
  await expect(client.delete(ConfigMap, ref, { uid: 'another' })).rejects.toMatchObject({
    reason: 'Conflict',
  });
  expect(await client.delete(ConfigMap, ref, { uid: metadata.uid })).toBe(true);
  expect(await client.delete(ConfigMap, ref)).toBe(false);
});

test('a refusal names the field, or the right that is missing', async () => {
  const { client, connection, namespace } = shop;
  const claim = client.create(PersistentVolumeClaim, { metadata: { namespace, name: 'x' }, spec: {} });
  await expect(claim).rejects.toMatchObject({
    reason: 'Invalid',
    message: expect.stringMatching(/^create PersistentVolumeClaim kube-\w+\/x: .*spec\.accessModes: Required/),
  });
  const stranger = new KubeClient(actingAs(connection, 'stranger'), { agent: 'workshop' });
  await expect(stranger.list(Secret, { namespace })).rejects.toMatchObject({
    reason: 'Forbidden',
    message: expect.stringContaining('"stranger" cannot list resource "secrets"'),
  });
  stranger.close();
});

test('a status is applied by itself, without a field that is no longer given', async () => {
  const { client, namespace } = shop;
  const ref = { namespace, name: 'status' };
  const balanced = { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } };
  await client.apply(Service, { metadata: ref, spec: { type: 'LoadBalancer', ports: [{ port: 80 }] } });
  const { spec, status } = await client.applyStatus(Service, ref, balanced);
  expect(spec?.type).toBe('LoadBalancer');
  expect(status?.loadBalancer?.ingress?.map(({ ip }) => ip)).toEqual(['192.0.2.1']);
  const later = await client.applyStatus(Service, ref, { loadBalancer: {} });
  expect(later.status?.loadBalancer?.ingress).toBeUndefined();
});

test('the keys that sign tokens can be read', async () => {
  expect(await shop.client.read('/openid/v1/jwks')).toHaveProperty('keys.0.kid');
});

test('a list contains all pages', async () => {
  const { client, namespace, note } = shop;
  const names = Array.from({ length: 501 }, (_, index) => `page-${index}`);
  for (let from = 0; from < names.length; from += 20) {
    const some = names.slice(from, from + 20);
    await Promise.all(some.map((name) => client.create(ConfigMap, note(name, name, { test: 'pages' }))));
  }
  const listed = await client.list(ConfigMap, { namespace, labels: 'test=pages' });
  expect(listed.map(({ data }) => data?.text).sort()).toEqual(names.sort());
  expect(listed[0]).toMatchObject({ apiVersion: 'v1', kind: 'ConfigMap' });
});

test('a token that is refused in the moment of its rotation is read once more', async () => {
  const { connection, namespace } = shop;
  let asked = 0;
  const rotating: KubeConnection = {
    server: connection.server,
    async credentials() {
      asked += 1;
      const now = await connection.credentials();
      return asked === 1 ? { ca: now.ca, headers: { authorization: 'Bearer old' } } : now;
    },
  };
  const metrics = createMetrics();
  const client = new KubeClient(rotating, { agent: 'workshop', metrics });
  expect(await client.get(ConfigMap, { namespace, name: 'no' })).toBeUndefined();
  const { values } = await metrics.requests.get();
  expect(values.map(({ labels, value }) => [labels.code, value])).toEqual([
    ['401', 1],
    ['404', 1],
  ]);
  client.close();
});

function actingAs(connection: KubeConnection, user: string): KubeConnection {
  return {
    server: connection.server,
    async credentials() {
      const credentials = await connection.credentials();
      return { ...credentials, headers: { ...credentials.headers, 'impersonate-user': user } };
    },
  };
}
