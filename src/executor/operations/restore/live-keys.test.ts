import { afterEach, expect, jest, test } from '@jest/globals';
import { describeKeyChanges } from '../../../api/key-changes.ts';
import { DEFAULT_SNAPSHOT_LIMITS } from '../../../openbao/limits.ts';
import { ReplayServer } from '../../../openbao/testing/replay-server.ts';
import { type LiveKeysInput, readLiveKeys } from './live-keys.ts';

afterEach(() => void jest.restoreAllMocks());

/** What the plan of a restore says about live keys that were not read. */
async function planAbout(): Promise<string[]> {
  await using server = await ReplayServer.start(() => ({ body: {} }));
  const input: LiveKeysInput = {
    cluster: { addresses: [server.address], timeout: 5_000 },
    credentials: () => ({ kind: 'token', token: 's.token' }),
    limits: DEFAULT_SNAPSHOT_LIMITS,
    facts: { bytes: 0 },
    signal: new AbortController().signal,
  };
  const sides = { backup: { clusterId: 'a', entries: new Map() }, live: { clusterId: 'a' } };
  const { notCompared } = await readLiveKeys(input, sides);
  return describeKeyChanges({ changes: [], notCompared });
}

test('a restore continues without the live keys if no snapshot comes in time', async () => {
  jest.spyOn(AbortSignal, 'timeout').mockReturnValueOnce(AbortSignal.abort());
  expect(await planAbout()).toEqual([
    expect.stringMatching(/^The live keys were not compared: the server sent no snapshot within /),
  ]);
});
