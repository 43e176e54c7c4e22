import { expect, jest, test } from '@jest/globals';
import * as time from '../../base/time.ts';

const readKubectl = jest.fn<(args: readonly string[], signal: AbortSignal) => Promise<string>>();
jest.unstable_mockModule('../connection/kubectl.ts', () => ({ readKubectl }));
jest.unstable_mockModule('../../base/time.ts', () => ({
  ...time,
  sleep: (_ms: number, signal: AbortSignal) => time.sleep(0, signal),
}));
const { withProgressOf } = await import('./relay-progress.ts');

const access = { flags: ['--namespace=team'] };

test('each line of progress is shown once, and no other line or error of kubectl', async () => {
  const lastLines = ['error: pods/log is forbidden', 'progress: 1 GB', 'progress: 1 GB', 'sending', 'progress: 2 GB'];
  const wait = Promise.withResolvers<string>();
  readKubectl.mockImplementation(() => {
    if (lastLines.length === 0) wait.resolve('done');
    return Promise.resolve(`${lastLines.shift() ?? ''}\n`);
  });
  const log = jest.fn();

  expect(await withProgressOf(access, () => 'nightly', log, wait.promise)).toBe('done');

  expect(log.mock.calls).toEqual([['progress: 1 GB'], ['progress: 2 GB']]);
  const [args, signal] = readKubectl.mock.lastCall ?? [];
  expect(args).toEqual(expect.arrayContaining(['job/nightly', '--namespace=team']));
  expect(signal?.aborted).toBe(true);
});

test('a kubectl that cannot be started does not end the wait', async () => {
  const wait = Promise.withResolvers<string>();
  readKubectl.mockImplementation(() => {
    setImmediate(wait.resolve, 'done');
    return Promise.reject(new Error('spawn kubectl ENOENT'));
  });
  expect(await withProgressOf(access, () => 'nightly', jest.fn(), wait.promise)).toBe('done');
});
