import { expect, test } from '@jest/globals';
import { LISTS, readCases } from '../run/cases.ts';
import { replayed } from './command.ts';

const stories = replayed('planted');

test.each(readCases(LISTS.planted).map(({ id, says }, index) => [id, says, index] as const))(
  '%s catches: %s',
  (id, _says, index) => {
    // No known violation may excuse it.
    expect(stories[index]?.split('\n')).toContain(`NEW ${id}`);
  },
);
