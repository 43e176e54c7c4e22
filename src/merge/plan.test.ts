import { describe, expect, test } from '@jest/globals';
import { Namespace } from '../reader/testing/namespace.ts';
import { clusterToMerge, mergeOf, storageWithout } from './testing/merging.ts';

/** `live` is a copy from before the test adds to `root`. */
function scene() {
  const root = clusterToMerge();
  const live = root.storage.clone();
  return { root, backup: root.storage, live, liveRoot: new Namespace(live) };
}
const pathsOf = ({ items }: { items: readonly { path: string }[] }) => items.map(({ path }) => path).sort();

describe('the mappings of external keys', () => {
  const CONFIG = 'sys/external-keys/configs/hsm';
  test.each([
    [{ onlyMissing: true }, ['pki/', CONFIG, `${CONFIG}/keys/ca`, `${CONFIG}/keys/other`]],
    [{ only: [CONFIG] }, [CONFIG, `${CONFIG}/keys/ca`, `${CONFIG}/keys/other`]],
    [{ only: [`${CONFIG}/keys/other`] }, [CONFIG, `${CONFIG}/keys/other`]],
    [{ only: ['pki'] }, ['pki/', CONFIG, `${CONFIG}/keys/ca`]],
    [{ only: ['pki'], except: [CONFIG] }, ['pki/']],
  ])('come back with what needs them: %j', async (selection, paths) => {
    const { root, backup, live } = scene();
    root.mount('mounts', 'pki/', 'pki');
    backup.put(CONFIG, '{"plugin":"transit"}');
    backup.put('sys/external-keys/keys/hsm/ca', '{"grants":{"pki/":{}}}');
    backup.put('sys/external-keys/keys/hsm/other', '{"grants":null}');
    const merge = await mergeOf(backup, live, selection);
    expect([pathsOf(merge), merge.obstacles]).toEqual([paths, []]);
  });
});

describe('what is gone', () => {
  test('a namespace comes back with its children, and without tokens, leases and cubbyholes', async () => {
    const { root, backup, live } = scene();
    const team = root.child('team');
    team.child('inner').kv1('kv/');
    const ssh = `logical/${team.mount('mounts', 'ssh/', 'ssh').uuid}`;
    const cubbyhole = backup.paths(`${team.prefix}core/local-mounts/`).join().slice(-36);
    const revoked = [
      'sys/token/id/a',
      'sys/token/accessor/a',
      'sys/expire/id/a',
      `logical/${cubbyhole}/a`,
      `${ssh}/otp/a`,
    ];
    for (const key of ['sys/token/salt', 'sys/token/roles/ci', `${ssh}/roles/a`]) backup.put(team.prefix + key, '{}');
    const expected = backup.paths();
    for (const key of revoked) backup.put(team.prefix + key, '{}');
    live.put(`${team.prefix}sys/token/id/left-over`, '{}');
    const merge = await mergeOf(backup, live, { only: ['team'] });
    expect(pathsOf(merge)).toEqual([
      'team/',
      'team/auth/token/roles/ci',
      'team/inner/',
      'team/inner/kv/',
      'team/inner/sys/policies/acl/default',
      'team/ssh/',
      'team/sys/policies/acl/default',
    ]);
    expect((await merge.result()).paths()).toEqual(expected);
  });

  test.each(['apps/kv/', 'apps/', 'apps/kv/below/'])('a newcomer at %s is in the way', async (name) => {
    const { root, backup, live, liveRoot } = scene();
    root.kv1('apps/kv/');
    liveRoot.kv1(name);
    liveRoot.kv1('apps2/');
    const merge = await mergeOf(backup, live);
    expect(merge.obstacles).toEqual([
      { path: 'apps/kv/', reason: 'Taken', by: { kind: 'engine', namespace: '', name } },
    ]);
    expect(merge.snapshot).toThrow('obstacles');
  });

  test('namespaces and engines are in the way of each other', async () => {
    const { root, backup, live, liveRoot } = scene();
    root.kv1('a/kv/');
    root.child('b');
    liveRoot.child('a');
    liveRoot.kv1('b/kv/');
    expect((await mergeOf(backup, live)).obstacles).toMatchObject([
      { path: 'a/kv/', by: { kind: 'namespace', name: 'a/' } },
      { path: 'b/', by: { kind: 'engine', name: 'b/kv/' } },
    ]);
  });

  test.each([
    ['typo', 'NotInBackup'],
    ['kv/app', 'InsideOf'],
    ['team/kv', 'InsideOf'],
    ['identity/entity/name/app', 'InsideOf'],
    ['sealed', 'OwnSeal'],
    ['half', 'HalfDeletedInBackup'],
    ['stuck', 'BeingDeleted'],
    ['old', 'Moved'],
    ['sys/policies/acl/changed', 'Taken'],
    ['sys/policies/acl/expired', 'Expired'],
    ['sys/quotas/rate-limit/q', 'NotRestorable'],
  ])('naming %s is refused: %s', async (path, reason) => {
    const { root, backup, live, liveRoot } = scene();
    root.kv1('kv/');
    root.child('team').kv1('kv/');
    backup.put(`${root.child('sealed').prefix}core/seal-config`, '{}');
    root.kv1('half/', { tainted: true });
    liveRoot.kv1('stuck/', { uuid: root.mount('mounts', 'stuck/', 'kv').uuid, tainted: true });
    liveRoot.kv1('new/', { uuid: root.mount('mounts', 'old/', 'kv').uuid });
    root.policy('changed', 'one');
    liveRoot.policy('changed', 'other');
    backup.put('sys/policy/expired', '{"Raw":"","Expiration":"2026-01-01T00:00:00Z"}');
    backup.put('sys/quotas/rate-limit/q', '{}');
    expect((await mergeOf(backup, live, { only: [path] })).obstacles).toMatchObject([{ reason }]);
  });

  test('onlyMissing leaves what was changed or moved, and names what it cannot bring back', async () => {
    const { root, backup, live, liveRoot } = scene();
    liveRoot.kv1('new/', { uuid: root.mount('mounts', 'old/', 'kv').uuid });
    liveRoot.policy('default', 'changed');
    root.mount('audit', 'file/', 'file');
    root.policy('größe', 'text');
    root.kv1('unwanted/');
    const merge = await mergeOf(backup, live, { onlyMissing: true, except: ['unwanted'], managed: ['auth/absent'] });
    expect([pathsOf(merge), merge.obstacles]).toEqual([['sys/policies/acl/größe'], []]);
    expect(merge.skipped).toMatchObject([{ path: 'old/' }, { path: 'sys/audit/file/' }]);
    expect((await merge.result()).get('sys/policy/größe')).toEqual(backup.get('sys/policy/größe'));
    const misspelt = await mergeOf(backup, live, { onlyMissing: true, except: ['unwante'] });
    expect(misspelt.obstacles).toEqual([{ path: 'unwante', reason: 'NothingToLeaveOut' }]);
  });

  test('an auth method of the operator comes back unless the operator has enabled it again', async () => {
    const { root, backup, live, liveRoot } = scene();
    for (const path of ['again/', 'gone/']) root.mount('auth', path, 'jwt');
    liveRoot.mount('auth', 'again/', 'jwt');
    const merge = await mergeOf(backup, live, { onlyMissing: true, managed: ['auth/again', 'auth/gone'] });
    expect([pathsOf(merge), merge.obstacles]).toEqual([['auth/gone/'], []]);
  });

  test('a mount brings its external plugin along', async () => {
    const { root, backup, live } = scene();
    root.mount('mounts', 'own/', 'own', { plugin_version: 'v1.0.0' });
    for (const version of ['v1.0.0', 'v2.0.0']) backup.put(`core/plugin-catalog/secret/own/${version}`, '{}');
    const merge = await mergeOf(backup, live, { only: ['own'] });
    expect(merge.items).toMatchObject([{ untried: 'ExternalPlugin' }, { kind: 'plugin' }]);
    expect((await merge.result()).paths('core/plugin')).toEqual(['core/plugin-catalog/secret/own/v1.0.0']);
  });
});

describe('a plugin', () => {
  function withPlugin(version: string, entry: object) {
    const { root, backup, live } = scene();
    root.mount('mounts', 'own/', 'own', { plugin_version: version });
    backup.put('core/plugin-catalog/secret/own/v1.0.0', JSON.stringify(entry));
    return { backup, live };
  }

  test('that the configuration owns never comes back, and a mount that needs it says so', async () => {
    const { backup, live } = withPlugin('v1.0.0', { declarative: true });
    const without = await mergeOf(backup, live, { onlyMissing: true, except: ['own'] });
    expect(without).toMatchObject({ items: [], obstacles: [], skipped: [{ reason: 'Declared' }] });
    expect((await mergeOf(backup, live)).obstacles).toEqual([
      { path: 'own/', reason: 'NeedsDeclared', plugin: 'secret/own/v1.0.0' },
    ]);
  });

  test('of any version serves a mount that follows the latest', async () => {
    const { backup, live } = withPlugin('latest', {});
    const expected = [{ untried: 'ExternalPlugin' }, { path: 'sys/plugins/catalog/secret/own/v1.0.0' }];
    expect((await mergeOf(backup, live, { only: ['own'] })).items).toMatchObject(expected);
    live.put('core/plugin-catalog/secret/own/v2.0.0', '{}');
    expect((await mergeOf(backup, live, { only: ['own'] })).items).toMatchObject(expected.slice(0, 1));
  });
});

describe('a mount that still exists', () => {
  function changed(type: string, before: Record<string, unknown>, after: Record<string, unknown>) {
    const root = clusterToMerge();
    const folder = `logical/${root.mount('mounts', 'it/', type).uuid}/`;
    for (const [key, value] of Object.entries(before)) root.storage.put(folder + key, JSON.stringify(value));
    const live = storageWithout(root.storage, folder);
    for (const [key, value] of Object.entries(after)) live.put(folder + key, JSON.stringify(value));
    return [root.storage, live] as const;
  }

  test('is put back only if it is named, and the plan counts what disappears', async () => {
    const [backup, live] = changed('kv', { same: 1, other: 1, gone: 1 }, { same: 1, other: 2, a: 1, z: 1 });
    expect((await mergeOf(backup, live)).items).toEqual([]);
    expect((await mergeOf(backup, backup, { only: ['it'] })).items).toEqual([]);
    const merge = await mergeOf(backup, live, { reset: ['it'] });
    expect(merge.items).toMatchObject([{ putBack: { disappearing: 2, changed: 1, returning: 1 } }]);
    expect((await merge.result()).paths()).toEqual(backup.paths());
  });

  test('is left alone once this backup was restored into it, unless it is to be reset', async () => {
    const sides = changed('kv', { a: 1 }, { a: 1, later: 1 });
    const restoredAt = () => new Date(0);
    expect(await mergeOf(...sides, { only: ['it'], restoredAt })).toMatchObject({
      items: [],
      backAlready: [{ path: 'it/', time: '1970-01-01T00:00:00.000Z' }],
    });
    expect((await mergeOf(...sides, { reset: ['it'], restoredAt })).items).toMatchObject([{ putBack: {} }]);
    const { obstacles } = await mergeOf(...sides, { reset: ['sys/policies/acl/default', 'typo'] });
    expect(obstacles).toMatchObject([{ reason: 'NotInBackup' }, { reason: 'NoMountToReset' }]);
  });

  test.each([{ only: ['lost', 'back'] }, { onlyMissing: true }])(
    'is reset beside %j, which brings back what is lost and resets nothing else',
    async (selection) => {
      const root = clusterToMerge();
      const it = root.mount('mounts', 'it/', 'kv');
      const back = root.mount('mounts', 'back/', 'kv');
      const live = root.storage.clone();
      root.kv1('lost/');
      for (const { uuid } of [it, back]) live.put(`logical/${uuid}/later`, '{}');
      const restoredAt = () => new Date(0);
      const merge = await mergeOf(root.storage, live, { ...selection, reset: ['it'], restoredAt });
      expect([pathsOf(merge), merge.obstacles]).toEqual([['it/', 'lost/'], []]);
      const later = (await merge.result()).paths().filter((key) => key.endsWith('/later'));
      expect(later).toEqual([`logical/${back.uuid}/later`]);
    },
  );

  test('is never reset by --only, whatever an earlier run has done', async () => {
    const sides = changed('kv', { a: 1 }, { a: 1, later: 1 });
    expect(await mergeOf(...sides, { only: ['it'] })).toMatchObject({
      obstacles: [{ path: 'it/', reason: 'StillExists' }],
      backAlready: [],
    });
    expect((await mergeOf(...sides, { reset: ['it'] })).obstacles).toEqual([]);
    expect((await mergeOf(sides[0], sides[0], { only: ['it'] })).obstacles).toEqual([]);
  });

  test('names the passwords of other systems that it loses', async () => {
    const connection = (password: string, url = '') => ({ connection_details: { password, url } });
    const before = { 'config/a': connection('old'), 'config/b': connection('old') };
    const sides = changed('database', before, { 'config/a': connection('new'), 'config/b': connection('old', 'x') });
    expect((await mergeOf(...sides, { reset: ['it'] })).items).toMatchObject([
      { putBack: { passwords: ['config/a'] } },
    ]);
  });

  const pem = (body: string) => `-----BEGIN EC PRIVATE KEY-----\n${body}\n-----END EC PRIVATE KEY-----`;
  const versions = (...keys: string[]) => ({ keys: [{ key: null }, ...keys.map((key) => ({ key }))] });
  test.each([
    { type: 'transit', key: 'archive/k', before: versions('a'), after: versions('a', 'b'), lost: 'key' },
    { type: 'transit', key: 'archive/k', before: versions('a', 'b'), after: versions('b') },
    { type: 'transit', key: 'archive/k', before: versions('a'), after: { later: 'format' }, lost: 'key' },
    { type: 'transit', key: 'policy/k', before: { keys: { 1: {} } }, after: { keys: { 1: { ec_d: 7 } } }, lost: 'key' },
    { type: 'transit', key: 'policy/k', before: { keys: { 2: {} } }, after: { keys: { 1: { key: 'a' }, 2: {} } } },
    { type: 'pki', key: 'config/key/1', after: { private_key: 'a' }, lost: 'key' },
    { type: 'pki', key: 'config/key/1', before: { private_key: 'a' }, after: { private_key: 'a', name: 'b' } },
    { type: 'pki', key: 'revoked/1', after: {}, lost: 'revocation' },
    { type: 'pki', key: 'revoked/1', before: {}, after: { issuer_id: 'a' } },
    { type: 'pki', key: 'config/issuer/1', before: {}, after: { revoked: true }, lost: 'revocation' },
    { type: 'pki', key: 'certs/1', after: 'certificate' },
    { type: 'ssh', key: 'config/ca_private_key', before: { key: 'a' }, after: { key: 'b' }, lost: 'key' },
    { type: 'totp', key: 'key/a', after: { key: 'a' }, lost: 'key' },
    { type: 'cert', key: 'crls/a', before: { serials: {} }, after: { serials: { 1: {} } }, lost: 'revocation' },
    { type: 'plugin', key: 'any', before: pem('a'), after: pem('b'), lost: 'key' },
    { type: 'kv', key: 'any', before: pem('a'), after: pem('b') },
  ])('$type $key with $after would lose: $lost', async ({ type, key, before, after, lost }) => {
    const sides = changed(type, before === undefined ? {} : { [key]: before }, { [key]: after });
    const { obstacles } = await mergeOf(...sides, { reset: ['it'] });
    expect(obstacles).toEqual(lost ? [{ path: 'it/', reason: 'Irreplaceable', what: lost, entries: [key] }] : []);
  });
});
