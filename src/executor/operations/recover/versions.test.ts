import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import type { Found } from '../../../api/recovered-folder.ts';
import { type OpenedBackup, UnreadableEntry } from '../../../archive/opened-backup.ts';
import { asFailure, Failure, sentence } from '../../../base/failure.ts';
import { contentsWith } from '../../../history/testing/days.ts';
import type { CommandInput } from '../../cli/command.ts';
import { runRecover } from '../../cli/commands/recover.ts';
import { ago, backup } from '../../testing/backups.ts';
import { searchSecret } from './recover.ts';
import type { SearchInput } from './search.ts';

const HOUR = 3_600_000;
const folder = mkdtempSync(join(tmpdir(), 'versions-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** The secret `kv/db` in one backup. */
interface State {
  /**
   * Each as `number=value`, followed by `!` if it is destroyed, or `?` if it is unreadable. The value is also its time,
   * in years.
   */
  readonly versions?: string;
  /** Position of the backup whose restore has discarded this one, or the name of a file. */
  readonly discardedBy?: number | string;
  readonly damage?: 'snapshot' | 'metadata';
  readonly mount?: string;
  /** Hours ago. */
  readonly created?: number;
  /** The number of secrets in its engine. */
  readonly count?: number;
}

function opened({ versions = '', damage, mount = 'kv/', created = 1e6 }: State): OpenedBackup {
  const all = [...versions.matchAll(/(\d+)=(\d+)([!?]?)/g)];
  const stateOf = ([, number = '', value = '', mark]: RegExpExecArray) =>
    [
      number,
      { created_time: `${2000 + Number(value)}-01-01T00:00:00Z`, deletion_time: '', destroyed: mark === '!' },
    ] as const;
  const unreadable = () => Promise.reject(new UnreadableEntry('kv/db: is damaged'));
  const metadata = {
    current_version: Number(all.at(-1)?.[1]),
    created_time: ago(created * HOUR).toISOString(),
    versions: Object.fromEntries(all.map(stateOf)),
  };
  return {
    clusterId: 'cluster',
    time: ago(0),
    namespaces: () => Promise.resolve([]),
    namespaceState: () => Promise.resolve('open'),
    mounts: () => Promise.resolve([[mount, { type: 'kv', uuid: 'kv-0', options: { version: '2' } }]]),
    policies: () => Promise.resolve(new Map()),
    policySettings: unreadable,
    list: () => Promise.resolve([]),
    has: () => Promise.resolve(all.length > 0),
    config: () => Promise.resolve({}),
    readPlain: () => Promise.resolve(undefined),
    storage: unreadable,
    serverEntries: unreadable,
    metadata: () => (damage ? unreadable() : Promise.resolve(all.length === 0 ? undefined : metadata)),
    readVersion: (_secret, version) => {
      const [, , value, mark] = all.find(([, number]) => Number(number) === version) ?? [];
      return mark === '?' ? unreadable() : Promise.resolve({ value: Number(value) });
    },
  };
}

let files = 0;

/** Runs `recover kv/db --file` on hourly backups, the newest first. The output has `#position` for their keys. */
async function recover(given: readonly (State | string)[], options: Record<string, string> = {}) {
  const states = given.map((each) => (typeof each === 'string' ? { versions: each } : each));
  const manifests = states.map(({ count = 1 }, at) => ({
    ...backup(at * HOUR),
    contents: contentsWith(`kv:9:${count}:9`),
  }));
  const keys = manifests.map(({ key }) => key);
  const read: number[] = [];
  const input: SearchInput = {
    backups: manifests.map((manifest) => ({ manifest, skipped: [] })),
    isNamed: options.backup !== undefined,
    log: () => undefined,
    withBackup: ({ key }, _scope, look) => {
      const state = states[keys.indexOf(key)] ?? {};
      read.push(keys.indexOf(key));
      return state.damage === 'snapshot'
        ? Promise.reject(new Failure('snapshot-unproven', 'cut'))
        : look(opened(state));
    },
    findRolledBack: ({ key }) => {
      const by = states[keys.indexOf(key)]?.discardedBy;
      if (typeof by !== 'number') return Promise.resolve(by === undefined ? undefined : { key: by });
      return Promise.resolve({ key: keys[by] ?? 'deleted', sharedUntil: new Date('2001-06-01') });
    },
  };
  const version = options.secretVersion === undefined ? undefined : Number(options.secretVersion);
  const search = (path: string): Promise<Found> => searchSecret(input, path, version);
  const file = join(folder, `${(files += 1)}.json`);
  const { text, failure } = await runRecover(
    { argument: 'kv/db', options: { ...options, file }, env: {} } as unknown as CommandInput,
    search,
  ).catch((error: unknown) => ({ text: '', failure: asFailure(error) }));
  const output = `${String(text)}\n${failure ? sentence(failure) : ''}`;
  return {
    search,
    read,
    exit: failure?.exitCode ?? 0,
    value: existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as { value: number }).value : undefined,
    output: keys.reduce((result, key, at) => result.replaceAll(key, `#${at}`), output),
  };
}

const V2 = { secretVersion: '2' };
const refused = (pattern: RegExp) => ({ exit: 25, value: undefined, output: expect.stringMatching(pattern) });

test.each([
  ['is older than all backups', {}],
  ['was created since the backup before', { created: 0.5, count: 2 }],
  ['has an older version that is unreadable', { versions: '1=1? 2=2' }],
])('an intact secret that %s costs one read', async (_what, state) => {
  const result = await recover([{ versions: '1=1 2=2', ...state }, '', '', '']);
  expect(result).toMatchObject({ exit: 0, value: 2, read: [0] });
});

test('RECOVER-6: an earlier secret at the path is looked for if a secret was removed when this one was created', async () => {
  const now = { versions: '1=9', created: 1.5 };
  expect(await recover([now, now, '1=1', '1=1'])).toMatchObject({
    value: 9,
    read: [0, 2],
    output: expect.stringContaining('an earlier secret at this path: for that, use --backup=#2'),
  });
  expect((await recover([{ ...now, count: 2 }, { ...now, count: 2 }, '', '1=1'])).output).toContain(
    'to look for an earlier secret at this path, use --before=',
  );
});

test.each([
  ['destroyed', ['1=1 2=2!', '1=1 2=2!', '1=1 2=2', '1=1']],
  ['destroyed with all others', ['1=1! 2=2!', '1=1 2=2!', '1=1 2=2', '1=1']],
  ['unreadable', ['1=1 2=2?', '1=1 2=2?', '1=1 2=2', '1=1']],
  ['destroyed, behind a damaged backup', ['1=1 2=2!', { damage: 'snapshot' }, '1=1 2=2', '1=1']],
  ['destroyed, behind damaged metadata', ['1=1 2=2!', { damage: 'metadata' }, '1=1 2=2', '1=1']],
] as const)('RECOVER-7: a latest version that is %s is found in an older backup', async (_what, states) => {
  for (const options of [{}, V2])
    expect(await recover(states, options)).toMatchObject({ exit: 0, value: 2, read: [0, 1, 2] });
});

test.each([
  ['2=2!', 'was destroyed'],
  ['2=2?', 'is damaged'],
])('RECOVER-7: if no backup has the latest version %s, the one before it has to be named', async (latest, what) => {
  const states = [`1=1 ${latest}`, '1=1', '1=1'];
  expect(await recover(states)).toMatchObject({
    ...refused(new RegExp(`latest version, 2, ${what}, and no backup[^]*--backup=#0 --secret-version=1`)),
    read: [0, 1],
  });
  expect(await recover(states, { secretVersion: '1' })).toMatchObject({ exit: 0, value: 1 });
  expect(await recover(states.slice(0, 1), { backup: 'it' })).toMatchObject({ exit: 0, value: 1 });
  expect(await recover(states, V2)).toMatchObject({ exit: 2, value: undefined });
});

test('RECOVER-7: the refusal offers the latest version that any backup still has', async () => {
  expect(await recover(['1=1 2=2! 3=3!', '1=1 2=2'])).toMatchObject(refused(/--backup=#1 --secret-version=2/));
  expect(await recover(['1=1! 2=2!', '1=1!', '1=1'])).toMatchObject(refused(/--backup=#2 --secret-version=1/));
  expect(await recover(['1=1!', ''])).toMatchObject(refused(/all its versions are destroyed in #0/));
});

test('RECOVER-7: the same number of an earlier secret, or of another write, is not the destroyed version', async () => {
  const destroyed = { versions: '1=1 2=9!', created: 0.5 };
  expect(await recover([destroyed, '1=1 2=2'])).toMatchObject(refused(/was destroyed/));
  expect(await recover(['1=1 2=9!', { versions: '1=1 2=2', discardedBy: 2 }, '1=1'])).toMatchObject(
    refused(/was destroyed/),
  );
});

test('RECOVER-7: the later numbers of a discarded backup are not taken for the destroyed latest version', async () => {
  const states = ['1=1!', { versions: '1=1 2=2', discardedBy: 9 }];
  expect(await recover(states)).toMatchObject({ exit: 0, value: 1 });
});

test.each(['snapshot', 'metadata'] as const)(
  'RECOVER-7: after a newer backup with a damaged %s, the older value has to be named',
  async (damage) => {
    const states = [{ damage }, '1=1 2=2'];
    expect(await recover(states)).toMatchObject(refused(/may have later values: #0[^]*--backup=#1 --secret-version=2/));
    expect(await recover(states, V2)).toMatchObject({ exit: 0, value: 2 });
    expect(await recover(['1=1 2=2', { damage }])).toMatchObject({ exit: 0, value: 2 });
  },
);

test('an entry that no backup can read is named as that, and not as missing', async () => {
  expect(await recover([{ damage: 'metadata' }, ''])).toMatchObject({
    exit: 15,
    output: expect.stringContaining('#0: kv/db: is damaged'),
  });
});

test('RECOVER-7: an engine that was moved since is a doubt, and its new path is named', async () => {
  expect(await recover([{ versions: '1=1 2=2', mount: 'new/' }, '1=1'])).toMatchObject(
    refused(/another path[^]*for new\/db, .*--backup=#0\n[^]*--backup=#1 --secret-version=1/),
  );
});

const BAD = { versions: '1=1 2=6', discardedBy: 5 };

test('RECOVER-7: of a number that exists twice, the version is taken that no restore has discarded', async () => {
  expect(await recover(['3=8', '1=1 2=7', BAD, BAD, BAD, '1=1'], V2)).toMatchObject({ exit: 0, value: 7 });
  expect(await recover(['3=8', '3=8', BAD, BAD, BAD, '1=1'], V2)).toMatchObject({
    ...refused(/a restore of #5 has discarded this value[^]*--backup=#2 --secret-version=2/),
    read: [0, 1, 5, 2],
  });
  expect(await recover(['1=1', '1=1', BAD, BAD, BAD, '1=1'], V2)).toMatchObject({ exit: 0, value: 6 });
});

test('RECOVER-7: backups that a restore has discarded come last, even the latest one', async () => {
  const discarded = { versions: '1=1 2=6', discardedBy: 2 };
  expect(await recover([discarded, { ...discarded, damage: 'snapshot' }, '1=1'])).toMatchObject({
    exit: 0,
    value: 1,
    read: [2],
    output: expect.stringContaining('from before that restore, use --backup=#0'),
  });
  const { output, ...result } = await recover([discarded, discarded, '']);
  expect({ ...result, output }).toMatchObject({ ...refused(/--backup=#0 --secret-version=2/), read: [2, 0] });
  expect(output).not.toContain('For what that restore brought back');
  expect(await recover([{ ...discarded, discardedBy: 'good.snap' }])).toMatchObject(
    refused(/For what that restore brought back:\n.*--backup=good.snap/),
  );
});

test('a value from before the restored backup is in no doubt, although only a discarded backup is left', async () => {
  expect(await recover([{ versions: '1=1', discardedBy: 9 }])).toMatchObject({ exit: 0, value: 1 });
});
