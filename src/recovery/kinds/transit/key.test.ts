import { describe, expect, test } from '@jest/globals';
import { type OpenedBackup, UnreadableEntry } from '../../../archive/opened-backup.ts';
import { asFailure } from '../../../base/failure.ts';
import { refused } from '../../../openbao/refusal.ts';
import type { ItemSource, ItemTarget } from '../kind.ts';
import { transitConfig, transitKey } from './key.ts';

/** Longer than any number of JavaScript. */
const PRIVATE = '73798713126721427958860705088809689281336898179721612350650286002377133416461';
/** Stands for an entry that cannot be decrypted. */
const DAMAGED = 'damaged';
const BLANK = { key: null, hmac_key: null, creation_time: 0 };

const version = (number: number, more = {}): object => ({
  key: null,
  hmac_key: Buffer.alloc(32, number).toString('base64'),
  ec_d: 'PRIVATE',
  creation_time: 1_800_000_000 + number,
  ...more,
});
const text = (value: object): string => JSON.stringify(value).replaceAll('"PRIVATE"', PRIVATE);
const archive = (...numbers: number[]): string =>
  text({ keys: numbers.map((number) => (number === 0 ? BLANK : version(number))) });

/** A key of OpenBao with three versions, of which some are usable. */
function policy(usable: readonly number[] = [1, 2, 3], more = {}): string {
  return text({
    name: 'app',
    type: 1,
    latest_version: 3,
    archive_version: 3,
    soft_deleted: false,
    min_decryption_version: usable[0],
    min_available_version: 0,
    archive_min_version: 0,
    keys: Object.fromEntries(usable.map((number) => [number, version(number)])),
    ...more,
  });
}

function source(entries: Readonly<Record<string, string>>): ItemSource {
  const read = (key: string): Promise<Buffer | undefined> => {
    const value = entries[key];
    if (value === DAMAGED) return Promise.reject(new UnreadableEntry('damaged'));
    return Promise.resolve(value === undefined ? undefined : Buffer.from(value));
  };
  const storage = { keys: Object.keys(entries), read };
  return { namespace: '', mount: 'transit/', backup: {} as OpenedBackup, storage };
}

const HEALTH = {
  openbao: { initialized: true, version: '2.4.0' },
  vault: { initialized: true, version: '2.0.1', enterprise: false },
  hidden: undefined,
};

/** Reads the key `app`, writes it, and returns the text that the server gets. */
async function restore(
  entries: Parameters<typeof source>[0],
  server: keyof typeof HEALTH = 'openbao',
  refusal?: { readonly status: number; readonly body: string },
): Promise<string> {
  const bodies: unknown[] = [];
  const request: ItemTarget['live']['node']['request'] = (method, path, options) => {
    if (path === 'sys/health') return Promise.resolve(HEALTH[server]);
    if (refusal) return Promise.reject(refused({ server: 'bao', method, path, ...refusal }));
    bodies.push(options?.body);
    return Promise.resolve(undefined);
  };
  const { signal } = new AbortController();
  const live = { node: { request, address: 'bao' }, token: '', namespace: '', signal };
  const item = { name: 'app', content: await transitKey.read(source(entries), 'app') };
  await transitKey.write({ live, namespace: '', mount: 'transit/' }, item, { state: 'missing' });
  expect(bodies).toEqual([{ backup: expect.any(String) }]);
  return Buffer.from((bodies[0] as { backup: string }).backup, 'base64').toString();
}

/** The number of each version in the restored archive, by its time. */
function archivedIn(restored: string): number[] {
  const { keys } = (JSON.parse(restored) as { archived_keys: { keys: { creation_time?: number }[] } }).archived_keys;
  return keys.map(({ creation_time: time = 0 }) => time % 100);
}

describe('the list of transit keys', () => {
  const fields = async (stored: string) => (await transitKey.list(source({ 'policy/app': stored }))).get('app');

  test('has a damaged key, and neither the wrapping key nor an archive without its key', async () => {
    const entries = {
      'archive/left': archive(0, 1),
      'policy/app': policy(),
      'policy/broken': DAMAGED,
      'policy/import/wrapping-key': policy(),
    } as const;
    const keys = await transitKey.list(source(entries));
    expect([...keys.keys()]).toEqual(['app', 'broken']);
    expect(keys.get('broken')).toEqual({ damaged: true });
  });

  test('has the same fields for a restored key, and no key material', async () => {
    const info = { time: '2026-12-18T09:30:00Z', version: 3 };
    const restored = await fields(policy([1, 2, 3], { name: 'copy', restore_info: info, backup_info: info }));
    expect(restored).toEqual(await fields(policy()));
    expect(restored).toMatchObject({ type: 'ecdsa-p256', latest_version: 3, imported_key: false });
    expect(JSON.stringify(restored)).not.toMatch(/AQEBAQEB|7379871312/);
  });

  test.each([
    ['another key of the same second', { hmac_key: 'b3RoZXI=' }],
    ['a key without its private part', { ec_d: null }],
    ['a new certificate', { certificate_chain: ['Y2VydA=='] }],
  ])('shows %s', async (_what, change) => {
    const one = policy([3]);
    const other = policy([3], { keys: { 3: version(3, change) } });
    expect((await fields(other))?.keys).not.toEqual((await fields(one))?.keys);
  });
});

describe('a transit key that is written', () => {
  test('keeps the digits of its numbers, and fields that this program does not know', async () => {
    const restored = await restore({
      'policy/app': policy([3], { new: 1 }),
      'archive/app': archive(0, 1, 2, 3),
    });
    expect(restored.split(`"ec_d":${PRIVATE},`)).toHaveLength(5);
    expect(restored).toContain('"new":1');
  });

  const trimmed = { min_available_version: 2, archive_min_version: 2 };
  test.each([
    ['is missing, but not needed', policy(), undefined, [0, 1, 2, 3]],
    ['is damaged, but not needed', policy([2, 3], trimmed), DAMAGED, [2, 3]],
    ['was trimmed', policy([3], trimmed), archive(2, 3), [2, 3]],
    ['is ahead in the middle of a rotation', policy([3]), archive(0, 1, 2, 3, 4), [0, 1, 2, 3]],
  ] as const)('has each version in its place if the archive %s', async (_what, stored, archived, expected) => {
    const entries = { 'policy/app': stored, ...(archived && { 'archive/app': archived }) };
    expect(archivedIn(await restore(entries))).toEqual(expected);
  });

  const ofVault = { soft_deleted: undefined };
  test.each([
    ['Vault', { type: 11, ...ofVault }, 'openbao', 10],
    ['Vault', { type: 11, ...ofVault }, 'vault', 11],
    ['Vault', { type: 11, ...ofVault }, 'hidden', 11],
    ['OpenBao', { type: 10 }, 'vault', 11],
  ] as const)('stays an HMAC key from %s (%j) to %s', async (_from, type, server, expected) => {
    const restored = await restore({ 'policy/app': policy([1, 2, 3], type) }, server);
    expect(JSON.parse(restored)).toMatchObject({ policy: { type: expected } });
  });

  test.each([
    [{ type: 11 }, 'vault', 'its type, xchacha20-poly1305, does not exist in Vault'],
    [{ type: 12, ...ofVault }, 'openbao', 'its type has the unknown number 12'],
    [{ type: 15 }, 'openbao', 'its type has the unknown number 15'],
    [{ type: 12 }, 'openbao', 'its type, mldsa-44, does not exist in OpenBao 2.4.0'],
  ] as const)('is refused with %j by %s, which would take it for another type', async (type, server, message) => {
    await expect(restore({ 'policy/app': policy([1, 2, 3], type) }, server)).rejects.toThrow(message);
  });

  const errors = (error: string): string => JSON.stringify({ errors: [error] });
  test.each([
    [500, errors(`math/big: cannot unmarshal "${PRIVATE}" into a *big.Int`), /500 \(the reason is not shown/],
    [403, errors(`permission denied: ${PRIVATE}`), /403 .*\n.*needs: path "transit\/restore\/app"/],
    [400, `<html>Blocked: ${PRIVATE}</html>`, /400 .*\n.*a proxy/],
    [500, errors('key "upgrade" already exists'), /created meanwhile, and it stays/],
    [500, errors('JSON string value exceeds allowed length'), /more versions .*\n.*max_json_string_value_length/],
  ])('is refused with %i in words that quote nothing of: %s', async (status, body, expected) => {
    const failure = asFailure(
      await restore({ 'policy/app': policy() }, 'openbao', { status, body }).catch((error: unknown) => error),
    );
    const shown = `${failure.message}\n${failure.hint ?? ''}`;
    expect(shown).toMatch(expected);
    expect(shown).not.toContain(PRIVATE);
    expect(failure.cause).toBeUndefined();
  });
});

test.each([
  ['is damaged', DAMAGED, archive(0, 1, 2, 3), /stored entry is damaged/],
  ['lacks its latest version', policy([1, 2]), archive(0, 1, 2, 3), /stored entry is damaged/],
  ['needs a damaged archive', policy([3]), DAMAGED, /archive that has its version 1 is missing or damaged/],
  ['is in the middle of a trim', policy([3]), archive(2, 3), /archive that has its version 1/],
  ['is managed', policy([3], { keys: { 3: version(3, { managed_key_id: 'id' }) } }), archive(0, 1, 2, 3), /outside/],
  ['is external', policy([3], { keys: { 3: version(3, { external_key_ref: 'a' }) } }), archive(0, 1, 2, 3), /outside/],
] as const)('a transit key that %s cannot come back', async (_what, stored, archived, reason) => {
  const reading = transitKey.read(source({ 'policy/app': stored, 'archive/app': archived }), 'app');
  await expect(reading).rejects.toThrow(UnreadableEntry);
  await expect(reading).rejects.toThrow(reason);
});

test.each([
  [{}, []],
  [{ 'config/keys': '{"disable_upsert":false}' }, []],
  [{ 'config/keys': '{"disable_upsert":true}' }, ['keys']],
])('the settings %j of a transit engine are an item only if they are not the default', async (entries, names) => {
  expect([...(await transitConfig.list(source(entries))).keys()]).toEqual(names);
});
