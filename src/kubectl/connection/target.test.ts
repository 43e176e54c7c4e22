import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { selectTarget } from './target.ts';

const account = mkdtempSync(join(tmpdir(), 'account-'));
writeFileSync(join(account, 'token'), 'token');
writeFileSync(join(account, 'namespace'), 'of-the-pod\n');
afterAll(() => rmSync(account, { recursive: true }));

const POD = { KUBERNETES_SERVICE_HOST: '::1', KUBERNETES_SERVICE_PORT: '6443' };
const config = {
  'current-context': 'east',
  contexts: [{ name: 'east', context: { cluster: 'east' } }],
  clusters: [{ name: 'east', cluster: { server: 'https://me:secret@east.test', 'tls-server-name': 'api' } }],
};

test('pins context and server, and shows the server without its password', () => {
  expect(selectTarget(config, {}, {}, account)).toMatchObject({
    server: 'https://east.test',
    defaultNamespace: 'default',
    pinned: { context: ['east'], server: ['https://me:secret@east.test'], 'tls-server-name': ['api'] },
  });
});

test('in a pod, falls back to its server and namespace', () => {
  const target = selectTarget({}, {}, POD, account);
  expect(target).toMatchObject({ server: 'https://[::1]:6443', defaultNamespace: 'of-the-pod' });
  expect(target.pinned).toEqual({});
  expect(selectTarget(config, {}, { ...POD, POD_NAMESPACE: 'x' }, account).defaultNamespace).toBe('x');
});

test('refuses where kubectl would try localhost:8080', () => {
  expect(() => selectTarget({}, {}, {}, account)).toThrow('no kubeconfig names a Kubernetes server');
  expect(() => selectTarget({}, { as: ['jane'] }, POD, account)).toThrow('--as: kubectl does not combine');
});
