import { gzipSync } from 'node:zlib';
import { describe, expect, test } from '@jest/globals';
import type { ReadScope } from '../archive/opened-backup.ts';
import { field, stateEntry, varint } from '../archive/testing/entries.ts';
import { pack, snapshotFiles } from '../archive/testing/generate.ts';
import { Failure } from '../base/failure.ts';
import { WrongKey } from './failures.ts';
import { readBackup, type SnapshotToRead } from './read-backup.ts';
import { sealBlob } from './testing/ciphers.ts';
import { compressed, Namespace } from './testing/namespace.ts';
import {
  at,
  CONFIDENTIAL,
  EVERYTHING,
  historyOf,
  inputOf,
  lent,
  opened,
  outcomeOf,
  requireDiscreet,
  secretsIn,
} from './testing/reading.ts';
import { Storage } from './testing/storage.ts';

const MEBIBYTE = 2 ** 20;
/** Processor time, which a busy machine does not stretch. Unpacking and parsing 4 GiB takes over a minute. */
const QUICK_SECONDS = 5;

const storage = Storage.create('bad');
const engine = Namespace.initialize(storage).kv2('secret/');
engine.put('db', [{ data: { password: CONFIDENTIAL } }]);
const whole = storage.snapshot();
const wrongKeys = { sealKeys: [storage.bytes(32)], rootKeys: [storage.bytes(32)] };

/** Why the secrets of a snapshot are not listed. That must be known quickly, and show no value or key. */
async function failureOf(snapshot: Buffer, changes: Partial<SnapshotToRead> = {}): Promise<Failure> {
  const input = inputOf(storage, { chunks: lent([snapshot]), ...changes });
  const before = process.cpuUsage();
  const outcome = await outcomeOf(readBackup(input, EVERYTHING).then(({ backup }) => secretsIn(backup)));
  expect(process.cpuUsage(before).user / 1e6).toBeLessThan(QUICK_SECONDS);
  if (!(outcome instanceof Failure)) throw new Error('The snapshot was read');
  requireDiscreet(outcome, storage);
  return outcome;
}

function unproven(cause = ''): Record<string, unknown> {
  return { code: 'snapshot-unproven', message: expect.stringContaining(cause) };
}

describe('a wrong key', () => {
  test.each([
    ['another key', wrongKeys],
    ['a key of another length', { sealKeys: [storage.sealKey.subarray(1)], rootKeys: [Buffer.of()] }],
    ['the root key as the seal key', { sealKeys: [storage.rootKey] }],
    ['no key', {}],
  ])('%s is refused, with the ID of the right one', async (_name, keys) => {
    const failure = await failureOf(whole, { keys });

    expect(failure).toBeInstanceOf(WrongKey);
    expect(failure).toMatchObject({ code: 'rehearsal-failed', archive: { rootKeyId: 'k1' } });
  });

  test('is not blamed for a snapshot that is cut off', async () => {
    expect(await failureOf(whole.subarray(0, -1), { keys: wrongKeys })).toMatchObject(unproven('cut off'));
  });
});

describe('a cut or changed snapshot', () => {
  test.each([0, 5, 2_000, whole.length - 1_500, whole.length - 1])('%i bytes of it show nothing', async (bytes) => {
    expect(await failureOf(whole.subarray(0, bytes))).toMatchObject(unproven());
  });

  test('a changed bit in an entry that is not needed shows nothing', async () => {
    const changed = Buffer.from(whole);
    const place = changed.indexOf('sys/policy/default') + 40;
    changed.writeUInt8(changed.readUInt8(place) ^ 1, place);

    expect(await failureOf(changed)).toMatchObject(unproven());
  });

  test('a removed secret does not pass for missing, although the checksums were made anew', async () => {
    const [, , sums] = snapshotFiles({ stateBytes: 0, content: storage.state() });
    const sealed = sealBlob({ key: storage.sealKey, id: 'k1' }, storage.bytes(12), sums?.content ?? Buffer.of());
    const content = storage.state(storage.paths().filter((path) => path !== engine.metadataPath('db')));
    const files = [
      ...snapshotFiles({ stateBytes: 0, content }).slice(0, 3),
      { name: 'SHA256SUMS.sealed', content: sealed },
    ];

    expect(await failureOf(Buffer.concat([...pack(files, 0)]))).toMatchObject(unproven('seal has signed'));
  });

  test('is not called an unknown layout', async () => {
    const unknown = storage.snapshot(Buffer.from('another format'));

    expect(await failureOf(unknown.subarray(0, -1))).toMatchObject(unproven('cut off'));
  });

  test('the failure of the store that cuts it is passed on', async () => {
    const failure = new Failure('store-unreachable', 'the connection broke');
    async function* chunks(): AsyncGenerator<Buffer> {
      yield whole.subarray(0, 3_000);
      await Promise.reject(failure);
    }

    expect(await failureOf(whole, { chunks: () => Promise.resolve(chunks()) })).toBe(failure);
  });
});

describe('entries out of order', () => {
  const paths = storage.paths();
  const metadata = engine.metadataPath('db');

  test.each([
    ['reversed', paths.toReversed()],
    ['the secret last', [...paths.filter((path) => path !== metadata), metadata]],
    ['the secret twice', paths.flatMap((path) => (path === metadata ? [path, path] : [path]))],
  ])('%s', async (_name, order) => {
    expect(await failureOf(storage.snapshot(storage.state(order)))).toMatchObject(unproven('out of order'));
  });
});

describe('a length that lies', () => {
  const key = field(1, 'z');
  const value = field(2, CONFIDENTIAL);
  const length = key.length + value.length;
  const framed = (...parts: Buffer[]): Buffer[] => [varint(Buffer.concat(parts).length), ...parts];

  test.each([
    ['an entry of a terabyte', [varint(2 ** 40), key, value], 'past the end'],
    ['an entry one byte longer than the file', [varint(length + 1), key, value], 'past the end'],
    ['a length that is cut off', [Buffer.of(0x80)], 'past the end'],
    ['a length that never ends', [Buffer.alloc(40, 0xff), key, value], 'do not fit'],
    ['an entry of no bytes', [varint(0)], 'do not fit'],
    ['an entry shorter than its key', [varint(2), key, value], 'do not fit'],
    ['an entry shorter than its value', [varint(length - 1), key, value], 'do not fit'],
    ['a key of a gigabyte', framed(Buffer.of(0x0a), varint(2 ** 30), value), 'do not fit'],
    ['a value of a gigabyte', framed(key, Buffer.of(0x12), varint(2 ** 30), value), 'do not fit'],
  ])('%s', async (_name, parts, cause) => {
    expect(await failureOf(storage.snapshot(Buffer.concat([storage.state(), ...parts])))).toMatchObject(
      unproven(cause),
    );
  });

  test('an entry that really has more than 64 MiB is not kept', async () => {
    const state = Buffer.concat([storage.state(), stateEntry('z', Buffer.alloc(64 * MEBIBYTE))]);

    expect(await failureOf(storage.snapshot(state, 1))).toMatchObject(unproven('more than 64 MiB'));
  });
});

test.each<ReadScope>([EVERYTHING, { kind: 'secret', path: 'secret/db' }])(
  'metadata with the name of another secret does not hide its own, in the scope $kind',
  async (scope) => {
    const changed = storage.clone();
    const writer = new Namespace(changed).kv2('secret/');
    writer.put('other', [{ data: {} }]);
    changed.put(writer.metadataPath('db'), changed.get(writer.metadataPath('other')));

    expect(await outcomeOf(historyOf(await opened(changed, scope), at('secret/', 'db')))).toBeDefined();
  },
);

describe('a compressed table', () => {
  const withTable = (table: Buffer): Buffer => {
    const changed = storage.clone();
    changed.put('core/local-mounts', table);
    return changed.snapshot();
  };

  test('that unpacks to 4 GiB is given up after 32 MiB', async () => {
    const member = gzipSync(Buffer.alloc(16 * MEBIBYTE, ' '));
    const table = Buffer.concat([compressed(CONFIDENTIAL), ...Array.from({ length: 256 }, () => member)]);

    expect(await failureOf(withTable(table))).toMatchObject(unproven('more than 32 MiB'));
  });

  test('that is split into entries is given up as soon, although each of them is within the limit', async () => {
    const changed = storage.clone();
    const part = compressed('{"entries":null}'.padEnd(16 * MEBIBYTE));
    for (let number = 0; number < 256; number += 1) changed.put(`core/mounts/${number}`, part);

    expect(await failureOf(changed.snapshot())).toMatchObject(unproven('more than 32 MiB'));
  });

  test('in many namespaces is given up as soon', async () => {
    const changed = storage.clone();
    const part = compressed('{"entries":null}'.padEnd(16 * MEBIBYTE));
    for (let number = 0; number < 256; number += 1)
      changed.put(`${new Namespace(changed).child(`n${number}`).prefix}core/mounts`, part);

    expect(await failureOf(changed.snapshot())).toMatchObject(unproven('more than 32 MiB'));
  });

  test('that is cut off is damaged', async () => {
    const table = compressed(`{"entries":["${CONFIDENTIAL}"]}`).subarray(0, -9);

    expect(await failureOf(withTable(table))).toMatchObject(unproven('cannot be unpacked'));
  });
});
