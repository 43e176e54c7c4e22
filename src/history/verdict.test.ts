import { expect, test } from '@jest/globals';
import { aManifest } from '../archive/testing/manifest.ts';
import { attempt, contentsWith, DAY_MS, dayKey } from './testing/days.ts';
import { historyWithMarks } from './testing/past.ts';
import { evaluateLatest, mayBeAccepted } from './verdict.ts';

const backupOf = (day: number, more: object) =>
  aManifest({
    key: dayKey(day),
    raft: { index: day + 1, term: 1 },
    started: new Date(day * DAY_MS),
    finished: new Date(day * DAY_MS),
    ...more,
  });

test.each([
  ['has brought the good backup back', aManifest().cluster.id],
  ['was not confirmed', undefined],
])(
  'a loss that only a later pre-restore backup shows is no doubt about latest, also if its restore %s',
  (_what, clusterId) => {
    const backups = [backupOf(0, { contents: contentsWith('a:9') }), backupOf(1, attempt('a:0'))];
    const time = new Date(DAY_MS + 60_000);
    const restore = {
      record: 'restored',
      restored: dayKey(0),
      time,
      received: time,
      takesOver: true,
      clusterId,
    };
    for (const restores of [[], [restore]]) {
      const { latest, doubts, breaks } = evaluateLatest(historyWithMarks(backups, { restores }), {
        now: new Date(2 * DAY_MS),
      });
      expect([latest?.key, doubts, breaks.length]).toEqual([dayKey(0), [], 0]);
    }
  },
);

test('a slow loss is no doubt about a backup from before the engine had halved', () => {
  const backups = ['a:100', 'a:60', 'a:40'].map((engines, day) =>
    backupOf(day, { contents: contentsWith(`b:900 ${engines}`) }),
  );
  const marks = [
    {
      key: dayKey(0),
      breaks: [
        {
          kind: 'EntriesLost',
          firstBad: dayKey(2),
          keepsAll: false,
          engine: { id: 'a', hasVanished: false },
        },
      ],
    },
  ] as const;
  const doubtsBefore = (day: number): number =>
    evaluateLatest(historyWithMarks(backups, { marks }), {
      now: new Date(3 * DAY_MS),
      before: new Date(day * DAY_MS),
    }).doubts.length;
  expect([doubtsBefore(2), doubtsBefore(3)]).toEqual([0, 1]);
});

test.each([
  ['only what a new server has', 'i:identity:3', false],
  ['a second engine', 'i:identity:3 x:kv:1', true],
  ['secrets', 'k:kv:4:1:1', true],
  ['no list of its engines', undefined, true],
])('accepting is offered only if latest is neither empty nor replaced: a backup with %s', (_what, list, expected) => {
  const latest = backupOf(0, { contents: list === undefined ? undefined : { entries: 4, engines: 1, list } });
  expect(mayBeAccepted({ latest, doubts: [] })).toBe(expected);
  expect(mayBeAccepted({ latest, doubts: [{ reason: 'Restored', message: '' }] })).toBe(false);
});
