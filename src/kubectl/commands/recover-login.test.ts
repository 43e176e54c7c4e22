import { expect, jest, test } from '@jest/globals';
import * as time from '../../base/time.ts';

// The wait for the operator would take 90 seconds.
jest.unstable_mockModule('../../base/time.ts', () => ({ ...time, sleep: () => Promise.resolve() }));
const { administratorLogin } = await import('./recover-login.ts');

test.each([
  ['has no password', { data: {} }],
  ['is missing, and the operator has not created it again', undefined],
])('the hint names no flag of login if the Secret %s', async (problem, secret) => {
  const cluster = { metadata: { namespace: 'a', name: 'bao' }, status: { awaitsFirstLogin: true } };
  const client = {
    get: ({ kind }: { kind: string }) => Promise.resolve(kind === 'Secret' ? secret : cluster),
  };
  const progress = { log: () => undefined, signal: new AbortController().signal };
  const result = administratorLogin({ client, typed: ['--namespace=a'] } as never, cluster as never, progress).catch(
    (error: unknown) => error,
  );
  expect(await result).toMatchObject({
    message: `you have no token for OpenBao, and Secret bao-admin ${problem}`,
    hint: expect.stringContaining('in the shell of `kubectl openbao login bao --namespace=a`'),
  });
});
