import { expect, test } from '@jest/globals';
import { createLogger } from '../telemetry/log.ts';
import type { KubeClient } from './client.ts';
import { KubeFailure, SilenceError } from './failure.ts';
import { Informer } from './informer.ts';
import { ConfigMap } from './kinds.ts';

/** One watch: it fails after some seconds, either before or after the server has accepted it. */
interface Watch {
  readonly accepted: boolean;
  readonly seconds: number;
  readonly error: Error;
}

const unreachable = (cause: Error): Error =>
  KubeFailure.unreachable('watch ConfigMap', new URL('https://localhost'), cause);
const reset: Watch = { accepted: true, seconds: 60, error: unreachable(new Error('connection reset')) };
const timeout: Watch = { accepted: false, seconds: 10.1, error: unreachable(new Error('no connection')) };
const silence: Watch = { accepted: true, seconds: 150, error: unreachable(new SilenceError('no data')) };
const busy: Watch = {
  accepted: false,
  seconds: 0,
  error: KubeFailure.refused('watch ConfigMap', { code: 429, details: { retryAfterSeconds: 10 } }),
};

/** Runs an informer through these watches on a simulated clock. Every list has other data under the same version. */
async function simulate(...watches: Watch[]): Promise<{ calls: string[]; pauses: number[]; text: unknown }> {
  const stop = new AbortController();
  const calls: string[] = [];
  const pauses: number[] = [];
  let now = 0;
  const fail = ({ seconds, error }: Watch): Promise<never> => {
    now += seconds * 1_000;
    return Promise.reject(error);
  };
  const client = {
    snapshot() {
      calls.push('list');
      const metadata = { namespace: 'a', name: 'note', resourceVersion: '7' };
      const data = { text: `list ${calls.filter((call) => call === 'list').length}` };
      return Promise.resolve({ items: [{ metadata, data }], resourceVersion: '7' });
    },
    watch() {
      calls.push('watch');
      if (watches.length === 0) stop.abort();
      const watch = watches.shift() ?? timeout;
      const events = { [Symbol.asyncIterator]: () => ({ next: () => fail(watch) }) };
      return watch.accepted ? Promise.resolve(events) : fail(watch);
    },
  };
  const sleep = (pause: number): Promise<void> => Promise.resolve(void pauses.push(pause));
  const options = { log: createLogger('silent'), time: { now: () => now, sleep } };
  const informer = new Informer(client as unknown as KubeClient, ConfigMap, options);
  await informer.run(stop.signal);
  return { calls, pauses, text: informer.get('a/note')?.data?.text };
}

test('resumes a steady watch that was reset, without a list or a pause', async () => {
  expect(await simulate(reset, reset)).toMatchObject({
    calls: ['list', 'watch', 'watch', 'watch'],
    pauses: [0, 0],
  });
});

test('lists again after connections have timed out, and backs off', async () => {
  const { calls, pauses } = await simulate(reset, timeout);
  expect(calls).toEqual(['list', 'watch', 'watch', 'list', 'watch']);
  expect(pauses[1]).toBeGreaterThan(0);
});

test('lists again after a silent watch, and takes other data under a known version', async () => {
  expect(await simulate(silence)).toMatchObject({
    calls: ['list', 'watch', 'list', 'watch'],
    text: 'list 2',
  });
});

test('after 429 waits for Retry-After and repeats only the watch', async () => {
  expect(await simulate(busy, busy, busy)).toMatchObject({
    calls: ['list', 'watch', 'watch', 'watch', 'watch'],
    pauses: [10_000, 10_000, 10_000],
  });
});
