import { expect, test } from '@jest/globals';
import { CHECKERS } from '../checkers/all.ts';
import { STEP_KINDS } from '../history/history.ts';
import { withPlant } from '../programs/bundle.ts';
import { isKnown, LISTS, readCases } from './cases.ts';

const known = readCases(LISTS.known);
const planted = readCases(LISTS.planted);
const KINDS = Object.values(STEP_KINDS).flat();

test.each([
  [['clone', 'restore'], false, true],
  [['clone', 'backUp', 'restoreByExecutor'], false, true],
  [['clone'], false, false],
  [['restore'], false, false],
  [['clone', 'restore'], true, false],
])('after %j, with ordinary life %s, it is %s that a case excuses its ID', (kinds, isOrdinary, expected) => {
  const cases = planted
    .slice(0, 1)
    .map((one) => ({ ...one, id: 'a/b', needs: ['clone', ['restore', 'restoreByExecutor']] }));
  const violation = { id: 'a/b', says: '', steps: 1, events: 1, kinds, isOrdinary };
  expect(isKnown(violation, cases)).toBe(expected);
  expect(isKnown({ ...violation, id: 'a/c' }, cases)).toBe(false);
});

test('each known case needs a step that is no ordinary life', () => {
  const kindsOf = (need: string | readonly string[]) => KINDS.filter(({ name }) => [need].flat().includes(name));
  const isValid = (needs: readonly (string | readonly string[])[]): boolean =>
    needs.flat().every((name) => kindsOf(name).length > 0) &&
    needs.some((need) => kindsOf(need).every(({ isOrdinary }) => !isOrdinary));
  expect(known.filter(({ needs = [] }) => !isValid(needs)).map(({ id }) => id)).toEqual([]);
});

test('each checker has a planted fault', () => {
  const caught = new Set(planted.map(({ id }) => id.split('/')[0]));
  expect(CHECKERS.map(({ name }) => name).filter((name) => !caught.has(name))).toEqual([]);
});

test.each(planted.map(({ says, plant }) => [says, plant] as const))('fits the source: %s', async (_says, plant) => {
  expect(plant && (await withPlant(plant))).toContain(plant?.with);
});
