import { describe, expect, test } from '@jest/globals';
import { field } from '../../archive/testing/entries.ts';
import type { Storage } from '../../reader/testing/storage.ts';
import {
  IDENTITY,
  identityFolderIn,
  TEST_BUCKETS as BUCKETS,
  type TestIdentities as Identities,
  withIdentities,
} from '../testing/identities.ts';
import { clusterToMerge, mergeOf } from '../testing/merging.ts';
import { packFrames, unpackFrames } from './snappy.ts';

const { alias, entityName, groupName, member, parent, disabled: DISABLED } = IDENTITY;

const root = clusterToMerge();
root.mount('auth', 'userpass/', 'userpass', { accessor: 'accessor' });
const folder = identityFolderIn(root.storage);

const stored = (identities: Identities) => withIdentities(root.storage, identities);
const bucketsIn = (storage: Storage, where = folder) =>
  storage.paths(`${where}packer/`).map((path) => unpackFrames(storage.get(path))?.toString('latin1'));

test.each<{ name: string; backup: Identities; live: Identities; merged: Identities }>([
  {
    name: 'a lost entity joins a bucket, whose live entities keep their changes',
    backup: { Entity: { a: [entityName('a'), DISABLED, field(99, 'later')], b: [entityName('b')] } },
    live: { Entity: { b: [entityName('renamed')] } },
    merged: { Entity: { b: [entityName('renamed')], a: [entityName('a'), DISABLED, field(99, 'later')] } },
  },
  {
    name: 'a live group gets back the members that were lost, and not those that were removed',
    backup: { Entity: { a: [entityName('a')], b: [entityName('b')] }, Group: { g: [member('a'), member('b')] } },
    live: { Entity: { a: [entityName('a')] }, Group: { g: [] } },
    merged: { Entity: { a: [entityName('a')], b: [entityName('b')] }, Group: { g: [member('b')] } },
  },
  {
    name: 'a live group is linked to its lost parent',
    backup: { Group: { g: [groupName('g'), parent('p')], p: [groupName('p'), alias('x', 'p', 'team', 11)] } },
    live: { Group: { g: [groupName('g')] } },
    merged: { Group: { g: [groupName('g'), parent('p')], p: [groupName('p'), alias('x', 'p', 'team', 11)] } },
  },
  {
    name: 'an entity that was merged stays merged, also as a member of a lost group',
    backup: { Entity: { a: [entityName('a')] }, Group: { g: [member('a')] } },
    live: { Entity: { b: [field(7, 'a')] } },
    merged: { Entity: { b: [field(7, 'a')] }, Group: { g: [member('b')] } },
  },
  {
    name: 'a live entity gets a lost alias, unless it has another for that method',
    backup: { Entity: { a: [alias('x', 'a', 'x')], b: [alias('y', 'b', 'y')] } },
    live: { Entity: { a: [], b: [alias('z', 'b', 'z')] } },
    merged: { Entity: { a: [alias('x', 'a', 'x')], b: [alias('z', 'b', 'z')] } },
  },
  {
    name: 'an alias that was moved stays with its new entity',
    backup: { Entity: { a: [entityName('a'), alias('x', 'a', 'x')] } },
    live: { Entity: { b: [alias('x', 'b', 'x')] } },
    merged: { Entity: { b: [alias('x', 'b', 'x')], a: [entityName('a')] } },
  },
  {
    name: 'local aliases come back, and those that a deletion left behind do not',
    backup: { Entity: { a: [], b: [] }, LocalAliases: { a: [alias('x', 'a', 'x')] } },
    live: { LocalAliases: { b: [alias('y', 'b', 'x')] } },
    merged: { Entity: { a: [], b: [] }, LocalAliases: { b: [], a: [alias('x', 'a', 'x')] } },
  },
])('$name', async ({ backup, live, merged }) => {
  const result = await (await mergeOf(stored(backup), stored(live))).result();
  expect(bucketsIn(result)).toEqual(bucketsIn(stored(merged)));
  expect((await mergeOf(stored(backup), result)).items).toEqual([]);
});

test('a name or an alias that is taken stops the merge, whatever its case', async () => {
  const backup = stored({ Entity: { a: [entityName('app'), alias('x', 'a', 'app'), DISABLED] } });
  const live = stored({ Entity: { b: [entityName('App')], c: [alias('y', 'c', 'APP')] } });
  const { obstacles, items } = await mergeOf(backup, live, { only: ['identity'] });
  expect(obstacles).toMatchObject([{ by: { kind: 'alias', name: 'y' } }, { by: { kind: 'entity', name: 'b' } }]);
  expect(items).toContainEqual({ kind: 'entity', path: 'identity/entity/name/app', id: 'a', isDisabled: true });
  const without = await mergeOf(backup, live, { onlyMissing: true, except: ['auth/userpass'] });
  expect([without.items, without.obstacles]).toEqual([[], []]);
});

test('aliases that differ in case are two logins, where their auth method says so', async () => {
  const own = clusterToMerge();
  own.mount('auth', 'jwt/', 'jwt', { accessor: 'accessor', config: { case_sensitive_alias: true } });
  const other = { b: [entityName('entity_0123abcd.root'), alias('y', 'b', 'bob')] };
  const backup = withIdentities(own.storage, { Entity: { a: [entityName('boss'), alias('x', 'a', 'Bob')] } });
  const { obstacles, items } = await mergeOf(backup, withIdentities(own.storage, { Entity: other }));
  expect(obstacles).toEqual([]);
  expect(items.map(({ kind, replaces }) => [kind, replaces])).toEqual([
    ['alias', undefined],
    ['entity', undefined],
  ]);
});

describe('an entity that a login has made', () => {
  const STRAY = '11111111-0000-0000-0000-000000000000';
  const backup = stored({ Entity: { a: [entityName('app'), alias('x', 'a', 'app')] } });
  const stray = (...fields: Buffer[]) => ({
    [STRAY]: [entityName('entity_0123abcd.root'), alias('y', STRAY, 'app'), ...fields],
  });
  const external = field(12, 'external');

  test('gives way, also in the groups of its login, and the plan names it', async () => {
    const merge = await mergeOf(backup, stored({ Entity: stray(), Group: { g: [member(STRAY), external] } }));
    expect(merge.items).toContainEqual(
      expect.objectContaining({
        login: 'app at auth/userpass/',
        replaces: { path: 'identity/entity/name/entity_0123abcd.root', id: STRAY },
      }),
    );
    const merged = stored({ Entity: { a: [entityName('app'), alias('x', 'a', 'app')] }, Group: { g: [external] } });
    expect(bucketsIn(await merge.result())).toEqual(bucketsIn(merged));
  });

  test.each<[string, Identities, string?]>([
    ['a name', { Entity: { [STRAY]: [entityName('mine'), alias('y', STRAY, 'app')] } }],
    ['a policy', { Entity: stray(field(8, 'admin')) }],
    ['been disabled', { Entity: stray(DISABLED) }],
    ['a second alias', { Entity: stray(), LocalAliases: { [STRAY]: [alias('z', STRAY, 'other')] } }],
    ['an internal group', { Entity: stray(), Group: { g: [member(STRAY)] } }],
    ['an MFA enforcement', { Entity: stray() }, 'sys/login-mfa/enforcement/1'],
  ])('stays if it has %s', async (...[, identities, key]) => {
    const live = stored(identities);
    if (key !== undefined) live.put(key, field(7, STRAY));
    expect((await mergeOf(backup, live)).obstacles).toMatchObject([{ reason: 'Taken' }]);
  });
});

test('each policy, identity and alias can be left out, also of a lost namespace', async () => {
  const own = clusterToMerge();
  const live = own.storage.clone();
  const team = own.child('team');
  team.policy('breakglass', 'text');
  const all = { a: [entityName('a'), alias('x', 'a', 'x')], leaver: [entityName('leaver')] };
  const inTeam = (identities: Identities) => withIdentities(own.storage, identities, team.prefix);
  const backup = inTeam({ Entity: all, Group: { g: [groupName('admins'), member('a'), member('leaver')] } });
  const whole = await mergeOf(backup, live);
  expect(whole.items).toContainEqual(
    expect.objectContaining({ path: 'team/identity/entity/name/leaver', groups: ['admins'] }),
  );
  expect((await whole.result()).paths()).toEqual(backup.paths());

  const except = ['sys/policies/acl/breakglass', 'identity/entity/name/leaver', 'identity/entity-alias/id/x'];
  const result = await (
    await mergeOf(backup, live, { only: ['team'], except: except.map((path) => `team/${path}`) })
  ).result();
  const where = identityFolderIn(backup, team.prefix);
  const expected = inTeam({ Entity: { a: [entityName('a')] }, Group: { g: [groupName('admins'), member('a')] } });
  expect(bucketsIn(result, where)).toEqual(bucketsIn(expected, where));
  expect(result.paths(`${team.prefix}sys/policy/b`)).toEqual([]);
});

test('a group that would close a cycle stops the merge', async () => {
  const backup = stored({ Group: { a: [groupName('a'), parent('b')], b: [groupName('b'), parent('c')], c: [] } });
  const live = stored({ Group: { a: [groupName('a')], c: [parent('a')] } });
  expect((await mergeOf(backup, live)).obstacles).toEqual([{ path: 'identity/group/name/b', reason: 'Cycle' }]);
});

test.each([
  ['another compression', Buffer.from('4abc')],
  ['a broken frame', packFrames(field(1, BUCKETS.Entity)).subarray(0, -1)],
  ['an unknown field', Buffer.concat([field(1, BUCKETS.Entity), field(3, 'map')])],
])('a bucket with %s is refused, and not taken for empty', async (_name, content) => {
  const live = stored({});
  live.put(folder + BUCKETS.Entity, content);
  await expect(mergeOf(stored({}), live)).rejects.toThrow('identities in an unknown format');
});
