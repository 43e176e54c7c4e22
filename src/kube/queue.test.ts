import { expect, test } from '@jest/globals';
import type { Clock } from './clock.ts';
import { WorkQueue } from './queue.ts';

/** A clock that only the test advances. */
class ManualClock implements Clock {
  #now = 0;
  #timers: { at: number; then: () => void }[] = [];
  now(): number {
    return this.#now;
  }
  after(milliseconds: number, then: () => void): () => void {
    const timer = { at: this.#now + milliseconds, then };
    this.#timers.push(timer);
    return () => (this.#timers = this.#timers.filter((other) => other !== timer));
  }
  async move(milliseconds: number): Promise<void> {
    this.#now += milliseconds;
    const due = this.#timers.filter(({ at }) => at <= this.#now);
    this.#timers = this.#timers.filter(({ at }) => at > this.#now);
    for (const { then } of due) then();
    await settled();
  }
}

/** Lets all promises settle that can. */
const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** A queue whose runs the test completes. */
function queueOf(workers: number): {
  queue: WorkQueue;
  clock: ManualClock;
  runs: string[];
  end: (key: string, outcome?: number | Error) => Promise<void>;
} {
  const clock = new ManualClock();
  const runs: string[] = [];
  const open = new Map<string, PromiseWithResolvers<number | undefined>>();
  const queue = new WorkQueue({
    workers,
    clock,
    random: () => 0,
    backoff: { first: 1_000, longest: 3_000 },
    work: (key) => {
      runs.push(key);
      if (open.has(key)) throw new Error(`${key} runs twice`);
      const run = Promise.withResolvers<number | undefined>();
      open.set(key, run);
      return run.promise;
    },
  });
  queue.start();
  const end = async (key: string, outcome?: number | Error): Promise<void> => {
    const run = open.get(key);
    open.delete(key);
    if (outcome instanceof Error) run?.reject(outcome);
    else run?.resolve(outcome);
    await settled();
  };
  return { queue, clock, runs, end };
}

test('a key that is added during its run is run once more afterwards', async () => {
  const { queue, runs, end } = queueOf(2);
  for (let i = 0; i < 3; i += 1) queue.add('a');
  expect(runs).toEqual(['a']);
  await end('a');
  expect(runs).toEqual(['a', 'a']);
  await end('a');
  expect(runs).toEqual(['a', 'a']);
});

test('a slow key does not block others while workers are free', async () => {
  const { queue, runs, end } = queueOf(2);
  for (const key of ['a', 'b', 'c', 'd']) queue.add(key);
  expect([runs, queue.depth]).toEqual([['a', 'b'], 2]);
  await end('b');
  await end('c');
  expect(runs).toEqual(['a', 'b', 'c', 'd']);
});

test('the earliest of several delays wins, and a run cancels the pending one', async () => {
  const { queue, clock, runs, end } = queueOf(1);
  queue.add('a', 5_000);
  queue.add('a', 1_000);
  queue.add('a', 9_000);
  await clock.move(1_000);
  expect(runs).toEqual(['a']);
  await end('a', 60_000);
  queue.add('a');
  await end('a');
  await clock.move(100_000);
  expect(runs).toEqual(['a', 'a']);
});

test('failures back off up to a limit, and a success resets the backoff', async () => {
  const { queue, clock, runs, end } = queueOf(1);
  queue.add('a');
  for (const pause of [1_000, 2_000, 3_000, 3_000]) {
    const before = runs.length;
    await end('a', new Error('no'));
    await clock.move(pause - 1);
    expect(runs).toHaveLength(before);
    await clock.move(1);
    expect(runs).toHaveLength(before + 1);
  }
  await end('a');
  queue.add('a');
  await end('a', new Error('no'));
  await clock.move(1_000);
  expect(runs).toHaveLength(7);
});

test('stopping waits for running work and starts no more', async () => {
  const { queue, clock, runs, end } = queueOf(1);
  queue.add('a');
  queue.add('b');
  queue.add('c', 10);
  let stopped = false;
  const stop = queue.stop().then(() => (stopped = true));
  await settled();
  expect(stopped).toBe(false);
  await end('a', 5);
  await stop;
  await clock.move(1_000);
  expect(runs).toEqual(['a']);
});
