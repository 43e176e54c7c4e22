import { expect, test } from '@jest/globals';
import type { KubeClient } from '../../kube/client.ts';
import { TokenIssuerReader } from './token-issuer.ts';

const { signal } = new AbortController();

test('the API server is asked once a minute, however many clusters there are', async () => {
  let asked = 0;
  let time = 0;
  let isDown = true;
  const client = {
    read: (path: string) => {
      if (isDown) return Promise.reject(new Error('down'));
      asked += path.includes('jwks') ? 1 : 0;
      return Promise.resolve({ issuer: 'https://issuer', keys: [] });
    },
    get: () => Promise.resolve({ data: { 'ca.crt': 'CA' } }),
  } as unknown as KubeClient;
  const reader = new TokenIssuerReader(client, () => new Date(time));
  await expect(reader.read('one', signal)).rejects.toThrow('down');
  isDown = false;
  const responses = await Promise.all(['one', 'two', 'three'].map((namespace) => reader.read(namespace, signal)));
  expect(responses).toEqual(Array(3).fill({ issuer: 'https://issuer', keys: [], kubernetesCa: 'CA' }));
  expect(asked).toBe(1);
  time = 60_000;
  await reader.read('one', signal);
  expect(asked).toBe(2);
});

test('a namespace without the CA does not take it from the others', async () => {
  const client = {
    read: () => Promise.resolve({}),
    get: (_kind: unknown, { namespace }: { namespace: string }) =>
      Promise.resolve(namespace === 'deleted' ? undefined : { data: { 'ca.crt': 'CA' } }),
  } as unknown as KubeClient;
  const reader = new TokenIssuerReader(client, () => new Date(0));
  const results = await Promise.all(['deleted', 'new'].map((namespace) => reader.read(namespace, signal)));
  expect(results.map(({ kubernetesCa }) => kubernetesCa)).toEqual(['', 'CA']);
});
