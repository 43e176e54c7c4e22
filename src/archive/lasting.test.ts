import { describe, expect, test } from '@jest/globals';
import { Census } from './census.ts';
import type { EngineKind } from './engine-kinds.ts';

const UUID = '9c1f2cc0-3c3b-9f21-7ae6-580f4266537a';
const HASH = 'cd05'.repeat(16);
const SERIAL = '1a-4d-f8-04-dc-98-50-12';

const below = (folder: string, ...keys: string[]): string[] => keys.map((key) => `${folder}/${key}`);
const transitKeys = (...names: string[]): string[] => [...below('archive', ...names), ...below('policy', ...names)];
const numbered = (count: number): string[] => Array.from({ length: count }, (_, at) => `n${at}`);

function censusOf(keys: readonly string[]): Census {
  const census = new Census();
  for (const key of keys.toSorted()) census.add(Buffer.from(key));
  return census;
}

function engineOf(keys: readonly string[]): [EngineKind | undefined, number | undefined] {
  const [engine] = censusOf(below('logical/id', ...keys)).engines;
  return [engine?.kind, engine?.lasting];
}

const KV2 = below(UUID, 'upgrading', 'salt', 'config', 'policy/metadata', 'archive/metadata');
const PKI = ['config/legacyMigrationBundleLog'];
const IDENTITY = [
  'oidc_provider/assignment/allow_all',
  'oidc_provider/provider/default',
  'oidc_tokens/named_keys/default',
];
const WRAPPING_KEY = transitKeys('import/wrapping-key');

describe('a secrets engine', () => {
  test.each<[string, EngineKind | undefined, number, string[], string[]]>([
    ['KV 2', 'kv2', 7, [...KV2, ...below(UUID, 'metadata/a', 'versions/150/1e')], []],
    ['KV 1 during its upgrade', 'kv2', 3, [`${UUID}/upgrading`, 'a', 'b'], []],
    ['transit', 'transit', 2, [...transitKeys('a', 'b'), ...WRAPPING_KEY, 'config/keys', 'config/cache'], []],
    ['large transit', 'transit', 500, transitKeys(...numbered(500)), []],
    ['transit that is creating a key', 'transit', 1, transitKeys('b'), ['archive/a']],
    [
      'PKI',
      'pki',
      7,
      [...PKI, 'config/issuers', 'config/keys', `config/key/${UUID}`, 'crls/config', 'role/web', 'urls'],
      [
        ...['certs', 'revoked', 'delta-wal', `unified-revocation/${UUID}`].map((folder) => `${folder}/${SERIAL}`),
        ...['config/issuer', 'crls', 'unified-crls', 'acme/accounts', 'acme/eab'].map((folder) => `${folder}/${UUID}`),
      ],
    ],
    ['PKI before Vault 1.11', 'pki', 2, ['config/ca_bundle', 'crl', 'role/web'], [`certs/${SERIAL}`]],
    [
      "OpenBao's SSH",
      'ssh',
      5,
      ['config/migrationLog', 'config/issuers', `config/issuer/${UUID}`, 'roles/a', 'salt'],
      [`otp/${HASH}`],
    ],
    ["Vault's SSH with a CA", 'ssh', 2, ['config/ca_private_key', 'config/ca_public_key'], []],
    ["Vault's SSH with passwords", 'ssh', 2, ['roles/a', 'salt'], [`otp/${HASH}`]],
    ["Vault's SSH with legacy keys", undefined, 3, ['keys/a', 'roles/a', 'salt'], [`otp/${HASH}`]],
    [
      'identity',
      'identity',
      6,
      [...IDENTITY, 'packer/buckets/40', 'packer/group/buckets/166', 'oidc_tokens/named_keys/default2'],
      [`oidc_tokens/public_keys/${UUID}`],
    ],
    ['LDAP', 'ldap', 4, ['config', 'library/a', 'password/a', 'static-role/b'], ['checkout/a', `wal/${UUID}`]],
    ['database', undefined, 3, ['config/a', 'role/a', 'static-role/b'], [`wal/${UUID}`]],
  ])('%s has kind %s and counts %i, with and without short-lived entries', (...[, kind, count, keys, shortLived]) => {
    expect(engineOf(keys)).toEqual([kind, count]);
    expect(engineOf([...keys, ...shortLived])).toEqual([kind, count]);
  });

  test.each<[EngineKind, string[]]>([
    ['kv2', [`${UUID}/upgrading`]],
    ['kv2', KV2],
    ['pki', [...PKI, 'config/auto-tidy-last-run', 'crls/config', 'config/issuers']],
    ['transit', WRAPPING_KEY],
    ['ssh', ['config/migrationLog']],
    ['identity', [...IDENTITY, `oidc_tokens/public_keys/${UUID}`]],
  ])('of kind %s without user data counts 0', (kind, keys) => {
    expect(engineOf(keys)).toEqual([kind, 0]);
  });

  test.each([
    [['roles/admin', 'config/db', 'otp/alice', 'policy/a', 'certs/web', 'wal/postgres']],
    [['roles/admin', `otp/${HASH}`]],
    [['config/issuers', 'certs/web', 'revoked/old']],
    [['config/keys']],
    [['salt']],
    [['config/migrationLog', 'database']],
    [['config/ca_private_key', 'config/ca_public_key', 'config/db']],
    [['archive/2019', 'policy/travel']],
    [[...transitKeys('travel'), 'readme']],
    [transitKeys('team/travel')],
    [[...transitKeys('n1'), ...below('policy', 'a', 'b')]],
    [['config', 'checkout/stripe', 'library/npm']],
    [below(UUID, 'config', 'salt')],
    [below(UUID, 'metadata/a', 'versions/1')],
  ])('of KV 1 with the secrets %j has no kind, and all of them count', (keys) => {
    expect(engineOf(keys)).toEqual([undefined, keys.length]);
  });
});

describe('the totals', () => {
  const empty = [
    ...below('core', 'keyring', `mounts/${UUID}`, 'versions/2.4.0'),
    ...below('logical/identity', ...IDENTITY),
    ...below('logical/cubbyhole', 'q7GxT0aZk3LmP9wRb2YcN5vd/response'),
    ...below('sys/policy', 'control-group', 'default', 'default-ceiling', 'response-wrapping'),
    ...below('sys', 'counters/activity/log/1/0', 'token/salt', `token/id/${HASH}`, `expire/id/auth/${HASH}`),
    'auth/aws/config/version',
  ];

  test('of a new server with an empty namespace are 0', () => {
    expect(censusOf([...empty, ...below(`namespaces/${UUID}`, ...empty)]).lasting).toEqual({
      entries: 0,
      mounts: 0,
    });
  });

  test('have policies and the data of auth methods, but no credentials that expire', () => {
    const lasting = [
      ...below('auth/id', 'role/a', 'roles/a', 'cel/role/a', 'user/a', 'group/a', 'cert/a', 'struct/map/teams/a'),
      ...below('sys', 'policy/default-reader', 'policy/team/a', 'password_policy/a', 'token/roles/a'),
    ];
    const folders = ['secret_id', 'secret_id_local', 'accessor', 'role_id', 'whitelist/identity', 'blacklist/roletag'];
    const keys = [...empty, ...lasting, ...folders.map((folder) => `auth/id/${folder}/${HASH}`)];
    expect(censusOf([...keys, ...below(`namespaces/${UUID}`, ...keys)]).lasting).toEqual({
      entries: 2 * lasting.length,
      mounts: 0,
    });
  });

  test('have each engine with user data, also the last one and those of sealable namespaces', () => {
    const keys = [...below('logical/a', ...transitKeys('a', 'b')), ...below('logical/b', ...KV2), 'logical/c/secret'];
    const census = censusOf([...keys, ...below(`namespaces/${UUID}`, 'core/keyring', ...keys)]);
    expect(census.lasting).toEqual({ entries: 6, mounts: 4 });
    expect(census.contents).toEqual({ entries: 21, mounts: 6 });
  });
});
