import { describe, expect, test } from '@jest/globals';
import { aManifest } from '../archive/testing/manifest.ts';
import { EMPTY_PAST, type PartialRestore } from './history.ts';
import { attempt, contentsWith, type Day, DAY_MS, dayKey, from, repeatDay, restore, run } from './testing/days.ts';
import { evaluateLatest } from './verdict.ts';

/** The engines are lost on day 1, and have entries again from day 3 on. */
function heldAfter(changes: Partial<PartialRestore>, engines = 'a:90', later = engines) {
  const time = changes.time ?? new Date(2.5 * DAY_MS);
  const record = { record: '', restored: dayKey(0), time, received: time, servers: ['here'], engines: ['a'] };
  const days = [engines, '', '', later, later, later].map((each) => from('here', each));
  const { held } = run(days, undefined, { partialRestores: [{ ...record, ...changes }] });
  return held?.losses.flatMap(({ engine }) => engine ?? []);
}

test('a partial restore ends the break of its engine, and that of the total', () => {
  expect(heldAfter({})).toBeUndefined();
});

test('an engine that was filled again meanwhile stays lost', () => {
  expect(heldAfter({}, 'a:9 b:9')).toEqual(['b']);
});

test.each<[string, Partial<PartialRestore>]>([
  ['went into a clone', { servers: ['elsewhere'], raftAddress: 'elsewhere:8201' }],
  ['was of a backup from after the loss', { restored: dayKey(2) }],
  ['came before the loss', { time: new Date(0.5 * DAY_MS) }],
])('one that %s ends no break', (_what, changes) => {
  expect(heldAfter(changes)).toEqual(['a']);
});

test('one that was planned, and never applied, ends no break', () => {
  expect(heldAfter({}, 'a:90', '')).toEqual(['a']);
});

/** Restores engine `a` from the backup of a day, in the night before the backups of `after`. */
function restored(day: number, before: Day[], after: Day[], { engines = ['a'], pinned = [] as string[] } = {}) {
  const time = new Date((before.length - 0.5) * DAY_MS);
  const record = { record: '', restored: dayKey(day), time, received: time, servers: ['here'], engines };
  const days = [...before, ...after].map((each) => (typeof each === 'string' ? from('here', each) : each));
  return run(days, undefined, { pinned, addresses: ['here'], partialRestores: [record] });
}

const WHOLE = 'a:20 b:90';
const LOST = 'b:90';

test('the backup that the alarm has named stays for 30 days after the restore, and no loss is listed', () => {
  const before = [WHOLE, ...repeatDay(40, LOST)];
  expect(restored(0, before, repeatDay(30, WHOLE))).toEqual({ kept: [0, 69, 70] });
  expect(restored(0, before, repeatDay(32, WHOLE))).toEqual({ kept: [71, 72] });
});

test('with keepLostFor, that period starts again at the restore', () => {
  const keeping = (engines: string) => ({ contents: contentsWith(engines), keepLostSeconds: 5 * 86_400 });
  const before = [keeping(WHOLE), ...repeatDay(4, keeping(LOST))];
  const after = (days: number) => restored(0, before, repeatDay(days, keeping(WHOLE)));
  expect([after(5).kept[0], after(5).keptLosses, after(6).kept[0]]).toEqual([0, undefined, 9]);
});

test('a restore from an older backup with the same counts leaves the alarm, and the newer backup', () => {
  const { kept, held } = restored(0, [WHOLE, WHOLE, LOST], repeatDay(40, WHOLE));
  expect([kept[0], held?.lastGood]).toEqual([1, dayKey(1)]);
});

test('the return of a small engine does not end the alarm for most other data', () => {
  const withRoles = (engines: string, roles: number): Day => ({ contents: contentsWith(engines, roles) });
  const before = [withRoles('a:3', 60), withRoles('', 0)];
  const { kept, held } = restored(0, before, repeatDay(3, withRoles('a:3', 0)));
  expect([kept[0], held?.losses[0]?.what]).toEqual([0, '63 of all 63 entries']);
  const rolesAreBack = restored(0, [withRoles('a:3', 60), withRoles('a:3', 0)], [withRoles('a:3', 60)], {
    engines: [],
  });
  expect(rolesAreBack.held).toBeUndefined();
});

describe('a loss that only the pre-restore backup shows', () => {
  const before = [WHOLE, WHOLE, attempt(LOST)];

  test('raises no alarm until another backup shows it too', () => {
    expect(run(before)).toEqual({ kept: [0, 1, 2] });
    expect(run([...before, LOST]).held?.lastGood).toBe(dayKey(1));
  });

  test('is named in the offer to accept that backup for an earlier loss', () => {
    const { held } = run(['a:20 b:90 c:9', WHOLE, attempt(LOST)]);
    expect(held?.losses.flatMap(({ engine }) => engine ?? [])).toEqual(['c', 'a']);
  });

  test.each([0, 1])('raises none after the restore of backup %i, and its last backup stays for 30 days', (day) => {
    expect(restored(day, before, repeatDay(30, WHOLE))).toEqual({ kept: [1, 2, 31, 32] });
    expect(restored(day, before, repeatDay(32, WHOLE))).toEqual({ kept: [2, 33, 34] });
  });
});

test('entries that a restore has removed on purpose raise no alarm, unlike those that are lost after it', () => {
  const before = ['a:10', 'a:200', attempt('a:200')];
  expect(restored(0, before, ['a:10'])).toMatchObject({ held: undefined, keptLosses: undefined });
  const kept = { pinned: [dayKey(0)] };
  expect(restored(0, before, ['a:2'], kept).held?.losses).toMatchObject([{ engine: 'a' }]);
});

test('a kept loss does not stand for the alarm of the whole cluster that an older backup has not ended', () => {
  const keeping = (engines: string) => ({ contents: contentsWith(engines), keepLostSeconds: 86_400 });
  const before = ['a:900 b:9 c:9', 'a:900 b:9 c:9', 'c:9'].map(keeping);
  const { held } = restored(0, before, repeatDay(3, keeping('a:900 c:9')));
  expect(held?.lastGood).toBe(dayKey(1));
});

test('an offer to accept a later loss names the backup that stays for an ended one', () => {
  const { held } = restored(0, ['a:20 b:90 c:9', 'b:90 c:9'], ['a:20 b:90 c:9', WHOLE]);
  expect(held?.losses).toMatchObject([{ engine: 'c' }, { what: expect.stringContaining(dayKey(0)) }]);
});

test('after the return of a small engine, a loss of the total that no run has marked is open', () => {
  const backups = [
    ['a:3', 60],
    ['', 0],
    ['a:3', 0],
  ].map(([engines, roles], day) => {
    const time = new Date(day * DAY_MS);
    const counted = contentsWith(String(engines), Number(roles));
    return aManifest({
      key: dayKey(day),
      raft: { index: day, term: 1 },
      started: time,
      finished: time,
      contents: counted,
    });
  });
  const time = new Date(1.5 * DAY_MS);
  const partialRestores = [{ record: '', restored: dayKey(0), time, received: time, servers: [], engines: ['a'] }];
  const { doubts } = evaluateLatest({ ...EMPTY_PAST, backups, partialRestores }, { now: new Date(3 * DAY_MS) });
  expect(doubts.map(({ reason }) => reason)).toEqual(['EntriesLost']);
});

test.each([
  ['stays open if the restore is undone', restore(WHOLE, 2), LOST, ['a']],
  ['ends if a second restore has the data too', restore(WHOLE, 0), WHOLE, undefined],
])('an alarm that a whole restore has answered %s', (_what, second, after, lost) => {
  const days = [
    from('here', WHOLE),
    from('here', LOST),
    restore(LOST, 0),
    second,
    ...repeatDay(3, from('here', after)),
  ];
  expect(run(days, undefined, { addresses: ['here'] }).held?.losses.flatMap(({ engine }) => engine ?? [])).toEqual(
    lost,
  );
});
