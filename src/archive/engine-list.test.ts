import { expect, test } from '@jest/globals';
import { MAX_IDS } from './census.ts';
import { describeEngine } from './engine-kinds.ts';
import { describeUnlisted, listContents, listedIds, MAX_LISTED_ENGINES } from './engine-list.ts';
import type { Listable } from './lasting.ts';

const NONE = { secrets: 0, versions: 0, keys: 0 };
const ids = (count: number): string[] => Array.from({ length: count }, (_, at) => String(at).padStart(8, '0'));
const contentsOf = (engines: readonly Listable[], authMethods: string[] = [], namespaces: string[] = []) => ({
  entries: 0,
  engines: engines.length,
  ...listContents(engines, { authMethods, namespaces }),
});
const enginesOf = (list: string) => listedIds({ entries: 0, engines: 0, list }).engines;

test('private keys come first, then the size, and of the engines without data only KV 2 is listed', () => {
  const identities = { count: 2, kilobytes: 1, oidcEntries: 0 };
  const engines: Listable[] = [
    { id: 'empty', kind: 'kv2', lasting: 0 },
    { id: 'unused', kind: 'identity', lasting: 0 },
    { id: 'pki', kind: 'pki', lasting: 5, keys: 1, keyDigests: '123456' },
    { id: 'plain', lasting: 3 },
    { id: 'people', kind: 'identity', lasting: 4, identities },
    { id: 'apps', kind: 'kv2', lasting: 24, secrets: 10, versions: 9 },
    { id: 'transit', kind: 'transit', lasting: 11, keys: 11 },
  ];
  const contents = contentsOf(engines, ['userpass-and-more'], ['team']);
  expect(contents.list).toBe(
    't:transit:11:11 p:pki:5:1:123456 k:apps:24:10:9 i:people:4:2:1:0 x:plain:3 k:empty:0:0:0 a:userpass n:team',
  );
  expect(listedIds(contents)).toEqual({
    engines: new Map([
      ['transit', { ...NONE, kind: 'transit', entries: 11, keys: 11 }],
      ['pki', { ...NONE, kind: 'pki', entries: 5, keys: 1, keyDigests: '123456' }],
      ['apps', { ...NONE, kind: 'kv2', entries: 24, secrets: 10, versions: 9 }],
      ['people', { ...NONE, kind: 'identity', entries: 4, identities }],
      ['plain', { ...NONE, entries: 3 }],
      ['empty', { ...NONE, kind: 'kv2', entries: 0 }],
    ]),
    authMethods: new Set(['userpass']),
    namespaces: new Set(['team']),
  });
});

test('of two engines with one short ID, the larger is listed', () => {
  const engines = [4, 9].map((lasting) => ({ id: `12345678-${lasting}`, lasting }));
  expect(contentsOf(engines).list).toBe('x:12345678:9');
});

test('an engine with an unknown letter has no kind, and keeps its count', () => {
  const engine = enginesOf('Z:a:4:7').get('a');
  expect(engine).toEqual({ ...NONE, entries: 4 });
  expect(describeEngine(engine?.kind)).toEqual({ name: 'secrets engine', unit: 'entries' });
});

test('a backup without engines has an empty list', () => {
  expect([contentsOf([]).list, enginesOf('').size]).toEqual(['', 0]);
});

test.each<Omit<Listable, 'id'>>([
  { kind: 'kv2', lasting: 99_999_999, secrets: 10_000_000, versions: 10_000_000 },
  { kind: 'transit', lasting: 49_999_999, keys: 49_999_999 },
  { kind: 'pki', lasting: 49_999_999, keys: 9, keyDigests: '123456'.repeat(9) },
  { kind: 'identity', lasting: 999, identities: { count: 2_839, kilobytes: 99_999, oidcEntries: 999 } },
])('a full list with huge engines of kind $kind stays below 700 kB, and says what it lacks', (counts) => {
  const contents = contentsOf(
    ids(5_000).map((id) => ({ id, ...counts })),
    ids(MAX_IDS),
    ids(MAX_IDS),
  );
  expect(contents.list.length).toBeLessThan(700_000);
  expect(listedIds(contents).engines.size).toBe(MAX_LISTED_ENGINES);
  expect(contents.largestUnlisted).toEqual({ entries: counts.lasting, keys: counts.keys ?? 0 });
  expect(describeUnlisted(contents)).toEqual(
    expect.arrayContaining(['the smallest engines', 'the auth methods', 'the namespaces']),
  );
});
