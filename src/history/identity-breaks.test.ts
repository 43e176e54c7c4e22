import { expect, test } from '@jest/globals';
import type { BackupManifest } from '../archive/manifest.ts';
import { aManifest } from '../archive/testing/manifest.ts';
import { findBreaks } from './breaks.ts';
import type { Break } from './history.ts';
import { contentsWith } from './testing/days.ts';
import { historyWithMarks, type MarkedBackup } from './testing/past.ts';

const DAY = 24 * 3_600_000;

/** The backup of a day: `A 700` is of cluster A at Raft index 700; what follows changes it. */
function backup(day: number, text: string): BackupManifest {
  const [id = '', index, ...more] = text.split(' ');
  const started = new Date(Date.UTC(2026, 0, 1) + day * DAY);
  const entries = more.find((word) => /^\d+$/.test(word)) ?? '100';
  return aManifest({
    key: `ns/bao/${String(day).padStart(3, '0')}`,
    cluster: { id, name: '' },
    raft: { index: Number(index), term: 3 },
    contents: more.includes('old') ? undefined : contentsWith('', Math.max(0, Number(entries) - 36)),
    kind: more.includes('pre-restore') ? 'pre-restore' : 'scheduled',
    started,
    finished: new Date(started.getTime() + 60_000),
  });
}

/** The first break of the whole cluster. */
function findClusterLoss(backups: readonly MarkedBackup[], accepted?: string) {
  const all = findBreaks(historyWithMarks(backups), backups.at(-1) as MarkedBackup, { accepted });
  const found = all.find(({ endedAt }) => endedAt === undefined);
  return found && { ...found, reason: found.kind };
}

/** What is found in the backups of successive days, with the day of the key. */
function found(days: readonly string[], accepted?: string): string | undefined {
  const history = days.map((text, day) => backup(day, text));
  const loss = findClusterLoss(history, accepted);
  return loss && `${loss.reason} ${history.at(-1)?.key}`;
}

const NEWEST: Readonly<Record<string, keyof typeof SINCE>> = {
  'a cluster that was wiped and filled again': 'OtherCluster',
  'an old backup that was restored into new servers': 'LogWentBack',
  'a secret engine that was deleted': 'EntriesLost',
};
const SINCE = {
  OtherCluster: ['B 40', 'B 60'],
  LogWentBack: ['A 310', 'A 320'],
  EntriesLost: ['A 720 49', 'A 730 60'],
} as const;

test.each(Object.entries(NEWEST))('%s is found until a person accepts it: %s', (_what, reason) => {
  const days = ['A 500', 'A 700', ...SINCE[reason]];
  expect(found(days)).toBe(`${reason} ns/bao/003`);
  expect(found([...days, days.at(-1) ?? ''])).toBe(`${reason} ns/bao/004`);
  expect(found(days, 'ns/bao/003')).toBeUndefined();
  expect(found([...days, days.at(-1) ?? ''], 'ns/bao/003')).toBeUndefined();
  // The accepted backup may have been deleted since.
  expect(found([...days, 'C 10'], 'ns/bao/0021')).toBe('OtherCluster ns/bao/004');
});

test('a message names the first such backup and the last good one, so that it stays the same', () => {
  const days = ['A 500', 'A 700', 'A 310', 'A 320'].map((text, day) => backup(day, text));
  const message =
    'backup ns/bao/002 has Raft index 310, but the older ns/bao/001 has 700. ' +
    'The servers seem to have gone back to an older disk';
  expect(findClusterLoss(days)).toMatchObject({ message, lastGood: 'ns/bao/001' });
  expect(findClusterLoss(days.slice(0, 3))?.message).toBe(message);
});

test.each<[string, Break['kind'], string[]]>([
  ['a log that went back, and has since grown past its old end,', 'LogWentBack', ['A 700', 'A 310', 'A 710']],
  ['a loss of over half of the entries, followed by some new ones,', 'EntriesLost', ['A 700', 'A 710 40', 'A 720 60']],
  ['another cluster that 0.1.0 has backed up', 'OtherCluster', ['A 700 old', 'B 40 old', 'B 50', 'B 60']],
  ['a restore of another cluster that has no record', 'OtherCluster', ['B 40', 'B 41 pre-restore', 'A 300', 'A 310']],
  [
    'an unrecorded restore of the latest backup after that of an older one',
    'LogWentBack',
    ['A 700', 'A 310', 'A 320 pre-restore', 'A 701'],
  ],
  ['a loss that new entries have nearly made up for', 'EntriesLost', ['A 700', 'A 710 40', 'A 720 95']],
  ['a cluster that comes back from an older backup', 'OtherCluster', ['A 500', 'A 700', 'B 40', 'A 510']],
])('%s is an open break of the kind %s', (_what, kind, days) => {
  expect(findClusterLoss(days.map((text, day) => backup(day, text)))?.kind).toBe(kind);
});

test.each([
  ['backups of one cluster', ['A 5', 'A 5', 'A 9 60', 'A 10 90']],
  ['a restore into the same cluster, whose log continues', ['A 700', 'A 701 60']],
  ['a restore by 0.1.0 of a backup with less data', ['A 700 old', 'A 705 pre-restore old', 'A 706 20', 'A 707 20']],
  ['new servers with the latest backup', ['A 700', 'B 40 pre-restore', 'A 701', 'A 702']],
  ['entries that a restore by 0.1.0 has brought back', ['A 700 old', 'A 710 pre-restore old', 'A 720 95']],
  ['a log that went back for 0.1.0', ['A 700 old', 'A 40 old']],
  ['an earlier release before this one', ['A 700 old', 'A 710 3']],
])('no break is found in %s', (_what, days) => {
  expect(found(days)).toBeUndefined();
});

test.each(['ns/bao/999', 'ns/other/003', 'zzz'])('%s accepts nothing: it is none of these backups', (key) => {
  expect(found(['A 700', 'B 40'], key)).toBe('OtherCluster ns/bao/001');
});

test('a clock that was wrong for a time is no loss: the times of the store give the order', () => {
  // The second of four backups, by their names, was made last but one, by a clock that was days behind.
  const backups = ['A 100', 'A 130', 'A 110', 'A 120', 'A 140'].map((text, day) => backup(day, text));
  const storedOn = (days: number[]) =>
    backups.map((each, at) => ({ ...each, stored: new Date(Date.UTC(2026, 0, 1) + (days[at] ?? 0) * DAY) }));
  expect(findClusterLoss(storedOn([0, 3.5, 2, 3, 4]))).toBeUndefined();
  // The times of a move of the bucket say nothing.
  expect(findClusterLoss(storedOn([10, 13.5, 12, 13, 14]))?.reason).toBe('LogWentBack');
});

test('a key from before the bucket was copied to another prefix still accepts', () => {
  expect(found(['A 700', 'B 40'], 'old/prefix/ns/bao/001')).toBeUndefined();
});

test('two runs at the same time have no order', () => {
  const first = backup(1, 'A 101');
  const second = backup(2, 'A 100');
  expect(findClusterLoss([first, { ...second, started: first.started }])).toBeUndefined();
});

test('a restore into a scratch server does not excuse another cluster ID of the live servers', () => {
  const rebuilt = { ...backup(2, 'B 30'), source: { role: 'leader', address: 'https://live' } } as const;
  const after = (address: string): string | undefined => {
    const replacedBy = {
      key: rebuilt.key,
      raftIndex: 30,
      clusterId: rebuilt.cluster.id,
      addresses: [address],
      proven: true,
    };
    return findClusterLoss([{ ...backup(1, 'A 700'), replacedBy }, rebuilt])?.reason;
  };
  expect([after('https://live'), after('https://scratch')]).toEqual([undefined, 'OtherCluster']);
});

test('an origin does not succeed a clone that ran beside it, once its first backups are deleted', () => {
  const own = { ...backup(1, 'A 700'), origin: 'production' };
  const clone = { ...backup(2, 'A 710 900'), origin: 'clone' };
  const next = { ...backup(3, 'A 720'), origin: 'production' };
  const breaksOf = (backups: MarkedBackup[]) =>
    findBreaks(historyWithMarks(backups, { acceptances: [own] }), next, {}).map(({ kind }) => kind);
  expect(breaksOf([clone, next])).toEqual(breaksOf([own, clone, next]));
  expect(breaksOf([clone, next])).not.toContain('EntriesLost');
});

test.each([
  ['Vault after OpenBao is a break, although members and index fit', [undefined, 'vault'], '2.6.2', 'OtherServers'],
  ['OpenBao after Vault is none', ['vault', undefined], '2.0.1', undefined],
  ['Vault after an adopted backup is none', [undefined, 'vault'], undefined, undefined],
] as const)('%s', (_name, products, version, reason) => {
  const history = products.map((product, day) => ({
    ...backup(day, 'A 0'),
    product,
    openbao: { version },
    raft: { index: 100 + day, term: 3, members: ['a@a:8201'], membersIndex: 1 },
  }));
  expect(findClusterLoss(history)?.reason).toBe(reason);
});
