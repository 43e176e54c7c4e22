import { expect, test } from '@jest/globals';
import { contentsWith, dayKey, run } from './testing/days.ts';

const of = (index: number, members: string, membersIndex = 0) => ({
  raft: { index, term: 1, members: members.split(' '), membersIndex },
  contents: contentsWith('a:9'),
});

test.each([undefined, 'production'])('with the origin %s, no backup of a clone deletes anything', (origin) => {
  const days = [of(0, 'a'), of(1, 'a'), of(2, 'x'), of(3, 'x'), of(4, 'x')].map((day) => ({
    ...day,
    origin,
  }));
  expect(run(days)).toMatchObject({
    kept: [0, 1, 2, 3, 4],
    held: { reason: 'OtherCluster', lastGood: dayKey(1) },
  });
  expect(run(days, 2)).toEqual({ kept: [3, 4], held: undefined });
});

test('the pre-restore backup of a clone does not prevent the break', () => {
  const days = [of(0, 'a'), { ...of(1, 'x'), kind: 'pre-restore' as const }, of(2, 'x')];
  expect(run(days).held).toMatchObject({ lastGood: dayKey(0) });
});

test('the first backup of servers that were all replaced deletes nothing, and is no break', () => {
  const days = [of(0, 'a'), of(1, 'a'), of(2, 'x y', 2)];
  expect(run(days)).toEqual({ kept: [0, 1, 2], held: undefined });
  expect(run([...days, of(3, 'x y', 2)])).toEqual({ kept: [0, 1, 2, 3], held: undefined });
});
