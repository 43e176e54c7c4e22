import { expect, test } from '@jest/globals';
import type { ReadContext } from '../../model/context.ts';
import { nextCountedJobs } from './counted-jobs.ts';

const ctx = { cluster: { status: { backup: { countedJobs: ['a', 'b'] } } } } as ReadContext;

test('a Job that is gone changes nothing, and is forgotten once another one is counted', () => {
  expect(nextCountedJobs(ctx, ['b'])).toEqual(['a', 'b']);
  expect(nextCountedJobs(ctx, ['b', 'c'])).toEqual(['b', 'c']);
});
