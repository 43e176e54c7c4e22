import { describe, expect, test } from '@jest/globals';
import type { BackupManifest } from '../archive/manifest.ts';
import { aManifest } from '../archive/testing/manifest.ts';
import { findBreaks } from './breaks.ts';
import type { Restore } from './history.ts';
import type { CallerContext } from './lineage.ts';
import { contentsWith, DAY_MS, dayKey } from './testing/days.ts';
import { historyWithMarks, planWithMarks } from './testing/past.ts';
import { evaluateLatest } from './verdict.ts';

const urlOf = (server: string): string => `https://${server}:8200`;

/**
 * The backup of a day, of these servers. They became the members just before it, unless `membersIndex` says otherwise.
 */
function backup(
  day: number,
  servers: string,
  more: Partial<BackupManifest> = {},
  membersIndex = day * 10,
): BackupManifest {
  const names = servers.split(' ');
  const time = new Date(day * DAY_MS);
  return aManifest({
    key: dayKey(day),
    started: time,
    finished: time,
    contents: contentsWith('a:90 b:9'),
    raft: {
      index: day * 10 + 5,
      term: 1,
      members: names.map((name) => `${name}@${name}:8201`),
      membersIndex,
    },
    source: { role: 'leader', address: urlOf(names[0] ?? '') },
    ...more,
  });
}

const production = [0, 1, 2].map((day) => backup(day, 'prod', {}, 1));
const withClone = [...production, ...[3, 4, 5].map((day) => backup(day, 'clone-1 clone-2', {}, 30))];
const NOW = new Date(9 * DAY_MS);

function doubtsOf(backups: readonly BackupManifest[], view: CallerContext): unknown[] {
  return evaluateLatest(historyWithMarks(backups), { now: NOW, ...view }).doubts.map(({ reason, alternative }) => [
    reason,
    alternative,
  ]);
}

function keptOf(manifests: readonly BackupManifest[], given: CallerContext = {}): string[] {
  const stored = { verified: manifests.at(-1), manifests, withoutObject: [], ...given };
  return planWithMarks(stored, { maxCount: 1, abandonedAfter: DAY_MS }, NOW).keep.map(({ key }) => key);
}

describe('a clone that has grown', () => {
  test('is not latest for the servers with which it shares no member', () => {
    expect(doubtsOf(withClone, { addresses: [urlOf('prod')] })).toEqual([['OtherServers', dayKey(2)]]);
    expect(doubtsOf(withClone, { addresses: [urlOf('clone-2')] })).toEqual([]);
    expect(doubtsOf(withClone, { addresses: [urlOf('prod')], accepted: dayKey(3) })).toEqual([]);
  });

  test('is in doubt for a rebuild on servers that belong to neither side', () => {
    const servers = { addresses: [urlOf('new')], raftAddress: 'new:8201' };
    expect(doubtsOf(withClone, { ...servers, clusterId: 'empty' })).toEqual([['OtherServers', dayKey(2)]]);
    expect(doubtsOf(production, { ...servers, clusterId: 'empty' })).toEqual([]);
    // This server has joined since the last backup.
    expect(doubtsOf(withClone, { ...servers, clusterId: aManifest().cluster.id })).toEqual([]);
  });

  test('is recognised by the Raft address of the leader, if all servers back up through one address', () => {
    const source = { role: 'leader', address: urlOf('127.0.0.1') } as const;
    const backups = withClone.map((each) => ({ ...each, source }));
    const addresses = [source.address];
    expect(doubtsOf(backups, { addresses, raftAddress: 'prod:8201' })).toEqual([['OtherServers', dayKey(2)]]);
    expect(doubtsOf(backups, { addresses, raftAddress: 'clone-1:8201' })).toEqual([]);
  });

  test.each(['prod', 'clone-1'])(
    'deletes no backup of the original servers in a run with the address of %s',
    (server) => {
      expect(keptOf(withClone, { addresses: [urlOf(server)] })).toEqual([0, 1, 2, 5].map(dayKey));
    },
  );

  test('deletes the backups of the original servers once it is accepted', () => {
    expect(keptOf(withClone, { accepted: dayKey(5) })).toEqual([dayKey(5)]);
  });
});

test('servers that were replaced one by one are no strangers', () => {
  const backups = ['a b', 'b c', 'c d', 'd e'].map((servers, day) => backup(day, servers));
  const addresses = ['a', 'b', 'c', 'd'].map(urlOf);
  expect(doubtsOf(backups, { addresses: [urlOf('a')] })).toEqual([]);
  expect(keptOf(backups, { addresses })).toEqual([dayKey(3)]);
});

test('where all servers are replaced every day, the backups of the last three earlier sets are kept', () => {
  const backups = ['a', 'b', 'c', 'd', 'e', 'f', 'f'].map((server, day) => backup(day, server));
  expect(keptOf(backups)).toEqual([2, 3, 4, 6].map(dayKey));
});

test('the pre-restore backup of a restore with --test opens no break', () => {
  const drill = (more: object): BackupManifest[] => [
    ...production,
    backup(3, 'spare-1 spare-2', { kind: 'pre-restore', contents: contentsWith('a:90'), ...more }),
    backup(4, 'prod', {}, 1),
  ];
  expect(doubtsOf(drill({}), {})).toEqual([['EntriesLost', dayKey(2)]]);
  expect(doubtsOf(drill({ isTest: true }), {})).toEqual([]);
});

describe('a take-over whose run has not seen the servers return', () => {
  const time = new Date(2.5 * DAY_MS);
  const target = { clusterId: 'of-the-empty-servers', raftAddress: 'new:8201', raftIndex: 25 };
  const restore = {
    record: 'r',
    restored: dayKey(2),
    time,
    received: time,
    takesOver: true,
    servers: [urlOf('lb')],
    target,
  };
  const breaksAfter = (next: BackupManifest, changes: Partial<Restore> = {}): string[] =>
    findBreaks(historyWithMarks([...production, next], { restores: [{ ...restore, ...changes }] }), next, {}).map(
      ({ kind }) => kind,
    );

  test('is confirmed by the next backup of those servers, however late', () => {
    expect(breaksAfter(backup(300, 'new', {}, 1))).toEqual([]);
  });

  test.each<[string, BackupManifest, Partial<Restore>, string]>([
    ['the backup of a clone', backup(3, 'clone', {}, 1), {}, 'OtherServers'],
    [
      'servers that are still empty',
      backup(3, 'new', { cluster: { id: target.clusterId, name: '' } }, 1),
      {},
      'OtherCluster',
    ],
    [
      'servers that had this cluster ID before',
      backup(3, 'new', {}, 1),
      { target: { ...target, clusterId: aManifest().cluster.id } },
      'OtherServers',
    ],
    ['any backup, if the take-over was not stated', backup(3, 'new', {}, 1), { takesOver: false }, 'OtherServers'],
  ])('is not confirmed by %s', (_what, next, changes, kind) => {
    expect(breaksAfter(next, changes)).toContain(kind);
  });
});
