import { describe, expect, test } from '@jest/globals';
import { LISTS, readCases } from '../run/cases.ts';
import { replayed } from './command.ts';

const [known, fixed] = [readCases(LISTS.known), readCases(LISTS.fixed)];

const newIn = (story = ''): string[] => story.match(/^NEW .*/gm) ?? [];

describe('the known violations', () => {
  const stories = replayed('known');

  // If one is gone, move it to fixed-violations.yaml.
  test('all still occur', () => {
    const results = known.map((_case, index) => stories[index]?.match(/^(NEW|OCCURS|GONE) .*/gm));
    expect(results).toEqual(known.map(({ id }) => [`OCCURS ${id}`]));
  });
});

describe('the violations that were fixed', () => {
  const stories = replayed('fixed');

  test.each(fixed.map(({ id, says }, index) => [says, id, index] as const))('no longer: %s', (_says, id, index) => {
    expect(stories[index]).toContain(`GONE ${id}`);
    expect(newIn(stories[index])).toEqual([]);
  });
});
