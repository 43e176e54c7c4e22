/** Losses that halve no engine, and falls of a count that are no loss. The counts come from storage keys. */
import { createHash } from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import { Census } from '../archive/census.ts';
import { describeUnlisted, MAX_LISTED_ENGINES } from '../archive/engine-list.ts';
import type { Listable } from '../archive/lasting.ts';
import { type BackupManifest, describeContents } from '../archive/manifest.ts';
import { aManifest } from '../archive/testing/manifest.ts';
import { dayKey, repeatDay, run } from './testing/days.ts';

/** The size of each entry of an engine, by its storage key. */
type Engine = Record<string, number>;
type Counted = Partial<BackupManifest>;

const uuid = (number: number): string => `${String(number).padStart(8, '0')}-3c3b-9f21-7ae6-580f4266537a`;
const some = (count: number, folder: string): string[] => Array.from({ length: count }, (_, at) => folder + uuid(at));
const engine = (...keys: string[]): Engine => Object.fromEntries(keys.map((key) => [key, 100]));

const kv1 = (secrets: number) => engine(...some(secrets, 's'));
const kv2 = (secrets: number, versions = secrets) =>
  engine(`${uuid(0)}/upgrading`, ...some(secrets, `${uuid(0)}/metadata/`), ...some(versions, `${uuid(0)}/versions/`));
const transit = (keys: number) => engine(...some(keys, 'policy/'), ...some(keys, 'archive/'));
const ssh = (keys: number) => engine('config/migrationLog', 'roles/a', ...some(keys, 'config/issuer/'));
const pki = (keys: number, roles = 1) =>
  engine('config/legacyMigrationBundleLog', 'config/keys', ...some(roles, 'role/'), ...some(keys, 'config/key/'));

/** An identity store that has `count` of the entities that were ever `created`. */
function identity(count: number, created = count): Engine {
  const entries = engine('oidc_provider/provider/default');
  for (let at = 0; at < created; at += 1) {
    const key = `packer/buckets/${createHash('sha256').update(uuid(at)).digest().readUInt8()}`;
    entries[key] = (entries[key] ?? 80) + (at < count ? 200 : 0);
  }
  return entries;
}

/** @param others further engines that are too large to be counted here. The totals leave them out. */
function only(engines: Record<string, Engine>, others: readonly Listable[] = []): Counted {
  const census = new Census();
  for (const [id, entries] of Object.entries(engines))
    for (const key of Object.keys(entries).sort()) census.add(Buffer.from(`logical/${id}/${key}`), entries[key]);
  return {
    contents: describeContents({
      lasting: census.lasting,
      ids: census.ids,
      engines: census.engines,
      externalKeys: others,
    }),
  };
}

const beside = (tested: Engine): Counted => only({ large: kv1(400), tested });
const routine = (day: Counted): Counted => ({ ...day, keepLostSeconds: 5 * 86_400 });
/** Leaves out what matches, as in a manifest that was converted. */
const without = ({ contents, ...day }: Counted, left: RegExp): Counted => ({
  ...day,
  contents: contents && {
    ...contents,
    list: contents.list.replace(left, ''),
    unlisted: ['authMethods', 'namespaces', 'externalKeys'],
  },
});
const withoutIds = (day: Counted): Counted => without(day, /(?<=[tps]:\w+:\d+:\d+):\S*|\b[ane]:\S+/g);
const byEarlierRelease = (day: Counted): Counted => without(day, /(?<=[tpsi]:\w+:\d+):\S*|\b[ane]:\S+/g);

test.each([
  ['the only key of the PKI engine', pki(1), pki(0)],
  ['the only key of the SSH engine', ssh(1), ssh(0)],
  ['1 of the 100 keys of the transit engine', transit(100), transit(99)],
  ['1 of the 2 keys and 20 of the 24 entries of the PKI engine', pki(2, 20), pki(1)],
  ['all entities and groups', identity(40), identity(0, 40)],
  ['most entities and groups', identity(40), identity(15, 40)],
  ['most entities and groups', identity(400), identity(160, 400)],
  ['most entities and groups', identity(20_000), identity(9_000, 20_000)],
  ['the identity store', { ...identity(1), 'oidc_provider/client/app': 100 }, {}],
  ['98 of the 100 versions', kv2(10, 100), kv2(10, 2)],
  ['8 of the 10 secrets', kv2(10), kv1(2)],
])('the loss of %s raises an alarm, and keeps its last backup', (what, before, after) => {
  expect(run([beside(before), ...repeatDay(3, beside(after))])).toMatchObject({
    kept: [0, 2, 3],
    held: { lastGood: dayKey(0), losses: [{ what: expect.stringContaining(what) }] },
  });
});

test.each([
  ['a namespace with one login is deleted', identity(1), {}],
  ['a third of 40 entities is deleted', identity(40), identity(27, 40)],
  ['a third of 20,000 entities is deleted', identity(20_000), identity(13_000, 20_000)],
  ['a tidy removes the old copy of a migrated CA', { ...pki(1), 'config/ca_bundle': 100 }, pki(1)],
  ['a restore undoes an upgrade to KV version 2', kv2(6), kv1(6)],
])('nothing is lost if %s', (_what, before, after) => {
  expect(run([beside(before), ...repeatDay(3, beside(after))])).toEqual({ kept: [2, 3] });
});

test('a new key does not end the loss of another', () => {
  const { held } = run([2, 1, 2, 2, 2].map((keys) => beside(transit(keys))));
  expect(held).toMatchObject({ lastGood: dayKey(0), losses: [{ what: expect.stringContaining('has 2 keys again') }] });
});

/** A backup of these storage keys, with all that the present executor writes into a manifest. */
function withIds(...keys: string[]): Counted {
  const census = new Census();
  for (const key of [...some(400, 'logical/large/'), ...keys].sort()) census.add(Buffer.from(key), 100);
  const { lasting, engines, externalKeys, ids } = census;
  return { contents: describeContents({ lasting, engines, externalKeys, ids }) };
}

const keysIn = (id: string, names: readonly string[]): string[] =>
  names.flatMap((name) => [`logical/${id}/policy/${name}`, `logical/${id}/archive/${name}`]);
const withKeys = (...names: string[]): Counted => withIds(...keysIn('tested', names));
const within = (entries: Engine): Counted => withIds(...Object.keys(entries).map((key) => `logical/tested/${key}`));

describe('a private key is followed by its name', () => {
  const otherCa = { ...pki(0), [`config/key/${uuid(7)}`]: 100 };

  test.each([
    ['another is created', withKeys('cards', 'orders'), withKeys('invoices', 'orders'), '1 of the 2 keys'],
    ['two are created', withKeys('cards', 'orders'), withKeys('a', 'b', 'orders'), '1 of the 2 keys'],
    ['a CA is generated again', within(pki(1)), within(otherCa), 'the only key'],
  ])('its loss raises an alarm although %s', (_what, before, after, what) => {
    expect(run([before, ...repeatDay(3, after)])).toMatchObject({
      kept: [0, 2, 3],
      held: { lastGood: dayKey(0), losses: [{ what: expect.stringContaining(what) }] },
    });
  });

  test.each([
    ['keys are only added', withKeys('b'), withKeys('a', 'b', 'c')],
    ['a migration moves the key of a CA', within(engine('config/ca_bundle', 'crl')), within(pki(1))],
    [
      'its engine moves to a namespace',
      withKeys('a'),
      withIds(...keysIn('tested', ['a']).map((key) => `namespaces/n/${key}`)),
    ],
    ['the upgrade follows its replacement', withoutIds(withKeys('a')), withKeys('b')],
  ])('nothing is lost if %s', (_what, before, after) => {
    expect(run([before, ...repeatDay(3, after)])).toEqual({ kept: [2, 3] });
  });

  test('50,000 keys are only counted, and those of a smaller engine are still followed', () => {
    const day = (count: number, name: string) => withIds(...keysIn('many', some(count, '')), ...keysIn('few', [name]));
    const before = day(50_000, 'a');
    expect(JSON.stringify(before).length).toBeLessThan(1_000);
    expect(before.contents && describeUnlisted(before.contents)).toEqual(['50000 private keys']);
    expect(
      run([before, day(49_999, 'b')])
        .held?.losses.map(({ engine: id }) => id)
        .sort(),
    ).toEqual(['few', 'many']);
  });

  test('the last of 5,000 keys is followed, beside 9,000 auth methods', () => {
    const methods = some(9_000, 'auth/').map((folder) => `${folder}/config`);
    const day = (name: string) => withIds(...keysIn('tested', [...some(4_999, ''), name]), ...methods);
    expect(JSON.stringify(aManifest(day('a')), undefined, 2).length).toBeLessThan(140_000);
    expect(run([day('a'), day('b')]).held?.losses).toMatchObject([{ what: expect.stringContaining('1 of the 5000') }]);
  });
});

describe.each([
  ['the auth method with UUID people', 'auth/people/user/ann'],
  ['the namespace with UUID team', 'namespaces/team/sys/policy/own'],
])('%s', (what, key) => {
  const before = withIds(key);
  const after = withIds('auth/other/config');

  test('keeps its last backup for 30 days once it is gone, without an alarm', () => {
    const keptLosses = { losses: [expect.objectContaining({ what, backup: dayKey(0) })] };
    expect(run([before, ...repeatDay(30, after)])).toEqual({ kept: [0, 29, 30], keptLosses });
    expect(run([before, ...repeatDay(32, after)])).toEqual({ kept: [31, 32] });
  });

  test('keeps the backup before that too, if the last one is damaged', () => {
    const days = [before, before, before, ...repeatDay(9, after)];
    expect(run(days, undefined, { damaged: [dayKey(2)] }).kept).toEqual(expect.arrayContaining([1, 2]));
  });

  test('is not lost in the manifest of an earlier release, which does not hide its loss either', () => {
    expect(run([before, withoutIds(before), before])).toEqual({ kept: [1, 2] });
    expect(run([before, withoutIds(after), after]).keptLosses?.losses).toMatchObject([{ backup: dayKey(0) }]);
  });
});

test.each(['sys/policy/default', 'sys/workflows/deploy'])('a namespace that has only %s is followed too', (key) => {
  expect(run([withIds(`namespaces/team/${key}`), withIds(), withIds()])).toMatchObject({
    kept: [0, 1, 2],
    held: undefined,
    keptLosses: { losses: [{ what: 'the namespace with UUID team' }] },
  });
});

describe('the mappings of external keys', () => {
  const mapped = (prefix: string, ...names: string[]): Counted =>
    withIds(
      ...['configs/hsm', ...names.map((name) => `keys/hsm/${name}`)].map((key) => `${prefix}sys/external-keys/${key}`),
    );

  test.each([
    ['', ['a', 'c'], '1 of the 2 keys of the list of external keys (sys/external-keys in the namespace root)'],
    ['namespaces/team/', [], 'the list of external keys with 2 keys (sys/external-keys in the namespace team)'],
  ])('below "%s" are followed by their names', (prefix, left, what) => {
    expect(run([mapped(prefix, 'a', 'b'), ...repeatDay(3, mapped(prefix, ...left))])).toMatchObject({
      kept: [0, 2, 3],
      held: { lastGood: dayKey(0), losses: [{ what }] },
    });
  });

  test('are not lost with an unused configuration, nor in a manifest that does not list them', () => {
    expect(run([mapped(''), withIds(), mapped('', 'a'), withoutIds(mapped('', 'a'))]).held).toBeUndefined();
  });
});

test('empty namespaces take no place from a small engine with a key', () => {
  const empty = some(MAX_LISTED_ENGINES, '').flatMap((id) =>
    ['oidc_provider/assignment/allow_all', 'oidc_provider/provider/default', 'oidc_tokens/named_keys/default'].map(
      (key) => `namespaces/${id}/logical/${id}/${key}`,
    ),
  );
  const [before = {}, after = {}] = ['a', 'b'].map((name) => withIds(...empty, ...keysIn('tested', [name])));
  expect(before.contents && describeUnlisted(before.contents)).toEqual([]);
  expect(run([before, after]).held?.losses).toMatchObject([{ engine: 'tested' }]);
});

describe('in a manifest that has no room for all counts', () => {
  const transits = (count: number, keys: number): Listable[] =>
    some(count, '').map((id) => ({
      id,
      kind: 'transit',
      lasting: keys,
      keys,
    }));
  const plain = (count: number, lasting: number): Listable[] => some(count, '').map((id) => ({ id, lasting }));
  const crowded = (tested: Engine): Counted => only({ large: kv1(400), tested }, transits(1_490, 40_000_000));

  test('keys that are left out are not lost', () => {
    const days = [10, MAX_LISTED_ENGINES].map((count) => only({ tested: transit(2) }, transits(count, 150)));
    expect(days[1]?.contents?.list).not.toContain('tested');
    expect(run(days).held).toBeUndefined();
  });

  test.each([transit(0), transit(1)])(
    'a key is followed beside any number of larger engines without one: %#',
    (left) => {
      const days = [transit(2), left].map((tested) => only({ tested }, plain(2_000, 150)));
      expect(run(days).held?.losses[0]).toMatchObject({ engine: 'tested' });
    },
  );

  test('a small engine still shows the loss of its only key, and a single login is still no loss', () => {
    expect(run([pki(1), pki(0)].map(crowded)).held?.losses).toMatchObject([{ engine: 'tested', backup: dayKey(0) }]);
    expect(run([identity(1), {}].map(crowded)).held).toBeUndefined();
  });

  test('an identity store that larger engines displace from the list is not lost', () => {
    const days = [10, MAX_LISTED_ENGINES].map((count) => only({ tested: identity(2_000) }, transits(count, 150)));
    expect(run(days).held).toBeUndefined();
  });

  test('an identity store that is gone from a list of smaller engines is lost', () => {
    const days = [identity(2_000), {}].map((tested) => only({ large: kv1(900), tested }, plain(MAX_LISTED_ENGINES, 2)));
    expect(run(days).held?.losses).toContainEqual(expect.objectContaining({ engine: 'tested' }));
  });
});

describe('old versions of secrets that still exist', () => {
  const many = only({ kv: kv2(100, 1_000) });
  const few = only({ kv: kv2(100, 200) });

  test('keep their backup for 30 days without an alarm, although they were most of all data', () => {
    const expected = { kept: [0, 29, 30], held: undefined, keptLosses: { losses: [{ backup: dayKey(0) }] } };
    expect(run([many, ...repeatDay(30, few)])).toMatchObject(expected);
    expect(run([many, ...repeatDay(33, few)])).toEqual({ kept: [32, 33] });
  });

  test('do not stand for the later loss of their engine', () => {
    const { held } = run([kv2(10, 100), kv2(10), {}].map(beside));
    expect(held?.losses).toEqual([
      {
        what: 'the KV 2 engine with 10 secrets (UUID tested)',
        engine: 'tested',
        since: '1970-01-02T00:00:00.000Z',
        backup: dayKey(1),
        older: [{ backup: dayKey(0), more: '90 versions' }],
      },
    ]);
  });

  test('do not excuse an engine that was emptied and filled again', () => {
    const days = [beside(kv2(10, 100)), beside(kv2(0)), ...repeatDay(40, beside(kv2(10)))];
    expect(run(days).held?.lastGood).toBe(dayKey(0));
  });
});

const slowLoss = [100, 60, 36, 20, 10].map((secrets) => routine(only({ kv: kv2(secrets) })));
const smallServer = [15, 0].map((secrets) => routine(only({ identity: identity(1), kv: kv1(secrets) })));

test.each([
  ['half of all data goes slowly', slowLoss],
  ['a small server loses its only engine', smallServer],
])('with keepLostFor, it is an alarm that does not expire if %s', (_what, days) => {
  const { kept, held } = run([...days, ...repeatDay(10, days.at(-1) ?? {})]);
  expect([kept[0], held?.reason]).toEqual([0, 'EntriesLost']);
});

describe('beside the manifests of 0.4.0', () => {
  test.each([
    ['a key', [beside(transit(2)), beside(transit(1))]],
    ['identities', [beside(identity(40)), beside(identity(0, 40))]],
  ])('the upgrade opens no break for the earlier loss of %s', (_what, days) => {
    expect(run([...days.map(byEarlierRelease), ...repeatDay(3, days.at(-1) ?? {})]).held).toBeUndefined();
  });

  test.each([
    ['half of all data', slowLoss],
    ['the only engine', smallServer],
  ])('the loss of %s raises the alarm, while the last backup with it is there', (_what, days) => {
    const { held, kept } = run([...days.map(byEarlierRelease), ...repeatDay(3, days.at(-1) ?? {})]);
    expect([kept[0], held?.reason]).toEqual([0, 'EntriesLost']);
  });

  test('the upgrade ends no break', () => {
    const days = [transit(3), transit(1)].map(beside);
    expect(run([...days.map(byEarlierRelease), ...repeatDay(3, days[1] ?? {})]).held?.lastGood).toBe(dayKey(0));
  });

  test('one between two later manifests neither shows nor hides the loss of a key', () => {
    const days = [beside(pki(1)), byEarlierRelease(beside(pki(1)))];
    expect(run([...days, beside(pki(1))]).held).toBeUndefined();
    expect(run([...days, beside(pki(0))]).held?.lastGood).toBe(dayKey(0));
  });
});
