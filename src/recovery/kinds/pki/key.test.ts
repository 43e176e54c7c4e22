import { inspect } from 'node:util';
import { expect, test } from '@jest/globals';
import { refused } from '../../../openbao/refusal.ts';
import type { LiveServer } from '../../live/server.ts';
import { issuerKey } from './key.ts';

test('a refusal that quotes a private key is not shown', async () => {
  const request: LiveServer['node']['request'] = (method, path, options) =>
    method === 'POST'
      ? Promise.reject(
          refused({
            server: 'proxy',
            method,
            path,
            status: 502,
            body: `cannot send ${inspect(options?.body)}`,
          }),
        )
      : Promise.resolve(undefined);
  const live = {
    node: { request, address: 'proxy' },
    token: '',
    namespace: '',
    signal: new AbortController().signal,
  };
  const content = {
    id: 'k',
    privateKey: 'hush-hush',
    subjectKeyId: '01',
    defaults: { hasDefault: false, followsLatest: false },
  };

  const failure = await issuerKey
    .write({ live, namespace: '', mount: 'pki/' }, { name: 'root', content }, { state: 'missing' })
    .catch((error: unknown) => error);

  expect(failure).toMatchObject({
    code: 'server-failed',
    message: expect.stringContaining('POST pki/keys/import: 502'),
  });
  expect(inspect(failure, { depth: 8 })).not.toContain('hush-hush');
});
