import { expect, test } from '@jest/globals';
import { type OpenedBackup, UnreadableEntry, wasDeleted } from '../archive/opened-backup.ts';
import { forAll, oracleTimeout, type Random } from '../base/testing/oracle.ts';
import { UnknownLayout, WrongKey } from './failures.ts';
import { readBackup, type SnapshotToRead } from './read-backup.ts';
import { readPair } from './read-pair.ts';
import { Namespace } from './testing/namespace.ts';
import { RandomCluster } from './testing/random-cluster.ts';
import { at, EVERYTHING, historyOf, inputOf, lent, outcomeOf, pathOf, secretsIn } from './testing/reading.ts';
import { Storage } from './testing/storage.ts';

const LATER = new Date('2026-07-01T00:00:00Z');

const storage = Storage.create('pair');
const root = Namespace.initialize(storage);
const plain = root.kv1('plain/');
const versioned = root.kv2('secret/');
plain.put('same', { a: 'b' });
versioned.put('same', [{ data: { a: 'b' } }]);

async function pathsIn(one: SnapshotToRead, other: SnapshotToRead): Promise<string[][]> {
  const pair = await readPair(one, other);
  return Promise.all(pair.map(async ({ backup }) => (await secretsIn(backup)).map(pathOf).sort()));
}

test('secrets that are stored alike are left out, also after the keys were rotated; policies are not', async () => {
  const later = storage.clone();
  for (const which of ['barrier', 'root', 'seal'] as const) later.rotate(which);
  new Namespace(later).kv1('plain/').put('new', {});
  new Namespace(later).kv2('secret/').put('new', [{ data: {} }]);

  expect(await pathsIn(inputOf(storage), inputOf(later))).toEqual([[], ['plain/new', 'secret/new']]);
  const [{ backup }] = await readPair(inputOf(storage), inputOf(later));
  expect((await backup.policies('', 'acl')).has('default')).toBe(true);
});

test('a secret that expires between the backups is kept in both', async () => {
  const expiring = storage.clone();
  new Namespace(expiring).kv2('secret/').put('brief', [{ data: {}, deleted: '2026-06-15T00:00:00Z' }]);

  expect(await pathsIn(inputOf(expiring), inputOf(expiring, { time: LATER }))).toEqual([
    ['secret/brief'],
    ['secret/brief'],
  ]);
});

test('a version that is lost while its metadata stays is unreadable in that backup', async () => {
  const later = storage.clone();
  later.entries.delete(versioned.versionPath('same', 1));

  const [one, other] = await readPair(inputOf(storage), inputOf(later));

  expect(await historyOf(one.backup, at('secret/', 'same'))).toEqual({ 1: { a: 'b' } });
  await expect(historyOf(other.backup, at('secret/', 'same'))).rejects.toThrow(UnreadableEntry);
});

test.each([
  ['cut off', storage.snapshot().subarray(0, 3_000)],
  ['out of order', storage.snapshot(storage.state(storage.paths().toReversed()))],
])('a snapshot that is %s is named, on either side', async (cause, snapshot) => {
  const bad = inputOf(storage, { key: 'bad.snap', chunks: lent([snapshot]) });

  for (const [one, other] of [
    [bad, inputOf(storage)],
    [inputOf(storage), bad],
  ] as const) {
    await expect(readPair(one, other)).rejects.toMatchObject({
      code: 'snapshot-unproven',
      message: expect.stringMatching(new RegExp(`bad\\.snap.*${cause}`)),
    });
  }
});

test('a wrong key for one of both is refused', async () => {
  const locked = inputOf(storage, { keys: { sealKeys: [storage.bytes(32)] } });

  await expect(readPair(inputOf(storage), locked)).rejects.toThrow(WrongKey);
  await expect(readPair(locked, inputOf(storage))).rejects.toThrow(WrongKey);
});

test('damage in one snapshot wins over an unknown layout of the other', async () => {
  const unknown = inputOf(storage, { chunks: lent([storage.snapshot(Buffer.from('another format'))]) });
  const cut = inputOf(storage, { chunks: lent([storage.snapshot().subarray(0, -1)]) });

  await expect(readPair(unknown, cut)).rejects.toMatchObject({ code: 'snapshot-unproven' });
  await expect(readPair(cut, unknown)).rejects.toMatchObject({ code: 'snapshot-unproven' });
});

test('no more than 128 MiB of one snapshot wait for the other', async () => {
  const large = storage.clone();
  const zeros = Buffer.alloc(2 ** 20);
  for (let number = 0; number < 130; number += 1) large.entries.set(`z/${number}`, zeros);
  const input = inputOf(large, { chunks: lent([large.snapshot(large.state(), 1)]) });

  await expect(readPair(input, input)).rejects.toThrow(UnknownLayout);
});

/** What a comparison sees of each secret. */
async function seenIn(backup: OpenedBackup): Promise<Map<string, string>> {
  const seen = new Map<string, string>();
  for (const secret of await secretsIn(backup)) {
    const metadata = secret.engine === 2 ? await backup.metadata(secret) : undefined;
    const latest = metadata?.versions[metadata.current_version];
    const values =
      latest && wasDeleted(backup, latest) ? 'deleted' : await outcomeOf(historyOf(backup, secret, 'latest'));
    seen.set(pathOf(secret), JSON.stringify([metadata, values instanceof Error ? 'unreadable' : values]));
  }
  return seen;
}

async function differences(pair: readonly { backup: OpenedBackup }[]): Promise<unknown[]> {
  const seen = await Promise.all(pair.map(({ backup }) => seenIn(backup)));
  const paths = new Set(seen.flatMap((each) => [...each.keys()]));
  return [...paths]
    .sort()
    .map((path) => [path, ...seen.map((each) => each.get(path))])
    .filter(([, before, after]) => before !== after);
}

/** Moves or disables an engine, if the tables have an entry for each. */
function remount({ storage: stored }: RandomCluster, random: Random): void {
  const tables = stored.paths().filter((path) => path.includes('mounts/') && stored.get(path).includes('"type":"kv"'));
  if (tables.length === 0) return;
  const path = random.pick(tables);
  if (random.chance()) stored.entries.delete(path);
  else
    stored.put(
      path,
      stored
        .get(path)
        .toString()
        .replace('"path":"', `"path":"moved-${random.int(0, 1e9)}/`),
    );
}

function change(cluster: RandomCluster, random: Random): void {
  const { location, entries } = random.pick([...cluster.secrets.values()]);
  const version = entries.length > 1 ? random.pick(entries.slice(1)) : undefined;
  random.pick([
    () => cluster.write(),
    () => cluster.write(location),
    () => cluster.secrets.size > 1 && cluster.remove(location),
    () => version !== undefined && cluster.storage.entries.delete(version),
    () => cluster.storage.rotate(random.pick(['barrier', 'root', 'seal'])),
    () => remount(cluster, random),
  ])();
}

test(
  'a pair differs as its two backups do when each is read whole',
  async () => {
    await forAll(60, async (random) => {
      const cluster = new RandomCluster(random);
      const inputNow = ({ storage: now }: RandomCluster, more: Partial<SnapshotToRead> = {}): SnapshotToRead =>
        inputOf(now, {
          chunks: lent(random.chunks(now.snapshot(now.state(), random.pick([0, 0, 1])))),
          ...more,
        });
      const before = inputNow(cluster);
      for (let left = random.int(0, 5); left > 0; left -= 1) change(cluster, random);
      const after = inputNow(random.chance(0.1) ? new RandomCluster(random) : cluster, { time: LATER });
      const inputs = random.pick([
        [before, after],
        [after, before],
      ] as const);

      const pair = await readPair(inputs[0], inputs[1]);

      const whole = await Promise.all(inputs.map((input) => readBackup(input, EVERYTHING)));
      expect(await differences(pair)).toEqual(await differences(whole));
      expect(pair.map(({ archive }) => archive)).toEqual(whole.map(({ archive }) => archive));
    });
  },
  oracleTimeout(),
);
