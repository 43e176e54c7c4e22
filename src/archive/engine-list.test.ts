import { expect, test } from '@jest/globals';
import type { EngineContents } from './census.ts';
import { describeEngine } from './engine-kinds.ts';
import {
  formatEngineList,
  formatLastingList,
  formatSeparateList,
  leftOutOfSeparateList,
  MAX_LISTED_ENGINES,
  parseLastingList,
  parseSeparateList,
} from './engine-list.ts';
import { describeArchive, parseManifest } from './manifest.ts';
import { aManifest } from './testing/manifest.ts';

const NONE = { secrets: 0, versions: 0 };

function anEngine(id: string, counts: Partial<EngineContents>): EngineContents {
  return { id, sealable: false, entries: 0, lasting: 0, certificates: 0, ...NONE, ...counts };
}

test('the lasting list gives each listed engine its kind and count', () => {
  const engines = [
    anEngine('empty', { kind: 'kv2', entries: 1 }),
    anEngine('pki', { kind: 'pki', entries: 109, certificates: 100, lasting: 5 }),
    anEngine('plain', { entries: 3, lasting: 3 }),
    anEngine('apps', { kind: 'kv2', entries: 24, lasting: 24, secrets: 10, versions: 10 }),
    anEngine('transit', { kind: 'transit', entries: 22, lasting: 11 }),
  ];
  const lasting = { engines: formatLastingList(engines) };
  expect(lasting.engines).toBe('kt11p5xk0');
  expect([...(parseLastingList({ engines: formatEngineList(engines), lasting }) ?? [])]).toEqual([
    ['apps', { kind: 'kv2', entries: 24, secrets: 10, versions: 10 }],
    ['transit', { kind: 'transit', entries: 11, ...NONE }],
    ['pki', { kind: 'pki', entries: 5, ...NONE }],
    ['plain', { entries: 3, ...NONE }],
    ['empty', { kind: 'kv2', entries: 0, ...NONE }],
  ]);
});

test('two engines with one short ID do not shift the others', () => {
  const engines = parseLastingList({ engines: 'a:9 a:8 b:6', lasting: { engines: 'p4s1t3' } });
  expect([...(engines?.values() ?? [])]).toMatchObject([
    { kind: 'pki', entries: 4 },
    { kind: 'transit', entries: 3 },
  ]);
});

test('an engine with an unknown letter has no kind, and keeps its count', () => {
  const engine = parseLastingList({ engines: 'a:9', lasting: { engines: 'Z4' } })?.get('a');
  expect(engine).toEqual({ entries: 4, ...NONE });
  expect(describeEngine(engine?.kind)).toEqual({ name: 'secrets engine', unit: 'entries' });
});

test('a backup without engines has an empty list, and one of an earlier release has none', () => {
  expect(parseLastingList({ engines: '', lasting: { engines: '' } })?.size).toBe(0);
  expect(parseLastingList({ engines: 'a:1' })).toBeUndefined();
  expect(parseLastingList({ lasting: { engines: '' } })).toBeUndefined();
  expect(parseLastingList(undefined)).toBeUndefined();
});

test.each(['', 'k', 'kkk', '1kk', 'k k', 'kk-1'])('the lasting list %j of two engines is malformed', (engines) => {
  expect(parseLastingList({ engines: 'a:2 b:1', lasting: { engines } })).toBeUndefined();
});

test('malformed lasting counts leave the released ones readable', () => {
  const contents = { entries: 1, mounts: 1, engines: 'a:1' };
  const text = JSON.stringify({ ...aManifest(), contents: { ...contents, lasting: { entries: -1 } } });
  expect(parseManifest(text).contents).toEqual(contents);
});

test.each<Partial<EngineContents>>([
  { kind: 'kv2', entries: 99_999_999, lasting: 99_999_999, secrets: 10_000_000, versions: 10_000_000 },
  { kind: 'transit', entries: 99_999_998, lasting: 49_999_999, keys: 49_999_999 },
  { kind: 'pki', entries: 99_999_999, lasting: 49_999_999, keys: 1 },
  { kind: 'identity', entries: 9_999, lasting: 999, identities: { count: 2_839, kilobytes: 99_999, oidcEntries: 999 } },
])('a manifest with thousands of huge engines of kind $kind stays below 64 KiB', (counts) => {
  const engines = Array.from({ length: 5_000 }, (_, at) => anEngine(String(at).padStart(8, '0'), counts));
  const totals = { entries: 10 ** 12, mounts: engines.length };
  const manifest = aManifest({ key: 'k'.repeat(1_024), origin: 'o'.repeat(317) });
  const archive = {
    ...manifest,
    entries: ['meta.json', 'state.bin', 'SHA256SUMS', 'SHA256SUMS.sealed'].map((name) => ({
      name,
      bytes: 10 ** 12,
      sha256: manifest.sha256,
    })),
    members: Array.from({ length: 9 }, (_, at) => ({
      id: String(at).repeat(63),
      address: `${'a'.repeat(253)}:8201`,
      voter: true,
    })),
    contents: totals,
    lasting: totals,
    engines,
    sealedSums: Buffer.alloc(0),
  };
  const text = JSON.stringify({ ...manifest, ...describeArchive(archive, 'static') }, undefined, 2);
  expect(Buffer.byteLength(text)).toBeLessThan(62 * 1_024);
  expect(parseLastingList(parseManifest(text).contents)?.size).toBe(MAX_LISTED_ENGINES);
});

test.each([
  ['all', 999, 0],
  ['only the smallest', 49_999_999, 667],
])('the separate list of transit engines has %s of them, and names those that it leaves out', (_what, keys, count) => {
  const ids = Array.from({ length: MAX_LISTED_ENGINES }, (_, at) => String(at).padStart(8, '0'));
  const engines = ids.map((id, at) => anEngine(id, { kind: 'transit', entries: keys * 2 - at, lasting: keys, keys }));
  const contents = { engines: formatEngineList(engines), separate: formatSeparateList(engines) };
  expect([...leftOutOfSeparateList(contents)]).toEqual(ids.slice(0, count));
  expect([...(parseSeparateList(contents.separate) ?? [])]).toEqual(ids.slice(count).map((id) => [id, { keys }]));
});
