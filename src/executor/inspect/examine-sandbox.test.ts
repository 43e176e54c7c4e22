import { expect, test } from '@jest/globals';
import { aManifest } from '../../archive/testing/manifest.ts';
import { Failure } from '../../base/failure.ts';
import { requireAnyEngine } from '../../sandbox/engines.ts';
import { checkEngines } from './examine-sandbox.ts';
import { requireSecret } from './known-secret.ts';

const counts = { sealable: false, entries: 5, certificates: 0, lasting: 0, secrets: 0, versions: 0 };
const backup = {
  engines: [
    { id: 'kv', ...counts },
    { id: 'pki', ...counts },
    { id: 'team-kv', namespace: 'team', ...counts },
  ],
};

function check(program: string, ids: string[], closedNamespaces: string[] = []): string[] {
  const mounted = { types: new Map(ids.map((id) => [id, 'kv'])), closedNamespaces, deadNamespaces: [] };
  return checkEngines(backup, mounted, { manifest: aManifest({ openbao: { version: '2.6.2' } }), program });
}

test('a program that mounts none of the engines of a backup has not opened it', async () => {
  const node = {
    request: () => Promise.resolve({ data: { 'identity/': { uuid: 'new', type: 'identity' } } }),
    health: () => Promise.resolve({ product: 'vault', version: '2.0.1' } as never),
  };
  await expect(
    requireAnyEngine({ node, token: '', signal: new AbortController().signal }, backup),
  ).rejects.toMatchObject({
    code: 'rehearsal-failed',
    message: 'Vault 2.0.1 unsealed the backup, but does not see 2 of its 2 secrets engines',
  });
});

test.each(['Vault 2.0.1', 'OpenBao 2.4.0'])(
  '%s fails if it misses an engine of OpenBao 2.6.2, and is named if not',
  (program) => {
    expect(() => check(program, ['kv', 'pki'])).toThrow(`${program} unsealed the backup, but does not see 1 of its 3`);
    expect(check(program, ['kv', 'pki', 'team-kv'])).toEqual([
      `whether ${program} answers as OpenBao 2.6.2 does, which made the backup`,
    ]);
  },
);

test.each([
  ['OpenBao 2.6.2', []],
  ['OpenBao 2.10.0', ['whether OpenBao 2.10.0 answers as OpenBao 2.6.2 does, which made the backup']],
])('for %s, leftovers of an unmount and closed namespaces are no failure', (program, caveats) => {
  expect(check(program, ['kv', 'team-kv'])).toEqual(['data of engines that are not mounted: pki', ...caveats]);
  expect(check(program, ['kv', 'pki'], ['team/'])).toEqual(caveats);
});

function lookFor(secret: string, namespace = ''): Promise<void> {
  const stored = ['kv/my canary', 'kv/a%20b', 'kv/100%', 'team/kv/x', 'v2/config', 'v2/metadata/destroyed'];
  const responses: Record<string, unknown> = {
    ...Object.fromEntries(stored.map((path) => [path, { data: { a: 1 } }])),
    'sys/mounts': { data: { 'kv/': { type: 'kv' }, 'v2/': { type: 'kv', options: { version: '2' } } } },
    'v2/data/app/db': { data: { data: { a: 1 } } },
    'v2/data/empty': { data: { data: {} } },
  };
  const request = (_method: string, path: string) =>
    path.startsWith('vault/')
      ? Promise.reject(new Failure('server-sealed', 'namespace is sealed'))
      : Promise.resolve(responses[path]);
  const sandbox = { node: { request } as never, token: '', signal: new AbortController().signal };
  return requireSecret(sandbox, { secret, namespace }, ['vault/']);
}

test.each([
  ['kv/my%20canary', ''],
  ['kv/a%20b', ''],
  ['/kv/100%', ''],
  ['v2/app/db', ''],
  ['v2/data/app/db', ''],
  ['v2/metadata/app/db', ''],
  ['kv/x', 'team/'],
  ['team/kv/x', 'team/'],
  ['team/kv/x', 'vault/'],
])('the known secret %s is found with the namespace %j', async (secret, namespace) => {
  await expect(lookFor(secret, namespace)).resolves.toBeUndefined();
});

test('a known secret that is missing, or in a sealed namespace, fails with a hint', async () => {
  await expect(lookFor('kv/x')).rejects.toThrow('has no secret kv/x');
  await expect(lookFor('vault/kv/x')).rejects.toMatchObject({
    code: 'server-sealed',
    hint: expect.stringContaining('outside that namespace'),
  });
});

test.each(['v2/config', 'v2/metadata/destroyed', 'v2/data/empty'])('%s is no secret with a value', async (path) => {
  await expect(lookFor(path)).rejects.toThrow('has no secret');
});
