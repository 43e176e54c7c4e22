import { expect, test } from '@jest/globals';
import { field } from '../../archive/testing/entries.ts';
import type { Storage } from '../../reader/testing/storage.ts';
import { clusterToMerge, mergeOf } from '../testing/merging.ts';
import { packFrames, unpackFrames } from './snappy.ts';

type Identities = Partial<Record<keyof typeof BUCKETS, Record<string, Buffer[]>>>;
const BUCKETS = {
  Entity: 'packer/buckets/7',
  Group: 'packer/group/buckets/7',
  LocalAliases: 'packer/local-aliases/buckets/7',
};
const message = (...fields: Buffer[]) => Buffer.concat(fields);
const alias = (id: string, owner: string, name: string, number = 1) =>
  field(number, message(field(1, id), field(2, owner), field(4, 'accessor'), field(7, name)));
const [entityName, groupName] = [(name: string) => field(3, name), (name: string) => field(2, name)];
const [member, parent] = [(id: string) => field(5, id), (id: string) => field(4, id)];
const DISABLED = Buffer.of(11 * 8, 1);

const root = clusterToMerge();
root.mount('auth', 'userpass/', 'userpass', { accessor: 'accessor' });
const folder = root.storage
  .paths('logical/')
  .join()
  .replace(/oidc_provider.*/, '');

function stored(identities: Identities): Storage {
  const storage = root.storage.clone();
  for (const [type, byId] of Object.entries(identities)) {
    const key = BUCKETS[type as keyof Identities];
    const any = (fields: Buffer[]) =>
      message(field(1, `type.googleapis.com/identity.${type}`), field(2, message(...fields)));
    const items = Object.entries(byId).map(([id, fields]) => field(2, message(field(1, id), field(2, any(fields)))));
    storage.put(folder + key, packFrames(message(field(1, key), ...items)));
  }
  return storage;
}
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

test.each([
  ['another compression', Buffer.from('4abc')],
  ['a broken frame', packFrames(field(1, BUCKETS.Entity)).subarray(0, -1)],
  ['an unknown field', message(field(1, BUCKETS.Entity), field(3, 'map'))],
])('a bucket with %s is refused, and not taken for empty', async (_name, content) => {
  const live = stored({});
  live.put(folder + BUCKETS.Entity, content);
  await expect(mergeOf(stored({}), live)).rejects.toThrow('identities in an unknown format');
});
