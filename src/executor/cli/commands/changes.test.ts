import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from '@jest/globals';
import { readFollowed, readProgress } from '../../../api/changes.ts';
import { manifestKey } from '../../../archive/keys.ts';
import type { BackupManifest } from '../../../archive/manifest.ts';
import { aManifest } from '../../../archive/testing/manifest.ts';
import { DAY_MS } from '../../../history/testing/days.ts';
import type { Version } from '../../../reader/testing/kv.ts';
import { Namespace } from '../../../reader/testing/namespace.ts';
import { CONFIDENTIAL } from '../../../reader/testing/reading.ts';
import { Storage } from '../../../reader/testing/storage.ts';
import type { ShownChanges } from '../../../recovery/views/changes/describe.ts';
import { backUp } from '../../testing/backed-up.ts';
import { execute } from '../../testing/command-line.ts';
import { temporaryFiles } from '../../testing/files.ts';
import { Folder } from '../../testing/folder.ts';

const files = temporaryFiles();
let folders = new DisposableStack();
afterEach(() => {
  folders.dispose();
  folders = new DisposableStack();
});

/** Backup number N is made at midnight of day N. */
const day = (number: number): Date => new Date(Date.UTC(2026, 0, 0) + number * DAY_MS);
const at = (number: number): string => day(number).toISOString();
const values = (letter: string) => ({ password: CONFIDENTIAL + letter, user: 'app' });
const A = values('a');
const B = values('b');
const C = values('c');
const wrote = (time: number, data?: Version['data'], deleted?: number): Version => ({
  data,
  created: at(time),
  deleted: deleted === undefined ? undefined : at(deleted),
});
const KV = { uuid: '11111111-1111-4111-8111-111111111111' };
const OTHER = { uuid: '22222222-2222-4222-8222-222222222222' };

type Fill = (root: Namespace) => unknown;
const versioned =
  (versions: readonly Version[], firstVersion = 1, engine = KV): Fill =>
  (root) =>
    root.kv2('secret/', engine).put('db', versions, { firstVersion, created: firstVersion > 1 ? at(1.25) : undefined });
const plain =
  (data: Version['data'], engine = KV): Fill =>
  (root) =>
    data === undefined ? root.kv1('secret/', engine) : root.kv1('secret/', engine).put('db', data);
const nothing: Fill = () => undefined;

/** A store with one backup for each day from day 1 on. */
async function history(...days: readonly (Fill | readonly [Fill, Partial<BackupManifest>])[]) {
  const folder = folders.use(new Folder());
  const backups: { key: string; id: string }[] = [];
  for (const each of days) {
    const [fill, changes] = typeof each === 'function' ? [each] : each;
    // The same seed gives the same keys and UUIDs on each day.
    const storage = Storage.create('changes');
    fill(Namespace.initialize(storage));
    backups.push(await backUp(folder, storage, day(backups.length + 1), changes));
  }
  const seal =
    'seal "static" { current_key_id = "k1", ' +
    `current_key = "${Storage.create('changes').sealKey.toString('hex')}" }`;
  const flags = [...folder.flags, `--seal-file=${files.write(seal)}`];
  const run = async (args: readonly string[] = ['secret/db'], env = {}) => {
    const printed = await execute(['changes', ...args, ...flags], { env });
    expect(printed.stdout + printed.stderr).not.toContain(CONFIDENTIAL);
    return printed;
  };
  /** With days for times, `#N` for the ID of backup N, and without the flags of the store. */
  const short = (text: string): string =>
    backups
      .reduce((rest, { id }, index) => rest.replaceAll(id, `#${index + 1}`), text)
      .replaceAll(/2026-01-\d\d [\d:]+ UTC/g, (time) => `${(Date.parse(time) - day(0).getTime()) / DAY_MS}`)
      .replaceAll(/\n {2}backup-executor recover \S+ --backup=(.*?) --provider.*/g, ' <- $1')
      .replaceAll(/ --to=\S+| --overwrite/g, '')
      .replaceAll(' --secret-version=', ' v');
  return {
    folder,
    run,
    short,
    key: (number: number): string => backups[number - 1]?.key ?? '',
    restore: (time: number, number: number): void =>
      folder.restore((Date.now() - day(time).getTime() - 1) / DAY_MS, backups[number - 1]?.key ?? '', 'prod-1'),
    lines: async (...args: string[]): Promise<string[]> => {
      const { code, stdout, stderr } = await run(args.length === 0 ? undefined : args);
      expect({ code, stderr }).toMatchObject({ code: 0 });
      return short(stdout).trimEnd().split('\n').slice(2);
    },
  };
}

test('in KV version 1, a change lies between two backups, and the last backup with the values is named', async () => {
  const other = { password: 'x', port: 1 };
  const { lines } = await history(...[A, A, other, other, undefined, other].map((data) => plain(data)));

  expect(await lines()).toEqual([
    'before 1: existed: +password, +user <- #2',
    'between 2 and 3: changed: ~password, +port, -user <- #4',
    'between 4 and 5: removed',
    'between 5 and 6: appeared: no field differs from the last known values <- #6',
  ]);
});

test('of 150 versions with three values, three are changes', async () => {
  const all = Array.from({ length: 150 }, (_none, index) =>
    wrote(0.5 + Math.floor(index / 50), [A, B, C][Math.floor(index / 50)]),
  );
  const { lines } = await history(versioned(all.slice(0, 50)), versioned(all.slice(0, 100)), versioned(all));

  expect(await lines('secret/db', '--since=2025-01-01')).toEqual(
    [
      'appeared (versions 1 to 50): +password, +user <- #3 v50',
      'changed (versions 51 to 100): ~password <- #3 v100',
      'changed (versions 101 to 150): ~password <- #3 v150',
    ].map((end) => expect.stringContaining(end)),
  );
});

const v1 = wrote(1.25, A);
const v2 = wrote(2.25, B);
const v3 = wrote(2.5, C);
const FIRST = '1.25: appeared (version 1): +password, +user';

test.each<[string, Fill[], string[]]>([
  [
    'several versions between two backups',
    [versioned([v1, v2, v3])],
    [
      `${FIRST} <- #3 v1`,
      '2.25: changed (version 2): ~password <- #3 v2',
      '2.5: changed (version 3): ~password <- #3 v3',
    ],
  ],
  [
    'a deletion, and an undeletion',
    [versioned([wrote(1.25, A, 2.5)]), versioned([v1])],
    [
      `${FIRST} <- #4 v1`,
      '2.5: deleted',
      'between 3 and 4: appeared (version 1): no field differs from the last known values <- #4 v1',
    ],
  ],
  [
    'a deletion and a write between two backups',
    [versioned([wrote(1.25, A, 2.125), v2])],
    [`${FIRST} <- #3 v1`, '2.125: deleted', '2.25: appeared (version 2): ~password <- #3 v2'],
  ],
  [
    'the deletion of an older version, which is no change',
    [versioned([wrote(1.25, A, 2.5), v2])],
    [`${FIRST} <- #3 v1`, '2.25: changed (version 2): ~password <- #3 v2'],
  ],
  [
    'a version that expires after one backup, and before the next',
    [versioned([wrote(1.25, A, 3.5)]), versioned([wrote(1.25, A, 3.5)])],
    [`${FIRST} <- #4 v1`, '3.5: deleted'],
  ],
  [
    'a destruction after a deletion',
    [
      versioned([wrote(1.25, A, 2.5)]),
      versioned([wrote(1.25, undefined, 2.5)]),
      versioned([wrote(1.25, undefined, 2.5)]),
    ],
    [`${FIRST} <- #3 v1`, '2.5: deleted', 'between 3 and 4: its latest version was destroyed'],
  ],
  [
    'a version that was destroyed before any backup',
    [versioned([v1, wrote(2.25), wrote(2.5, A)])],
    [
      `${FIRST} <- #3 v1`,
      '2.25: written (version 2): no backup that was read has the values',
      '2.5: written (version 3): no field differs from the last known values <- #3 v3',
    ],
  ],
  [
    'versions that max_versions has removed before any backup',
    [versioned([v3], 9)],
    [
      `${FIRST} <- #2 v1`,
      'between 2 and 2.5: written (versions 2 to 8): no backup that was read has the values',
      '2.5: written (version 9): ~password <- #3 v9',
    ],
  ],
  [
    'a secret that was removed and created again between two backups',
    [versioned([v2])],
    [`${FIRST} <- #2 v1`, 'between 2 and 2.25: removed', '2.25: appeared (version 1): ~password <- #3 v1'],
  ],
  [
    'an engine that was disabled, and enabled again later',
    [nothing, versioned([wrote(3.5, A)], 1, OTHER)],
    [
      `${FIRST} <- #2 v1`,
      'between 2 and 3: vanished with its mount or namespace',
      '3.5: appeared (version 1): no field differs from the last known values <- #4 v1',
    ],
  ],
])('KV version 2 shows %s', async (_what, later, expected) => {
  const { lines } = await history(nothing, versioned([v1]), ...later);

  expect(await lines()).toEqual(expected);
});

test('an upgrade of the engine is no change, and gives no time to one before it', async () => {
  const same = await history(plain('{"n":1.0}'), versioned([wrote(1.5, '{"n":1}')]));
  const other = await history(plain(A), versioned([wrote(1.5, B)]));

  expect(await same.lines()).toEqual(['before 1: existed: +n <- #2 v1']);
  expect((await other.lines())[1]).toBe('between 1 and 1.5: changed (version 1): ~password <- #2 v1');
});

test('an engine that was replaced between two backups is named, although the values are the same', async () => {
  const { lines } = await history(plain(A), plain(A, OTHER));

  expect(await lines()).toEqual([
    'before 1: existed: +password, +user <- #1',
    expect.stringMatching(/^between 1 and 2: vanished with its mount/),
    expect.stringMatching(/^between 1 and 2: appeared: no field differs .* <- #2$/),
  ]);
});

test('in KV version 1, numbers that JavaScript would round are distinguished, and any name of a field is shown safely', async () => {
  const [one, two] = ['2', '3'].map((digit) => `{"__proto__":"${digit}","n\\u001b":900719925474099${digit}}`);
  const { lines } = await history(plain(one), plain(two));

  expect((await lines())[1]).toBe('between 1 and 2: changed: ~__proto__, ~n%1B <- #2');
});

test('a restore is shown with what it has undone, and a discarded backup is named only where no other has the values', async () => {
  const days = [nothing, versioned([v1]), [versioned([v1, v2]), { kind: 'pre-restore' }] as const];
  const { lines, restore, run, key } = await history(...days, versioned([v1, wrote(3.75, C)]));
  restore(3.5, 2);

  expect(await lines()).toEqual([
    `${FIRST} <- #4 v1`,
    '2.25: changed (version 2): ~password',
    '  Only backups that a restore has discarded have these values: <- #3 v2',
    '3.5: backup #2 was restored',
    'between 3 and 3.75: changed (version 1): ~password <- #4 v1',
    '3.75: changed (version 2): ~password <- #4 v2',
  ]);
  const { changes } = JSON.parse((await run(['secret/db', '-o=json'])).stdout) as { changes: ShownChanges };
  expect(changes.backups.filter(({ isDiscarded }) => isDiscarded).map(({ backup }) => backup)).toEqual([key(3)]);
  expect((await lines('secret/db', `--before=${at(3.6)}`))[0]).toBe(`${FIRST} <- #2 v1`);
});

test('a restore that has left no record shows as a change back', async () => {
  const { lines } = await history(nothing, versioned([v1]), versioned([v1, v2]), versioned([v1]));

  expect((await lines()).at(-1)).toBe('between 3 and 4: changed (version 1): ~password <- #4 v1');
});

test('the backups of a test, of a clone and of another cluster are left out, and --backup follows the other', async () => {
  const cluster = { ...aManifest().cluster, id: '99999999-9999-4999-8999-999999999999' };
  const { run, short, key } = await history(
    [plain(C), { cluster }],
    [plain(A), { origin: 'own' }],
    [plain(B), { kind: 'pre-restore', isTest: true, origin: 'own' }],
    [plain(B), { origin: 'clone' }],
    [plain(A), { origin: 'own' }],
  );

  expect(short((await run(['secret/db', `--backup=${key(5)}`])).stdout)).toMatch(
    /^secret\/db in 2 backups, from 2 to 5\n\nbefore 2: existed: .* <- #5\n\nnote: .*--backup=#4\n$/,
  );
  expect(short((await run(['secret/db', `--backup=${key(1)}`])).stdout)).toMatch(/^secret\/db in the backup of 1\n/);
});

test('--since reads one backup from before, and begins with the values of that time', async () => {
  const { lines, run, short } = await history(...[C, A, A, B, C].map((data) => plain(data)));
  const args = ['secret/db', `--since=${at(3.5)}`, `--before=${at(4.5)}`];

  expect(await lines(...args)).toEqual([
    'before 3: existed: +password, +user <- #3',
    'between 3 and 4: changed: ~password <- #4',
  ]);
  expect(short((await run(args)).stderr)).toBe('looking into #4 (backup 1 of 2)\nlooking into #3 (backup 2 of 2)\n');
  expect(await lines('secret/db', '--since=1h')).toEqual(['before 5: existed: +password, +user <- #5']);
});

test('--since leaves out the earlier versions that a later backup still has', async () => {
  const { lines } = await history(nothing, nothing, versioned([v1, v2, v3]));

  expect(await lines('secret/db', `--since=${at(2.3)}`)).toEqual([
    '2.25: changed (version 2): ~password <- #3 v2',
    '2.5: changed (version 3): ~password <- #3 v3',
  ]);
});

const inTeam =
  (fill: Fill, fields = {}): Fill =>
  (root) =>
    fill(root.child('team', fields));

test.each<[string, number, Fill, ((folder: Folder, key: string) => void)?]>([
  [
    'a damaged snapshot',
    17,
    inTeam(plain(B)),
    (folder, key) => folder.put(key, readFileSync(join(folder.path, key)).fill(1, 900, 950), day(2)),
  ],
  ['no manifest', 40, inTeam(plain(B)), (folder, key) => rmSync(join(folder.path, manifestKey(key)))],
  ['a locked namespace', 15, inTeam(plain(B), { unlock_key: 'key' })],
  [
    'a sealed namespace',
    11,
    inTeam(({ storage, prefix }) => storage.entries.set(`${prefix}core/seal-config`, Buffer.from('{}'))),
  ],
  [
    'a damaged entry',
    15,
    inTeam((team) => team.storage.entries.set(`${team.kv1('secret/', KV).prefix}db`, Buffer.alloc(60))),
  ],
  ['another seal key', 44, ({ storage }) => storage.rotate('seal')],
])(
  'a backup with %s is named, and the secret has not vanished there',
  async (_what, exit, fill, spoil = () => undefined) => {
    const { run, short, folder, key } = await history(inTeam(plain(A)), fill, inTeam(plain(C)));
    spoil(folder, key(2));

    const { code, stdout, stderr } = await run(['secret/db'], { BAO_NAMESPACE: 'team' });

    expect(short(stdout)).toMatch(/ <- #1\nbetween 1 and 3: changed: ~password <- #3\n\nNot read:\n {2}#2: .+\n$/);
    expect(stdout).toContain('recover secret/db --backup=');
    expect(short(stderr)).toContain('team/secret/db: changes may be missing: 1 of 3 backups could not be read: #2');
    expect(code).toBe(exit);
  },
);

test('a version that is damaged in one backup is recovered from another', async () => {
  const damaged: Fill = (root) => {
    versioned([v1])(root);
    root.storage.entries.delete(root.kv2('secret/').versionPath('db', 1));
  };
  const { lines } = await history(nothing, damaged, versioned([v1]), damaged);

  expect(await lines()).toEqual([`${FIRST} <- #3 v1`]);
});

test('keys that do not open the newest backup end the run at once', async () => {
  const { run } = await history(plain(A), ({ storage }) => storage.rotate('seal'));

  expect(await run()).toEqual({ code: 44, stdout: '', stderr: expect.not.stringContaining('2 of 2') });
});

test('a policy is followed like a secret, also in a namespace, under its older path and in capitals', async () => {
  const policy = (text: string): Fill => inTeam((team) => team.policy('app', `# ${CONFIDENTIAL} ${text}`));
  const { lines } = await history(inTeam(nothing), policy('a'), policy('a'), policy('b'), nothing);

  for (const path of ['team/sys/policies/acl/app', 'team/sys/policy/app', 'team/sys/policies/acl/App']) {
    expect(await lines(path)).toEqual([
      'between 1 and 2: appeared: +policy <- #3',
      'between 3 and 4: changed: ~policy <- #4',
      expect.stringMatching(/^between 4 and 5: vanished/),
    ]);
  }
});

test.each([
  [['secret/none'], 25, /secret\/none: is not in any of the 2 backups/, 2],
  [['none/db'], 25, /none\/db: is not in any of the 2 backups/, 2],
  [['sys/policies/acl/none'], 25, /is not in any of the 2 backups/, 2],
  [['secret/app'], 2, /secret\/app\/: is a folder.*\n.*browse/, 2],
  [['secret/app/'], 2, /secret\/app\/: is a folder.*\n.*browse/, 0],
  [['secret'], 2, /secret\/: is a folder/, 1],
  [['sys/policies/acl'], 2, /is a folder/, 1],
  [['codes/keys/a'], 2, /cannot be followed .*codes\/ is of type totp/, 1],
  [['auth/people/users/a'], 2, /cannot be followed .*auth\/people\/ is of type userpass/, 1],
  [['sys/audit/file'], 2, /cannot be followed.*\n.*below sys\/policies\/acl\//, 1],
  [[], 2, /the path of the secret is missing/, 0],
  [['secret/db', '--since=yesterday'], 2, /--since: "yesterday" is not a time/, 0],
  [['secret/db', '--since=3x'], 2, /--since: "3x" is not a duration/, 0],
  [['secret/db', '--since=2999-01-01'], 2, /--since: .* is in the future/, 0],
  [['secret/db', '--since=2026-01-02', '--before=2026-01-01'], 2, /is not earlier than --before/, 0],
  [['secret/db', '--backup=./a.snap'], 2, /is a file.*\n.*compare/, 0],
])('%j fails with %i', async (args, code, message, read) => {
  const fill: Fill = (root) => {
    root.kv2('secret/', KV).put('app/db', [v1]);
    root.mount('mounts', 'codes/', 'totp');
    root.mount('auth', 'people/', 'userpass');
  };
  const printed = await (await history(fill, fill)).run(args);

  expect(printed).toEqual({ code, stdout: '', stderr: expect.stringMatching(message) });
  expect(printed.stderr.match(/looking into/g) ?? []).toHaveLength(read);
});

test('a secret that had the name of a folder is followed', async () => {
  const { lines } = await history(plain(A), (root) => root.kv1('secret/', KV).put('db/x', A));

  expect((await lines()).at(-1)).toBe('between 1 and 2: removed');
});

test('each printed command recovers the values of its change', async () => {
  const { run } = await history(nothing, versioned([v1]), versioned([wrote(1.25), v2, v3]));
  const { changes } = JSON.parse((await run(['secret/db', '--output=json'])).stdout) as {
    changes: ShownChanges;
  };

  const recovered: unknown[] = [];
  for (const [index, { command = '' }] of changes.changes.entries()) {
    const file = join(files.folder, `values-${index}`);
    expect(command).not.toContain('--output');
    await execute(command.replace('--to=secret/db', `--file=${file}`).split(' ').slice(1));
    recovered.push(JSON.parse(readFileSync(file, 'utf8')));
  }
  expect(recovered).toEqual([A, B, C]);
});

test('the printed command recovers the text of a policy', async () => {
  const { run } = await history((root) => root.policy('app', '# first'), nothing);
  const { stdout } = await run(['sys/policies/acl/app']);
  const file = join(files.folder, 'policy');

  await execute(/recover .*/.exec(stdout)?.[0].replace('--overwrite', `--file=${file}`).split(' ') ?? []);

  expect(JSON.parse(readFileSync(file, 'utf8'))).toMatchObject({ policy: '# first' });
});

test('for the plugin, standard error has only the progress, and the result says what a token must read', async () => {
  const { run, key } = await history(inTeam(plain(A), { unlock_key: 'key' }), inTeam(plain(A)));

  const { code, stdout, stderr } = await run(['team/secret/db', '--for-plugin', '--output=json'], {
    BAO_NAMESPACE: 'other',
  });

  expect(stderr.trimEnd().split('\n').map(readProgress)).toEqual([
    { backup: key(2), number: 1, total: 2 },
    { backup: key(1), number: 2, total: 2 },
  ]);
  expect(readFollowed((JSON.parse(stdout) as { followed: unknown }).followed)).toMatchObject({
    result: { unread: [{ backup: key(1) }] },
    locations: [{ namespace: 'team/', mount: 'secret/', name: 'db' }],
  });
  expect(code).toBe(0);
});

test('the plugin learns that it has to ask for unseal keys if only older backups need them', async () => {
  const { run, folder } = await history(plain(B));
  const storage = Storage.create('before the migration', 'shamir');
  plain(A)(Namespace.initialize(storage));
  storage.entries.set('core/seal-config', Buffer.from('{"type":"shamir","secret_shares":1,"secret_threshold":1}'));
  await backUp(folder, storage, day(0.5), { seal: { type: 'shamir' } });
  const keys = `--unseal-keys-file=${files.write(storage.sealKey.toString('hex'))}`;

  const { stdout } = await run(['secret/db', '--for-plugin', '--output=json']);

  expect(JSON.parse(stdout)).toMatchObject({
    unsealKeysNeeded: 1,
    followed: { result: { unread: [{ code: 'config' }] } },
  });
  expect(await run(['secret/db', keys])).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('changed: ~password'),
  });
});

test('a named backup is read, even if it is of a test', async () => {
  const { lines, key } = await history(plain(A), [plain(B), { kind: 'pre-restore', isTest: true }]);

  expect((await lines('secret/db', `--backup=${key(2)}`)).at(-1)).toBe('between 1 and 2: changed: ~password <- #2');
});
