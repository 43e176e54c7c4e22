import { expect, test } from '@jest/globals';
import { refused } from '../openbao/refusal.ts';
import { readMountedEngines } from './engines.ts';

/** Reads a sandbox with the namespace `team/`, whose requests end as `respond` says. */
function readWithTeam(respond: () => Promise<unknown>, tainted = false) {
  const responses: Record<string, unknown> = {
    'sys/mounts': { data: { 'sys/': { uuid: 'a', type: 'system' } } },
    'sys/auth': { data: { 'token/': { uuid: 'b', type: 'token' } } },
    'sys/namespaces': { data: { keys: ['team/'], key_info: { 'team/': { tainted } } } },
  };
  const request = (_method: string, path: string) =>
    path.startsWith('team/') ? respond() : Promise.resolve(responses[path]);
  return readMountedEngines({ node: { request } as never, token: '', signal: new AbortController().signal });
}

const refusal = (status: number, error: string) => () =>
  Promise.reject(
    refused({
      server: 'sandbox',
      method: 'GET',
      path: 'sys/mounts',
      status,
      body: JSON.stringify({ errors: [error] }),
    }),
  );

test.each(['namespace is sealed', 'API access to this namespace has been locked by an administrator'])(
  'a namespace is closed if the server says "%s"',
  async (error) => {
    expect(await readWithTeam(refusal(503, error))).toMatchObject({ closedNamespaces: ['team/'], deadNamespaces: [] });
  },
);

test.each([false, true])('a namespace without mounts is dead, not closed (tainted: %s)', async (isTainted) => {
  expect(await readWithTeam(() => Promise.resolve(undefined), isTainted)).toMatchObject({
    namespaces: [''],
    closedNamespaces: [],
    deadNamespaces: [{ path: 'team/', isTainted }],
  });
});

test('any other error of a namespace does not pass for a seal', async () => {
  await expect(readWithTeam(refusal(500, 'internal error'))).rejects.toThrow('500 internal error');
});
