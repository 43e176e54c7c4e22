import { expect, test } from '@jest/globals';
import { aManifest } from '../archive/testing/manifest.ts';
import { attempt, contentsOf, DAY, keyOf } from './testing/days.ts';
import { historyOf } from './testing/past.ts';
import { judge, mayBeAccepted } from './verdict.ts';

const backupOf = (day: number, more: object) =>
  aManifest({
    key: keyOf(day),
    raft: { index: day + 1, term: 1 },
    started: new Date(day * DAY),
    finished: new Date(day * DAY),
    ...more,
  });

test.each([
  ['has brought the good backup back', aManifest().cluster.id, []],
  ['was not confirmed', undefined, ['EntriesLost']],
])('the doubts after a pre-restore backup with a loss, whose restore %s', (_what, clusterId, reasons) => {
  const backups = [backupOf(0, { contents: contentsOf('a:9') }), backupOf(1, attempt('a:0'))];
  const time = new Date(DAY + 60_000);
  const restores = [
    { record: 'restored', restored: keyOf(0), time, received: time, takesOver: true, clusterId },
  ];
  const { latest, doubts } = judge(historyOf(backups, { restores }), { now: new Date(2 * DAY) });
  expect([latest?.key, doubts.map(({ reason }) => reason)]).toEqual([keyOf(0), reasons]);
});

test.each([
  ['only what a new server has', 'identity:3', false],
  ['a second engine', 'identity:3 kv:1', true],
  ['secrets', 'kv:4:1:1', true],
  ['no list of its engines', undefined, true],
])('whether accepting is offered for a backup with %s', (_what, engines, expected) => {
  const latest = backupOf(0, { contents: { entries: 4, mounts: 1, engines } });
  expect(mayBeAccepted({ latest, doubts: [] })).toBe(expected);
  expect(mayBeAccepted({ latest, doubts: [{ reason: 'Restored', message: '' }] })).toBe(false);
});
