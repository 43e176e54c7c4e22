import { afterEach, expect, jest, test } from '@jest/globals';
import { withWaitLogged } from './long-step.ts';

afterEach(() => void jest.useRealTimers());

test('a wait is logged from ten seconds on, with an estimate as long as that holds, and not after its end', async () => {
  jest.useFakeTimers();
  const lines: string[] = [];
  const work = new Promise((resolve) => setTimeout(resolve, 45_000, 'done'));
  const waited = withWaitLogged(work, { step: 'loading', usualMs: 30_000, log: (line) => lines.push(line) });

  await jest.advanceTimersByTimeAsync(120_000);

  expect(await waited).toBe('done');
  expect(lines).toEqual([
    'progress: loading: 10.0 s so far, about 20 s left by its size',
    'progress: loading: 40.0 s so far',
  ]);
});

test.each([
  ['is found', 15_000, () => Promise.resolve(30_000), ['10.0 s so far, about 20 s left by its size']],
  ['fails', 15_000, () => Promise.reject(new Error('no listing')), ['10.0 s so far']],
  ['never comes', 15_000, () => new Promise<number>(() => undefined), ['10.0 s so far']],
  ['is not needed', 5_000, () => Promise.resolve(30_000), []],
])('a wait ends with its work if its estimate %s', async (_what, workMs, find, expected) => {
  jest.useFakeTimers();
  const lines: string[] = [];
  const usualMs = jest.fn<(ended: AbortSignal) => Promise<number>>(find);
  const work = new Promise((resolve) => setTimeout(resolve, workMs, 'done'));
  const waited = withWaitLogged(work, { step: 'loading', usualMs, log: (line) => lines.push(line) });

  await jest.advanceTimersByTimeAsync(120_000);

  expect(await waited).toBe('done');
  expect(lines).toEqual(expected.map((text) => `progress: loading: ${text}`));
  expect(usualMs.mock.calls.map(([ended]) => ended.aborted)).toEqual(expected.map(() => true));
});
