import { describe, expect, test } from '@jest/globals';
import type { SimulatedHistory } from '../history/history.ts';
import { casesOn, LISTS, readCases } from '../run/cases.ts';
import { replayed } from './command.ts';

/** Declares a test for each violation that was fixed on a site: it stays away, and no other takes its place. */
export function describeFixedCases(site: SimulatedHistory['site']): void {
  describe(`the violations that were fixed on ${site}`, () => {
    const fixed = casesOn(site, readCases(LISTS.fixed));
    const stories = replayed('fixed', `--site=${site}`);

    test.each(fixed.map(({ id, says }, index) => [says, id, index] as const))('no longer: %s', (_says, id, index) => {
      expect(stories[index]).toContain(`GONE ${id}`);
      expect(stories[index]?.match(/^NEW .*/gm) ?? []).toEqual([]);
    });
  });
}
