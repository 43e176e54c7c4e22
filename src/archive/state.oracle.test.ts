import { hash } from 'node:crypto';
import { expect, test } from '@jest/globals';
import { forAll, oracleTimeout, type Random } from '../base/testing/oracle.ts';
import type { StoredIds } from './census.ts';
import { sealKeyId } from './seal.ts';
import { type EngineContents, StateReader, type StateSummary } from './state.ts';
import { field, stateEntry, varint } from './testing/entries.ts';

const ROOT_KEY = 'core/hsm/barrier-unseal-keys';
/** A key, or the root key's entry, with the varints before it. */
const MAX_BUFFERED = 65_536 + 64;

const uuid = (random: Random): string =>
  random
    .bytes(16)
    .toString('hex')
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
const names = (random: Random, prefix: string, min = 0): string[] =>
  random.list(min, 4, (at) => `${prefix}${random.text('ab/ä .', 0, 9)}${at}`);

/** The keys of one engine below its prefix, and what they should count as. */
function engineKeys(random: Random): { keys: string[]; counts: Partial<EngineContents> } {
  const inner = uuid(random);
  const secrets = names(random, `${inner}/metadata/`);
  const versions = names(random, `${inner}/versions/`);
  const certs = [...names(random, 'certs/'), ...names(random, 'revoked/')];
  return random.pick([
    {
      keys: [`${inner}/salt`, ...secrets, ...versions],
      counts: { secrets: secrets.length, versions: versions.length },
    },
    {
      keys: ['config/issuers', 'config/keys', `config/key/${inner}`, ...certs],
      counts: { certificates: certs.length, kind: 'pki', keys: 1, lasting: 3 },
    },
    { keys: ['plain', ...certs], counts: {} },
    { keys: names(random, `${random.bytes(12).toString('hex')}/`, 1), counts: {} },
  ]);
}

/** A `state.bin` with namespaces, engines, cubbyholes and tokens, and its expected summary. */
function generate(random: Random): { state: Buffer; expected: StateSummary } {
  const data = [ROOT_KEY, 'core/keyring'];
  const transient: string[] = [];
  const engines: EngineContents[] = [];
  let sealableNamespaces = 0;
  let policies = 0;
  const ids = { authMethods: [] as string[], namespaces: new Set<string | undefined>() };
  for (const namespace of [undefined, ...random.list(0, 3, () => uuid(random))]) {
    const base = namespace === undefined ? '' : `namespaces/${namespace}/`;
    if (namespace !== undefined) data.push(`${base}sys/policy/default`);
    ids.namespaces.add(namespace);
    const sealable = namespace !== undefined && random.chance();
    if (sealable) data.push(`${base}core/keyring`, `${base}${ROOT_KEY}`);
    sealableNamespaces += Number(sealable);
    const ownPolicies = names(random, `${base}sys/policy/`);
    policies += ownPolicies.length;
    const method = uuid(random);
    const ofMethod = names(random, `${base}auth/${method}/`);
    data.push(...ownPolicies, ...ofMethod);
    ids.authMethods.push(...ofMethod.slice(0, 1).map(() => method));
    const cubbyhole = `${base}logical/${uuid(random)}/Z${random.text('aB3', 23, 23)}/`;
    transient.push(...[cubbyhole, `${base}sys/token/`, `${base}sys/expire/`].flatMap((each) => names(random, each)));
    for (const id of random.list(0, 3, () => uuid(random))) {
      const { keys, counts } = engineKeys(random);
      data.push(...keys.map((key) => `${base}logical/${id}/${key}`));
      if (random.chance()) data.push(`${base}core/mounts/${id}`);
      const none = { certificates: 0, secrets: 0, versions: 0 };
      engines.push({
        id,
        ...(namespace && { namespace }),
        sealable,
        entries: keys.length,
        lasting: keys.length,
        ...none,
        ...counts,
        ...digestsOf(id, keys),
      });
    }
  }
  const rootKeyId = random.text('k1/:-ü', 1, 200);
  const blob = Buffer.concat([field(1, random.bytes(random.int(0, 300))), field(5, field(3, rootKeyId))]);
  const state = [...data, ...transient]
    .sort()
    .map((key) => stateEntry(key, key === ROOT_KEY ? blob : random.bytes(random.pick([0, 20, 200]))));
  const contents = { entries: data.length, mounts: engines.length };
  const lasting = { ...contents, entries: engines.reduce((sum, engine) => sum + engine.lasting, policies) };
  return {
    state: Buffer.concat(state),
    expected: {
      contents,
      lasting,
      engines: byId(engines),
      ids: sorted({ ...ids, namespaces: [...ids.namespaces].filter((id) => id !== undefined) }),
      sealableNamespaces,
      rootKeyId,
      hasAuditDevices: false,
    },
  };
}

function digestsOf(id: string, keys: readonly string[]): Partial<EngineContents> {
  const key = keys.find((each) => each.startsWith('config/key/'));
  return key === undefined ? {} : { keyDigests: hash('sha256', `logical/${id}/${key}`, 'base64url').slice(0, 6) };
}

const sorted = ({ authMethods, namespaces }: StoredIds): StoredIds => ({
  authMethods: authMethods.toSorted(),
  namespaces: namespaces.toSorted(),
});

const byId = (engines: readonly EngineContents[]): EngineContents[] =>
  engines.toSorted((a, b) => (a.id < b.id ? -1 : 1));

function read(chunks: readonly Buffer[]): StateSummary {
  const reader = new StateReader();
  const returned = Buffer.concat(chunks.map((chunk) => Buffer.from(reader.write(chunk))));
  const all = Buffer.concat(chunks);
  expect(all.length - returned.length).toBeLessThanOrEqual(MAX_BUFFERED);
  expect(returned.equals(all.subarray(0, returned.length))).toBe(true);
  const { summary } = reader;
  return summary.engines && summary.ids
    ? { ...summary, engines: byId(summary.engines), ids: sorted(summary.ids) }
    : summary;
}

test(
  'generated state is counted as it was generated, in chunks of any size',
  async () => {
    await forAll(40, (random) => {
      const { state, expected } = generate(random);
      const { databaseBytes, ...counted } = read(random.chunks(state));
      expect(counted).toEqual(expected);
      expect(databaseBytes).toBeGreaterThanOrEqual(state.length);
      expect(databaseBytes).toBeLessThanOrEqual(2 * state.length);
    });
  },
  oracleTimeout(),
);

test(
  'mutated state gives the same result in chunks of any size',
  async () => {
    await forAll(40, (random) => {
      const state = random.mutate(generate(random).state, ['\xff'.repeat(12), '\x0a', '\x00', 'logical/']);
      expect(read(random.chunks(state))).toEqual(read([state]));
    });
  },
  oracleTimeout(),
);

test.each([
  ['an endless length', Buffer.alloc(0)],
  ['an endless key length', Buffer.of(9, 0x0a)],
  ['a huge root key', Buffer.concat([varint(2 ** 40), field(1, ROOT_KEY)])],
])('%s is not buffered', (_what, start) => {
  expect(read([start, ...Array<Buffer>(4).fill(Buffer.alloc(65_536, 0xff))])).toEqual({});
});

test(
  'a key ID is found among any other fields, and a truncated message never gives a part of it',
  async () => {
    await forAll(300, (random) => {
      const others = (): Buffer[] =>
        random.list(0, 3, () =>
          random.pick([
            field(random.pick([1, 2, 4, 300]), random.bytes(random.int(0, 150))),
            Buffer.concat([varint(8), varint(random.int(0, 2 ** 40))]),
            Buffer.concat([varint(7 * 8 + 1), random.bytes(8)]),
            Buffer.concat([varint(7 * 8 + 5), random.bytes(4)]),
          ]),
        );
      const id = random.text('k1/:-ü', 1, 200);
      const blob = Buffer.concat([...others(), field(5, Buffer.concat([...others(), field(3, id)])), ...others()]);
      expect(sealKeyId(blob)).toBe(id);
      expect([id, undefined]).toContain(sealKeyId(blob.subarray(0, random.int(0, blob.length))));
      expect(sealKeyId(random.mutate(blob, ['\x1b'])) ?? '').not.toMatch(/\p{Cc}/u);
    });
  },
  oracleTimeout(),
);
