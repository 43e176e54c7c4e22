import { expect, test } from '@jest/globals';
import type { Words } from '../../base/words.ts';
import { findAppliedCluster } from './find-cluster.ts';

/** @param observed the generation in the status at each request; the last one stays */
async function find(...observed: number[]): Promise<object> {
  const lines: string[] = [];
  let requests = 0;
  const list = (): Promise<object[]> => {
    const observedGeneration = observed[requests++] ?? observed.at(-1);
    return Promise.resolve([{ metadata: { name: 'bao', generation: 2 }, status: { observedGeneration } }]);
  };
  const progress = {
    log: (line: Words) => void lines.push(String(line)),
    signal: new AbortController().signal,
  };
  const access = { client: { list }, namespace: 'a' } as never;
  const { status } = await findAppliedCluster(access, undefined, progress, () => Promise.resolve());
  return { ...status, requests, lines };
}

test('a spec that was applied costs no wait', async () => {
  expect(await find(2)).toEqual({ observedGeneration: 2, requests: 1, lines: [] });
});

test('right after a change, it waits for the operator', async () => {
  expect(await find(1, 1, 2)).toEqual({ observedGeneration: 2, requests: 3, lines: [] });
});

test('without an operator, it continues with a warning', async () => {
  expect(await find(1)).toMatchObject({ lines: [expect.stringContaining('may use the earlier target')] });
});
