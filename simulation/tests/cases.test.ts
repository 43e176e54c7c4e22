import { describe, expect, test } from '@jest/globals';
import { LISTS, readCases } from '../run/cases.ts';
import { replayed } from './command.ts';
import { describeFixedCases } from './fixed-cases.ts';

const known = readCases(LISTS.known);

describe('the known violations', () => {
  const stories = replayed('known');

  // If one is gone, move it to fixed-violations.yaml.
  test('all still occur', () => {
    const results = known.map((_case, index) => stories[index]?.match(/^(NEW|OCCURS|GONE) .*/gm));
    expect(results).toEqual(known.map(({ id }) => [`OCCURS ${id}`]));
  });
});

describeFixedCases('servers');
