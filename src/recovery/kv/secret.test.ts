import { expect, test } from '@jest/globals';
import type { RecoveredSecret } from '../../api/recovered.ts';
import { createOneTimeKey, encryptorFor } from '../common/envelope.ts';
import { apiPath, namespaceIn, secretPath } from '../common/paths.ts';
import { describeWriteBack } from './commands.ts';
import { chooseVersion, describeSecret } from './versions.ts';

const SECRET: RecoveredSecret = {
  path: 'secret/app/db',
  namespace: '',
  mount: 'secret/',
  engine: 2,
  name: 'app/db',
  metadata: {},
  damaged: [],
  backup: 'default/bao/20261218T030000.000Z-scheduled-84fa2b11.snap',
  made: '2026-12-18T03:00:00.000Z',
  versions: [
    { version: 2, time: '2026-12-17T08:00:00Z', deleted: true, data: { password: 'planted' } },
    { version: 1, time: '2026-12-16T08:00:00Z', deleted: false, data: { password: 'older', user: 'app' } },
  ],
};

test('an envelope shows nothing, and opens only unchanged and with its key', async () => {
  const key = await createOneTimeKey();
  const envelope = await (await encryptorFor(key.publicKey))({ secret: SECRET });
  const parts = envelope.split('.');
  expect(parts.map((part) => Buffer.from(part, 'base64url').toString()).join()).not.toMatch(/planted|password|app\/db/);
  expect(await key.decrypt(envelope)).toEqual({ secret: SECRET });
  await expect((await createOneTimeKey()).decrypt(envelope)).rejects.toThrow('cannot be read');
  await expect(key.decrypt(parts.with(3, `AAAA${parts[3]?.slice(4)}`).join('.'))).rejects.toThrow('cannot be read');
});

test('an invalid key is refused, and so is a report without an envelope', async () => {
  await expect(encryptorFor('bm90IGEga2V5')).rejects.toThrow('--for: is not a key of kubectl openbao recover');
  await expect((await createOneTimeKey()).decrypt(undefined)).rejects.toThrow('cannot be read');
});

test('the path of the API depends on the engine and the namespace', () => {
  expect(apiPath(SECRET, 'data')).toBe('secret/data/app/db');
  expect(apiPath({ ...SECRET, namespace: 'team/' }, 'data')).toBe('team/secret/data/app/db');
  expect(apiPath({ ...SECRET, engine: 1 }, 'data')).toBe('secret/app/db');
});

test.each([
  [{}, '/v1//a/', 'v1/a'],
  [{ BAO_NAMESPACE: '/team/' }, 'kv/a', 'team/kv/a'],
  [{ VAULT_NAMESPACE: 'team' }, 'kv/a', 'team/kv/a'],
  [{ BAO_NAMESPACE: '', VAULT_NAMESPACE: 'team' }, 'kv/a', 'kv/a'],
  [{ BAO_NAMESPACE: 'root' }, 'kv/a', 'kv/a'],
])('with %j, %s means %s', (env, given, path) => {
  expect(secretPath(namespaceIn(env), given)).toBe(path);
});

test.each(['', '/', 'kv/a/../b', './kv/a', 'kv/a\nb'])('the path %j is refused', (given) => {
  expect(() => secretPath('team/', given)).toThrow(/path of/);
});

test('printed commands are quoted, and name namespace and metadata', () => {
  const secret = { ...SECRET, namespace: 'team/', name: 'C# $x', metadata: { max_versions: 3 } };
  expect(describeWriteBack(secret, 'a=b').split('\n')).toEqual([
    "If its metadata is gone too, first run: bao kv metadata put -namespace=team -max-versions=3 'secret/C# $x'",
    "To bring the secret back: bao kv put -namespace=team 'secret/C# $x' - < a=b",
  ]);
  expect(describeWriteBack({ ...SECRET, name: 'a ' }, 'f')).not.toContain('bao kv put');
});

test('takes the latest version by default, and shows no values', () => {
  expect(chooseVersion(SECRET, undefined).version).toBe(2);
  expect(chooseVersion(SECRET, '1').data).toEqual({ password: 'older', user: 'app' });
  expect(() => chooseVersion(SECRET, '3')).toThrow('has no version 3');
  expect(describeSecret(SECRET)).toBe(
    [
      `secret/app/db in ${SECRET.backup}, made ${SECRET.made}`,
      '  version 2, written 2026-12-17 08:00 UTC, deleted: password',
      '  version 1, written 2026-12-16 08:00 UTC: password, user',
    ].join('\n'),
  );
});

test('printed commands follow cas_required of the mount, and leave out keys that bao would change', () => {
  const metadata = { custom_metadata: { 'a=b': 'c', owner: 'x=y' } };
  expect(describeWriteBack({ ...SECRET, metadata, mountRequiresCas: true }, 'f').split('\n')).toEqual([
    expect.stringMatching(/bao kv metadata put -custom-metadata=owner=x=y secret\/app\/db$/),
    expect.stringContaining('bao cannot write the custom metadata "a=b"'),
    expect.stringContaining('bao kv put -cas=0 secret/app/db'),
    'If the secret still has versions, give the latest as -cas.',
  ]);
});
