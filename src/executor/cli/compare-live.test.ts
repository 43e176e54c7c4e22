import { PassThrough } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect, test } from '@jest/globals';
import { LIVE_INPUT } from '../../api/preview.ts';
import { readReport } from '../../api/report.ts';
import { Failure } from '../../base/failure.ts';
import { abortedRead } from '../../openbao/limits.ts';
import { Namespace } from '../../reader/testing/namespace.ts';
import { CONFIDENTIAL, lent } from '../../reader/testing/reading.ts';
import { Storage } from '../../reader/testing/storage.ts';
import { readSnapshotFacts } from '../inspect/snapshot-facts.ts';
import { fileReader } from '../repository/snapshot-reader.ts';
import { execute } from '../testing/command-line.ts';
import { temporaryFiles } from '../testing/files.ts';
import { compareWithLive } from './compare-live.ts';
import { readPluginInput } from './plugin-input.ts';

const { write } = temporaryFiles();

/** Rotates these keys, and stores the copy of the root key as a server does after each change of its keyring. */
function rotate(storage: Storage, ...keys: readonly ('barrier' | 'root' | 'seal')[]): void {
  for (const key of keys) storage.rotate(key);
  storage.put('core/root-key', JSON.stringify({ Term: 1, Value: storage.rootKey.toString('base64') }));
}

const data = (text: string) => ({ data: { password: `${CONFIDENTIAL}-${text}` } });

/** A cluster with some secrets. */
function cluster(seed: string, type: 'static' | 'shamir' = 'static'): Storage {
  const storage = Storage.create(seed, type);
  const secrets = Namespace.initialize(storage).kv2('secret/');
  const config = { type, secret_shares: 1, secret_threshold: 1 };
  storage.entries.set('core/seal-config', Buffer.from(JSON.stringify(config)));
  storage.put('core/shamir-kek', storage.sealKey);
  rotate(storage);
  for (const name of ['db', 'kept']) secrets.put(name, [data('first')]);
  return storage;
}

/** The same cluster later, with `secret/db` changed. */
function later(storage: Storage, change: (live: Storage) => void = () => undefined): Storage {
  const live = storage.clone();
  change(live);
  new Namespace(live).kv2('secret/').put('db', [data('first'), data('second')]);
  return live;
}

const hex = ({ sealKey }: Storage): string => sealKey.toString('hex');
const sealOf = (storage: Storage, more = ''): string =>
  `--seal-file=${write(`seal "static" { current_key_id = "k1", current_key = "${hex(storage)}" ${more} }`)}`;
const keysOf = (...all: Storage[]): string => `--unseal-keys-file=${write(all.map(hex).join('\n'))}`;

/** Runs the comparison on a live snapshot that arrives in small chunks of reused memory. */
async function compare(backup: Storage, live: Storage | readonly (Buffer | Failure)[], ...flags: string[]) {
  const path = write(backup.snapshot());
  const reader = fileReader();
  const snapshots = { begun: 0, ended: 0 };
  async function* chunks(): AsyncGenerator<Buffer> {
    snapshots.begun += 1;
    try {
      for (const part of live instanceof Storage ? [live.snapshot()] : live) {
        if (part instanceof Failure) throw part;
        const pieces = Array.from({ length: Math.ceil(part.length / 500) }, (_, at) =>
          part.subarray(at * 500, (at + 1) * 500),
        );
        yield* await lent(pieces)();
      }
    } finally {
      snapshots.ended += 1;
    }
  }
  const source = { snapshot: chunks, [Symbol.dispose]: () => undefined };
  const printed = await execute(['compare', ...flags], {
    run: async (input) => {
      const facts = await readSnapshotFacts(path, await reader.read(path, input.signal));
      return compareWithLive(input, { facts, reader }, source);
    },
  });
  expect(printed.stdout + printed.stderr).not.toContain(CONFIDENTIAL);
  expect(snapshots.ended).toBe(snapshots.begun);
  return { ...printed, stdout: printed.stdout.replace(path, 'BACKUP'), snapshots: snapshots.begun };
}

const own = cluster('own');
const shamir = cluster('shamir', 'shamir');
const SHOWN = { code: 0, stdout: expect.stringMatching(/^ {2}changes +secret\/db$/m), snapshots: 1 };
const fails = (code: number, stderr: RegExp) => ({ code, stdout: '', stderr: expect.stringMatching(stderr) });

test('names what a restore would do, with the counts first', async () => {
  const backup = own.clone();
  new Namespace(backup).kv1('plain/').put('gone', data('').data);
  const live = later(own, (storage) => {
    const root = new Namespace(storage);
    root.kv2('secret/').put('new\u001b[2J', [data('')]);
    root.policy('default', '');
    root.mount('auth', 'userpass/', 'userpass');
  });
  const { stdout } = await compare(backup, live, sealOf(own));
  expect(stdout.split('\n')).toEqual([
    'A restore of BACKUP would change this in the live data:',
    '',
    '                 disappear  change  come back',
    'secrets engines          0       0          1',
    'auth methods             1       0          0',
    'policies                 0       1          0',
    'secrets                  1       1          1',
    '',
    'secrets engines',
    '  comes back  plain/',
    'auth methods',
    '  disappears  userpass/',
    'policies',
    '  changes     default',
    'secrets',
    '  disappears  secret/new%1B[2J',
    '  changes     secret/db',
    '  comes back  plain/gone',
    '',
    'No key changes.',
    '',
    expect.stringMatching(/^Not compared: users and settings/),
    '',
    "How what is missing comes back, with an administrator's token:",
    '',
    expect.stringMatching(/^Restore what is gone/),
    expect.stringMatching(/^ {2}backup-executor restore \S+ --only=plain\/ /),
    expect.stringMatching(/^Or restore the whole backup/),
    expect.stringMatching(/^ {2}backup-executor restore \S+ --seal-file/),
    '',
  ]);
});

test('many secrets leave room for the other names, and JSON has all', async () => {
  const live = later(own, (storage) => {
    const secrets = new Namespace(storage).kv2('secret/');
    for (let at = 0; at < 100; at += 1) secrets.put(`added-${at}`, [data('')]);
  });
  const shown = await compare(own, live, sealOf(own));
  expect(shown).toMatchObject(SHOWN);
  expect(shown.stdout.match(/^ {2}(disappears|changes) /gm)).toHaveLength(20);
  expect(shown.stdout).toMatch(/ and 81 more\n[^]*--output=json/);
  const { stdout } = await compare(own, live, sealOf(own), '--output=json');
  expect(readReport(stdout)?.preview?.parts.secrets?.disappears).toHaveLength(100);
});

test('a version that was destroyed since comes back, although its secret does not change', async () => {
  const backup = own.clone();
  new Namespace(backup).kv2('secret/').put('db', [data('leaked'), data('second')]);
  const live = backup.clone();
  new Namespace(live).kv2('secret/').put('db', [{}, data('second')]);
  const { stdout } = await compare(backup, live, sealOf(own));
  expect(stdout.match(/^.*\n {2}\w.*$/gm)).toEqual([
    'versions of secrets\n  comes back  secret/db: 1',
    expect.stringContaining('recover secret/db --secret-version=1 --file'),
    expect.stringContaining('Or restore the whole backup'),
  ]);
});

test('an engine with a half-deleted secret is named, in place of a second snapshot', async () => {
  const live = later(own);
  live.entries.delete(new Namespace(live).kv2('secret/').versionPath('kept', 1));
  const shown = await compare(own, live, sealOf(own));
  expect(shown).toMatchObject(SHOWN);
  expect(shown.stdout).toContain('Not compared: secrets of secret/ that are half written or half deleted');
});

test.each([
  [['seal', 'root'], 'The unseal keys of the backup (1 of 1) come back'],
  [['seal', 'barrier'], 'encryption key of the backup come'],
] as const)('the unseal keys of the backup open live data with another %j key', async (rotated, effect) => {
  const live = later(shamir, (storage) => {
    rotate(storage, ...rotated);
    storage.put('core/shamir-kek', storage.sealKey);
  });
  const shown = await compare(shamir, live, keysOf(shamir));
  expect(shown).toMatchObject(SHOWN);
  expect(shown.stdout.replace(/\s+/g, ' ')).toContain(effect);
});

test('once all keys were rotated, the current ones are needed too, and the error names them', async () => {
  const [rekeyed, resealed] = [shamir, own].map((each) =>
    later(each, (storage) => rotate(storage, 'seal', 'root', 'barrier')),
  ) as [Storage, Storage];
  expect(await compare(shamir, rekeyed, keysOf(shamir))).toMatchObject(
    fails(2, /live data cannot be opened[^]*1 of the current unseal keys/),
  );
  expect(await compare(shamir, rekeyed, keysOf(shamir, rekeyed))).toMatchObject(SHOWN);
  expect(await compare(own, resealed, sealOf(own))).toMatchObject(
    fails(2, /live data cannot be opened[^]*static seal .* "k1-next"/),
  );
  const both = sealOf(own, `, previous_key_id = "k1-next", previous_key = "${hex(resealed)}"`);
  expect(await compare(own, resealed, both)).toMatchObject(SHOWN);
});

test('another cluster is compared if the seal or the unseal keys open it, and is said to be another', async () => {
  const other = later(cluster('other'));
  for (const live of [other, shamir])
    expect(await compare(own, live, sealOf(own))).toMatchObject(fails(2, /live data cannot be opened/));
  const shown = await compare(own, other, sealOf(own, `, previous_key_id = "k2", previous_key = "${hex(other)}"`));
  expect(shown).toMatchObject(SHOWN);
  expect(shown.stdout).toMatch(/^The backup is of ANOTHER cluster/);
  expect(await compare(own, later(shamir), sealOf(own), keysOf(shamir))).toMatchObject(SHOWN);
});

test('no snapshot is taken unless the keys open the backup', async () => {
  expect(await compare(shamir, shamir)).toMatchObject({ code: 2, snapshots: 0 });
  expect(await compare(own, own, sealOf(shamir))).toMatchObject({ code: 44, snapshots: 0 });
});

test('live data in an unknown layout never goes to a sandbox', async () => {
  const live = later(own);
  live.put(`${new Namespace(live).kv2('secret/').prefix}future/entry`, '{}');
  expect(await compare(own, live, sealOf(own))).toMatchObject(
    fails(44, /unknown entries, and a sandbox would write the live data to disk\n.*make a backup now/),
  );
});

test('a snapshot that is refused, aborted or cut short shows no preview', async () => {
  const most = later(own).snapshot().subarray(0, -1_000);
  for (const [parts, code, message] of [
    [[new Failure('server-forbidden', 'denied')], 14, /live data cannot be read: denied\n.*\["read"\]/],
    [[most, abortedRead('yielded', 'slow', 'Raise --stall.')], 16, /live: slow.*\nTry again.*compare the two backups/],
    [[most], 17, /live: /],
  ] as const)
    expect(await compare(own, parts, sealOf(own))).toMatchObject(fails(code, message));
});

test.each([
  [['live', 'live'], /live is named twice/],
  [['./a.snap', 'live', '--sandbox'], /--sandbox: would write the live data to disk/],
  [['live', './a.snap'], /--address/],
  [['./live', './a.snap'], /\.\/live: no such file/],
])('compare %j is refused', async (args, message) => {
  expect((await execute(['compare', ...args])).stderr).toMatch(message);
});

test.each([
  ['aa bb\n', { keys: ['aa', 'bb'], threshold: 2 }],
  ['\n', undefined],
])('the input of the plugin has the keys %j, and the snapshot after the cue', async (line, keys) => {
  const stdin = new PassThrough();
  const stdout = new PassThrough();
  stdin.write(line);
  using input = await readPluginInput({ stdin, stdout });
  expect([await input.unsealKeys?.(2), stdout.read()]).toEqual([keys, null]);
  const chunks = input.snapshot();
  expect(String(stdout.read())).toBe(LIVE_INPUT.cue);
  stdin.end('snap\nshot');
  expect(String(await buffer(chunks))).toBe('snap\nshot');
});
