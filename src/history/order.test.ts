import { expect, test } from '@jest/globals';
import { objectKey } from '../archive/keys.ts';
import { aManifest } from '../archive/testing/manifest.ts';
import type { ListedBackup } from './backup.ts';
import { findBreaks } from './breaks.ts';
import { inOrder } from './order.ts';
import { contentsWith } from './testing/days.ts';
import { historyWithMarks } from './testing/past.ts';
import { evaluateLatest } from './verdict.ts';

const at = (hour: number): Date => new Date(Date.UTC(2027, 0, 4, hour));

/** A backup of the only server of a cluster, which is dated at one hour and was stored at another. */
function backup(server: string, index: number, dated: number, stored = dated): ListedBackup {
  const raft = { index, term: 2, members: [server], membersIndex: 1 };
  const manifest = aManifest({ key: `ns/bao/${dated}`, raft, started: at(dated), finished: at(dated) });
  return { ...manifest, stored: at(stored) };
}

const ahead = backup('old', 40, 20, 10);

function breaksAt(newest: ListedBackup, others: readonly ListedBackup[], accepted?: string): string[] {
  return findBreaks(historyWithMarks([...others, newest]), newest, { accepted }).map(({ kind }) => kind);
}

test('a backup of rebuilt servers can be accepted after one from a clock that was ahead', () => {
  const rebuilt = backup('new', 45, 11);
  expect(breaksAt(rebuilt, [ahead])).toEqual(['OtherServers']);
  expect(breaksAt(rebuilt, [ahead], rebuilt.key)).toEqual([]);
});

test('the acceptance of a backup from a clock that was ahead does not cover a later one of a clone', () => {
  const clone = backup('clone', 45, 11);
  expect(breaksAt(clone, [ahead], ahead.key)).toEqual(['OtherServers']);
  expect(breaksAt(backup('old', 40, 12), [ahead, clone], ahead.key)).toContain('OtherServers');
});

test('a backup from a clock that is behind follows the accepted one, also past a backup that was moved here', () => {
  const moved = backup('old', 40, 9, 10);
  const accepted = backup('old', 45, 11);
  const behind = backup('old', 50, 7, 12);
  const stored = new Map([moved, accepted, behind].map(({ key, stored: time = at(0) }) => [key, time]));
  expect(inOrder([behind, moved, accepted], stored)).toEqual([moved, accepted, behind]);
});

const ofCluster = (id: string, made: ListedBackup, origin?: string): ListedBackup => ({
  ...made,
  key: objectKey({
    pathPrefix: '',
    namespace: 'ns',
    cluster: 'bao',
    time: made.started,
    kind: 'manual',
    clusterId: id,
  }),
  cluster: { id, name: '' },
  origin,
});
const FIRST = 'aaaaaaaa';
const SECOND = 'bbbbbbbb';

test("a backup from a clock that was ahead stands before another cluster's later ones", () => {
  const earlier = ofCluster(FIRST, ahead, 'a');
  const later = ofCluster(SECOND, backup('new', 5, 11), 'b');
  expect(breaksAt(later, [earlier])).toEqual(['OtherCluster']);
  expect(breaksAt(later, [earlier], later.key)).toEqual([]);
});

test('a backup from a clock that was ahead shows a shared folder only until a later one is accepted', () => {
  const [before, after] = [9, 11].map((hour) => ofCluster(SECOND, backup('new', 5, hour), 'b')) as [
    ListedBackup,
    ListedBackup,
  ];
  const others = [before, ofCluster(FIRST, ahead, 'a')];
  expect(breaksAt(after, others)).toEqual(['SharedFolder']);
  expect(breaksAt(after, others, after.key)).toEqual([]);
});

test("a deleted acceptance covers another cluster's backups, also those after one from a clock that was ahead", () => {
  const others = [ofCluster(FIRST, ahead), ofCluster(FIRST, backup('old', 41, 11))];
  const newest = ofCluster(SECOND, backup('new', 6, 13));
  expect(breaksAt(newest, others)).toEqual(['OtherCluster']);
  expect(breaksAt(newest, others, ofCluster(SECOND, backup('new', 5, 12)).key)).toEqual([]);
});

test("the acceptance of a backup from a clock that was ahead does not cover another cluster's later one", () => {
  const accepted = ofCluster(FIRST, ahead);
  const other = ofCluster(SECOND, backup('new', 5, 21, 11));
  expect(breaksAt(ofCluster(FIRST, backup('old', 41, 22, 12)), [accepted, other], accepted.key)).toContain(
    'OtherCluster',
  );
});

test('of two runs that overlap, the one with the higher Raft index is the later, however they were stored', () => {
  const first = { ...backup('one', 41, 1, 3), finished: at(3), contents: contentsWith('a:9 new:2') };
  const second = { ...backup('one', 40, 2, 4), finished: at(4), contents: contentsWith('a:9') };
  const { latest, breaks } = evaluateLatest(historyWithMarks([first, second]), { now: at(5) });
  expect([latest, breaks]).toEqual([first, []]);
});
