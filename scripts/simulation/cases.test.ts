import { beforeAll, describe, expect, test } from '@jest/globals';
import { LISTS, readCases } from '../../src/simulation/run/cases.ts';
import { simulate } from './command.ts';

const [known, fixed] = [readCases(LISTS.known), readCases(LISTS.fixed)];

/** The story of each case in a list, with its verdict in the last line. */
function replayed(list: string): string[] {
  const stories: string[] = [];
  beforeAll(async () => void stories.push(...(await simulate(`--replay=${list}`)).split('\n\n')));
  return stories;
}

function unlistedIn(story = ''): string[] {
  const ids = [...story.matchAll(/VIOLATION (\S+):/g)].map(([, id = '']) => id);
  return ids.filter((id) => known.every((one) => one.id !== id));
}

describe('the known violations', () => {
  const stories = replayed('known');

  // If one is gone, move it to fixed-violations.yaml.
  test.each(known.map(({ id }, index) => [id, index] as const))('%s still occurs', (id, index) => {
    expect(stories[index]).toContain(`OCCURS ${id}`);
    expect(unlistedIn(stories[index])).toEqual([]);
  });
});

describe('the violations that were fixed', () => {
  const stories = replayed('fixed');

  test.each(fixed.map(({ id, says }, index) => [says, id, index] as const))(
    'no longer: %s',
    (_says, id, index) => {
      expect(stories[index]).toContain(`GONE ${id}`);
      expect(unlistedIn(stories[index])).toEqual([]);
    },
  );
});
