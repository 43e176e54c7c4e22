/** Plants executors that never end. The threads are real ones of Node, outside of Jest's modules. */
import { expect, test } from '@jest/globals';
import { historyOf, type SimulatedHistory } from '../history/history.ts';
import { search } from '../run/search.ts';
import { Threads } from '../run/threads.ts';

/** Milliseconds. It includes the start of a thread, beside other tests. */
const STANDSTILL_MS = 15_000;

function threadsWith(body: string): Threads {
  const executor = `module.exports.main = async () => { ${body} };`;
  return new Threads({ executor, operator: '', plugin: '' }, STANDSTILL_MS);
}

async function oneBackup(): Promise<SimulatedHistory> {
  return { ...(await historyOf(7, 'servers')), steps: [{ do: 'backUp' }] };
}

test('a program that keeps the clock busy is a violation, at the same point each time', async () => {
  await using threads = threadsWith('for (;;) await new Promise((resolve) => setTimeout(resolve, 1));');
  const history = await oneBackup();
  const [first, ...others] = await Promise.all(Array.from({ length: threads.size + 1 }, () => threads.play(history)));
  expect(first?.violations).toMatchObject([{ id: 'ends/busy-program', steps: 1 }]);
  expect(others.map(({ story }) => story)).toEqual(others.map(() => first?.story));
});

test('a program that never yields is a violation with its seed', async () => {
  await using threads = threadsWith('for (;;);');
  const { findings } = await search(threads, {
    firstSeed: 7,
    histories: 1,
    milliseconds: Infinity,
    site: 'servers',
    known: [],
  });
  expect([...findings.values()]).toMatchObject([{ violation: { id: 'ends/hangs' }, history: { seed: 7 } }]);
});

test('a failure of the simulation itself names the seed, and the next history gets a new thread', async () => {
  await using threads = threadsWith('');
  const history = await oneBackup();
  await expect(threads.play({ ...history, steps: [{ do: 'fly' }] })).rejects.toMatchObject({
    message: 'the simulation itself has failed with the seed 7',
    cause: { message: 'servers have no step fly' },
  });
  expect(await threads.play(history)).toMatchObject({ events: 1 });
});
