import { expect, test } from '@jest/globals';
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
const bucketsIn = (storage: Storage) =>
  storage.paths(`${folder}packer/`).map((path) => unpackFrames(storage.get(path))?.toString('latin1'));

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
