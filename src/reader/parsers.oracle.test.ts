/** Each parser on its own, which allows a hundred times as many cases as whole snapshots do. */
import { posix } from 'node:path';
import { expect, test } from '@jest/globals';
import { stateEntry } from '../archive/testing/entries.ts';
import { Failure } from '../base/failure.ts';
import { forAll, oracleTimeout } from '../base/testing/oracle.ts';
import { EntrySplitter } from './entry-splitter.ts';
import { EncryptedNames } from './kv/encrypted-names.ts';
import { dataOfVersion, parseConfig, StoredMetadata } from './kv/messages.ts';
import { Namespace } from './testing/namespace.ts';
import { CONFIDENTIAL, outcomeOf, requireDiscreet } from './testing/reading.ts';
import { spoil, TOKENS } from './testing/spoil.ts';
import { Storage } from './testing/storage.ts';

const storage = Storage.create('parsers');
const engine = Namespace.initialize(storage).kv2('secret/');
const settings = { maxVersions: 300, casRequired: true, deleteAfterSeconds: 90 };
engine.configure(settings);
engine.put('db', [{}, { data: { a: CONFIDENTIAL }, deleted: '2026-03-01T00:00:00.5Z' }], {
  ...settings,
  customMetadata: { note: CONFIDENTIAL },
});

/** The entries of a `state.bin`, and whether its splitting failed. Each piece is overwritten once it is taken. */
async function split(pieces: readonly Buffer[]): Promise<{ entries: string[][]; hasFailed: boolean }> {
  const entries: string[][] = [];
  const splitter = new EntrySplitter(Buffer.concat(pieces).length, (key, value) => {
    entries.push([key, value.toString('hex')]);
  });
  const write = (): void => {
    for (const piece of pieces) {
      splitter.write(piece);
      piece.fill(0xaa);
    }
  };
  return { hasFailed: (await outcomeOf(Promise.try(write))) instanceof Failure, entries };
}

test(
  'state.bin is split into the same entries in any pieces, and is refused if it ends within one',
  async () => {
    await forAll(1_500, async (random) => {
      const written = random.list(
        1,
        6,
        (at) =>
          [`${at}/${random.text('ab/', 0, random.pick([5, 140]))}`, random.bytes(random.pick([0, 3, 130]))] as const,
      );
      const whole = Buffer.concat(written.map(([key, value]) => stateEntry(key, value)));
      const state = random.chance(0.2) ? whole : random.mutate(whole, TOKENS);

      const { entries, hasFailed } = await split(random.chunks(state));

      expect({ entries, hasFailed }).toEqual(await split([Buffer.from(state)]));
      if (whole.indexOf(state) === 0 && !hasFailed)
        expect(Buffer.concat(written.slice(0, entries.length).map(([key, value]) => stateEntry(key, value)))).toEqual(
          state,
        );
      if (state === whole) expect(entries).toEqual(written.map(([key, value]) => [key, value.toString('hex')]));
    });
  },
  oracleTimeout(),
);

test(
  'a spoiled message of KV version 2 is parsed or refused',
  async () => {
    const parsers: readonly [Buffer, (stored: Buffer) => unknown][] = [
      [storage.get(`${engine.prefix}config`), parseConfig],
      [storage.get(engine.versionPath('db', 2)), dataOfVersion],
      [storage.get(engine.metadataPath('db')), (stored) => new StoredMetadata(stored).forApi()],
      [storage.get(engine.metadataPath('db')), (stored) => new StoredMetadata(stored).latestDeletionTime],
    ];
    await forAll(4_000, async (random) => {
      const [message, parse] = random.pick(parsers);

      const outcome = await outcomeOf(Promise.try(parse, spoil(random, message)));

      if (outcome instanceof Failure) requireDiscreet(outcome, storage);
      else expect(JSON.stringify(outcome ?? '')).not.toMatch(/_(?:time|after)":"[^"]*(?:NaN|Infinity|e\+)/);
    });
  },
  oracleTimeout(),
);

test(
  'a name is encrypted as a server does it, and no other path decrypts to it',
  async () => {
    const names = EncryptedNames.from(
      storage.get(`${engine.prefix}archive/metadata`),
      `${posix.basename(engine.prefix)}/metadata`,
    );
    await forAll(200, (random) => {
      const name = random.list(1, 3, () => random.text('ab ä🔑|%', 1, random.pick([3, 40]))).join('/');
      const path = engine.metadataPath(name).slice(`${engine.prefix}metadata/`.length);
      const other = random.mutate(Buffer.from(path), ['0', '/', '-']).toString('latin1');

      expect([names?.encrypt(name), names?.decrypt(path)]).toEqual([path, name]);
      // Cut at a slash, it is the path of a folder above.
      if (!`${path}/`.startsWith(`${other}/`)) expect(names?.decrypt(other)).toBeUndefined();
    });
  },
  oracleTimeout(),
);
