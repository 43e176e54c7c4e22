import { once } from 'node:events';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { OpenBaoNode } from './node.ts';
import { readState, type ServerState } from './state.ts';
import { ReplayServer } from './testing/replay-server.ts';

const signal = AbortSignal.timeout(60_000);

/** Reads the state of a server with these responses to `sys/health` and `sys/leader`. */
async function stateOf(health: unknown, leader: unknown = {}): Promise<ServerState> {
  const bodies: Record<string, unknown> = { 'sys/health': health, 'sys/leader': leader };
  await using server = await ReplayServer.start((_method, path) => ({ body: bodies[path] }));
  const node = new OpenBaoNode({ timeout: 5_000 }, server.address);
  try {
    return await readState(node, signal);
  } finally {
    node.close();
  }
}

const version = '2.6.2';
const leaderAddress = 'https://bao-0:8200';

test.each<[string, unknown, unknown, Partial<ServerState>]>([
  [
    'a leader',
    { initialized: true, version },
    { ha_enabled: true, is_self: true, leader_address: leaderAddress, raft_applied_index: 7 },
    { role: 'active', leaderAddress, appliedIndex: 7 },
  ],
  [
    'a standby',
    { initialized: true, standby: true, version },
    { ha_enabled: true, leader_address: leaderAddress, raft_applied_index: 7 },
    { role: 'standby', leaderAddress, appliedIndex: 7 },
  ],
  [
    'a standby during an election',
    { initialized: true, standby: true, version },
    { ha_enabled: true, raft_applied_index: 7 },
    { role: 'standby', description: 'is a standby without a leader' },
  ],
  ['a sealed server', { initialized: true, sealed: true, version }, {}, { role: 'sealed' }],
  ['one that is not initialized', { sealed: true, version }, {}, { role: 'uninitialized' }],
])('%s is known though Go leaves out fields that are false or empty', async (_what, health, leader, state) => {
  expect(await stateOf(health, leader)).toMatchObject(state);
});

test.each([
  ['an empty object', {}],
  ['a web page', '<html>Welcome</html>'],
  ['nothing', ''],
  ['null', 'null'],
  ['the version of something else', { version: '1.2.3' }],
])('%s is not a response of OpenBao', async (_what, body) => {
  const notOpenBao = { role: 'unknown', failure: { code: 'server-failed' } };
  expect(await stateOf(body)).toMatchObject({
    ...notOpenBao,
    description: 'its response to sys/health is not from OpenBao',
  });
  expect(await stateOf({ initialized: true, version }, body)).toMatchObject({
    ...notOpenBao,
    description: 'its response to sys/leader is not from OpenBao',
  });
});

test.each([
  ['a version with a command in it', { version: '2.6.2;echo x' }, {}],
  ['a long version', { version: '2'.repeat(65) }, {}],
  ['a cluster name with an escape sequence', { cluster_name: '\u001b[2J' }, {}],
  ['a leader address with a line break', {}, { leader_address: 'https://x:8200\necho x' }],
  ['a long leader address', {}, { leader_address: `https://${'x'.repeat(600)}` }],
])('%s is refused', async (_what, health, leader) => {
  const state = await stateOf({ initialized: true, version, ...health }, { ha_enabled: true, ...leader });
  expect(state).toMatchObject({
    role: 'unknown',
    description: expect.stringContaining('is not from OpenBao'),
  });
});

test('the state of a server may take only a few kB', async () => {
  const state = await stateOf({ initialized: true, version, padding: 'x'.repeat(10_000) });
  expect(state).toMatchObject({ description: expect.stringContaining('longer than 8192 bytes') });
});

test('paths are escaped and dot segments refused, also over a unix socket', async () => {
  const socketPath = join(tmpdir(), `node-test-${process.pid}.sock`);
  await using server = createServer(({ url }, response) => response.end(JSON.stringify(url)));
  await once(server.listen(socketPath), 'listening');
  const node = new OpenBaoNode({ timeout: 5_000, socketPath }, 'http://127.0.0.1:1');
  expect(await node.request('GET', 'kv/C#/a?b/50%/%2e%2e/a\\b', { query: { version: '1' } })).toBe(
    '/v1/kv/C%23/a%3Fb/50%25/%252e%252e/a%5Cb?version=1',
  );
  for (const path of ['kv/a/../b', 'kv/./b', '..']) {
    await expect(node.request('GET', path)).rejects.toMatchObject({ code: 'config' });
  }
  node.close();
});
