import { expect, test } from '@jest/globals';
import type { ReadScope } from '../archive/opened-backup.ts';
import { parseFields } from '../archive/protobuf.ts';
import { field } from '../archive/testing/entries.ts';
import { Failure } from '../base/failure.ts';
import { forAll, oracleTimeout, type Random } from '../base/testing/oracle.ts';
import { STORED_ROOT_KEY } from './keys.ts';
import { type ReadBackup, readBackup, type SnapshotToRead } from './read-backup.ts';
import { readPair } from './read-pair.ts';
import { openBlob, sealBlob } from './testing/ciphers.ts';
import { RandomCluster, type WrittenSecret } from './testing/random-cluster.ts';
import {
  enginesIn,
  EVERYTHING,
  historyOf,
  inputOf,
  lent,
  namespacesIn,
  outcomeOf,
  pathOf,
  requireDiscreet,
  secretsIn,
} from './testing/reading.ts';
import { spoil, TOKENS } from './testing/spoil.ts';

/**
 * The entries that say where engines and namespaces are. If they say something else, a server finds other secrets too.
 */
const TABLE = /(?:^|\/)core\/(?:(?:local-)?mounts|namespaces)/;
/** Each has a parser of its own. */
const KINDS = [
  ...[
    /^core\/hsm\//,
    /^core\/keyring/,
    /^core\/cluster\//,
    TABLE,
    /core\/(?:auth|audit)/,
    /sys\/(?:password_)?policy\//,
  ],
  ...[/\/archive\/metadata$/, /\/config$/, /\/salt$/, /\/metadata\//, /\/metadata\//, /\/versions\//, /logical\//],
];

function chunked(random: Random, { storage }: RandomCluster, snapshot: Buffer): SnapshotToRead {
  return inputOf(storage, { chunks: lent(random.chunks(snapshot)) });
}

test(
  'every secret in a scope is read as it was written, in any chunks, and no other is made up',
  async () => {
    await forAll(80, async (random) => {
      const cluster = new RandomCluster(random);
      const { storage, secrets } = cluster;
      const written = [...secrets.values()].map(({ location }) => location);
      const { name, ...engine } = random.chance(0.8) ? random.pick(written) : cluster.anyLocation();
      const target = { ...engine, name: name.split('/').slice(0, random.int(1, 3)).join('/') };
      const kind = random.pick(['secret', 'folder', 'everything'] as const);
      const path = pathOf(target);
      const snapshot = storage.snapshot(storage.state(), random.pick([0, 0, 1, 9]));

      const { backup } = await readBackup(
        chunked(random, cluster, snapshot),
        kind === 'everything' ? EVERYTHING : { kind, path },
      );

      const folder = { ...target, name: `${target.name}/` };
      const listed = kind === 'secret' ? [] : await secretsIn(backup, kind === 'everything' ? undefined : [folder]);
      const below = [...secrets.keys()].filter((each) => kind === 'everything' || each.startsWith(`${path}/`));
      expect(listed.map(pathOf).sort()).toEqual(below.filter(() => kind !== 'secret').sort());
      const level = below
        .filter((each) => each.startsWith(`${path}/`))
        .map((each) => each.slice(path.length + 1).replace(/\/.*/s, '/'));
      expect((await backup.list(folder)).map((each) => each.name).sort()).toEqual([...new Set(level)].sort());
      for (const secret of [target, ...listed]) {
        const history = secrets.get(pathOf(secret))?.history;
        const expected = history && Object.fromEntries(Object.entries(history).slice(kind === 'folder' ? -1 : 0));
        expect(await historyOf(backup, secret, kind === 'folder' ? 'latest' : 'all')).toEqual(expected);
      }
    });
  },
  oracleTimeout(),
);

/** What damage allows for a secret, besides its values and a failure. */
type Leeway = (secret: WrittenSecret) => 'nothing' | 'other values' | 'anything';

/** Asks a backup all that it can be asked. */
async function askAll({ backup }: ReadBackup): Promise<void> {
  await backup.auditDevices();
  for (const namespace of await namespacesIn(backup)) {
    await backup.mounts(namespace, 'auth');
    for (const kind of ['acl', 'password'] as const) await backup.policies(namespace, kind);
  }
  for (const engine of await enginesIn(backup)) if (engine.engine === 2) await backup.config(engine);
  for (const secret of await secretsIn(backup)) await historyOf(backup, secret, 'latest');
}

/** Reads a damaged snapshot in all ways. Each ends with what was written, or with a failure that shows nothing. */
async function expectRightOrFailure(
  random: Random,
  cluster: RandomCluster,
  inputs: { readonly good: SnapshotToRead; readonly bad: SnapshotToRead },
  leeway: Leeway,
): Promise<void> {
  const settled = async <T>(promise: Promise<T>): Promise<T | Failure> => {
    const outcome = await outcomeOf(promise);
    if (outcome instanceof Failure) requireDiscreet(outcome, cluster.storage);
    return outcome;
  };
  const check = async (scope: ReadScope, secrets: readonly WrittenSecret[]): Promise<void> => {
    const read = await settled(readBackup(inputs.bad, scope));
    if (read instanceof Failure) return;
    if (scope === EVERYTHING) await settled(askAll(read));
    for (const secret of secrets) {
      const history = await settled(historyOf(read.backup, secret.location));
      if (history instanceof Failure || leeway(secret) === 'anything') continue;
      const expected = leeway(secret) === 'nothing' ? secret.history : expect.anything();
      expect([pathOf(secret.location), history]).toEqual([pathOf(secret.location), expected]);
    }
  };
  const all = [...cluster.secrets.values()];
  await check(EVERYTHING, all);
  const one = random.pick(all.filter((secret) => leeway(secret) !== 'nothing').concat(random.pick(all)));
  await check({ kind: 'secret', path: pathOf(one.location) }, [one]);
  const pair = random.chance() ? readPair(inputs.good, inputs.bad) : readPair(inputs.bad, inputs.good);
  await settled(pair.then((both) => Promise.all(both.map((read) => settled(askAll(read))))));
}

test(
  'a changed snapshot is refused as damaged, unless only its wrapping has changed',
  async () => {
    await forAll(80, async (random) => {
      const cluster = new RandomCluster(random);
      const { storage } = cluster;
      const snapshot = random.mutate(storage.snapshot(storage.state(), random.pick([0, 1])));
      const { location, history } = random.pick([...cluster.secrets.values()]);

      const read = await outcomeOf(readBackup(chunked(random, cluster, snapshot), EVERYTHING));

      if (read instanceof Failure) expect(read.code).toBe('snapshot-unproven');
      else expect(await historyOf(read.backup, location)).toEqual(history);
    });
  },
  oracleTimeout(),
);

test(
  'a changed state.bin with the right checksums gives the right values or a failure, and hides no secret that it has',
  async () => {
    await forAll(100, async (random) => {
      const cluster = new RandomCluster(random);
      const { storage } = cluster;
      const whole = storage.state();
      const paths = storage.paths();
      // Most bytes are ciphertext, so half of the changes aim at the lengths and the key of one entry.
      const path = random.pick(paths);
      const start = Math.max(0, whole.indexOf(field(1, path)) - 2);
      const [from, to] = random.chance() ? [0, whole.length] : [start, start + random.pick([5, path.length + 8])];
      const state = Buffer.concat([
        whole.subarray(0, from),
        random.mutate(whole.subarray(from, to), TOKENS),
        whole.subarray(to),
      ]);
      const lost = paths.filter((each) => !state.includes(field(1, each)));

      const inputs = { good: inputOf(storage), bad: chunked(random, cluster, storage.snapshot(state)) };
      await expectRightOrFailure(random, cluster, inputs, ({ entries }) =>
        lost.some((each) => each === entries[0] || TABLE.test(each)) ? 'anything' : 'nothing',
      );
    });
  },
  oracleTimeout(),
);

/** The name in the metadata of a secret; undefined if that cannot be parsed. */
function nameIn(metadata: Buffer): string | undefined {
  return parseFields(metadata)
    ?.findLast(({ number }) => number === 1)
    ?.value.toString();
}

test(
  'rightly encrypted garbage gives the right values or a failure, and hides no secret but by renaming it',
  async () => {
    await forAll(200, async (random) => {
      const cluster = new RandomCluster(random);
      const { storage } = cluster;
      const good = inputOf(storage);
      const ofKinds = KINDS.map((kind) => storage.paths().filter((each) => kind.test(each)));
      const path = random.pick(random.pick(ofKinds.filter(({ length }) => length > 0)));
      const plain =
        path === STORED_ROOT_KEY
          ? openBlob(storage.sealKey, storage.entries.get(path) ?? Buffer.of())
          : storage.get(path);
      const spoiled = spoil(random, plain);
      if (path === STORED_ROOT_KEY)
        storage.entries.set(path, sealBlob({ key: storage.sealKey }, storage.bytes(12), spoiled));
      else storage.put(path, spoiled);
      // The reader takes the name in a secret's metadata on trust: only the barrier's key can forge it.
      const isRenamed = path.includes('/metadata/') && ![undefined, nameIn(plain)].includes(nameIn(spoiled));

      await expectRightOrFailure(random, cluster, { good, bad: inputOf(storage) }, ({ entries }) => {
        if (TABLE.test(path)) return 'anything';
        if (!entries.includes(path)) return 'nothing';
        return isRenamed ? 'anything' : 'other values';
      });
    });
  },
  oracleTimeout(),
);
