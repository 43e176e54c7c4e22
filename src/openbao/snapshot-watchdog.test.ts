import { expect, test } from '@jest/globals';
import { OpenBaoNode } from './node.ts';
import { LEADER, type ServerRole, STANDBY } from './role.ts';
import { watchRole } from './snapshot-watchdog.ts';
import { ReplayServer } from './testing/replay-server.ts';

const leads = { ha_enabled: true, is_self: true, leader_address: 'https://bao-0:8200' };
const follows = { ha_enabled: true, leader_address: 'https://bao-0:8200' };
const knowsNoLeader = { ha_enabled: true };

/**
 * Watches a server that gives these responses to `sys/leader`, one after the other. Returns how often it had its role.
 */
async function watch(role: ServerRole, responses: readonly object[]): Promise<{ yes: number; end: unknown }> {
  const left = [...responses];
  const over = new AbortController();
  await using server = await ReplayServer.start(() => {
    const body = left.shift();
    if (left.length === 0) setImmediate(() => over.abort());
    return { body };
  });
  const node = new OpenBaoNode({ timeout: 60_000 }, server.address);
  let yes = 0;
  const end = await watchRole(node, role, () => (yes += 1), over.signal).catch((error: unknown) => error);
  return { yes, end };
}

test('a standby that knows no leader is as good as silent: it may have been elected, and wait for its reader', async () => {
  expect(await watch(STANDBY, [follows, knowsNoLeader, follows, {}])).toEqual({ yes: 2, end: undefined });
});

test.each<[string, ServerRole, object[]]>([
  ['lost the leadership', LEADER, [leads, follows, {}]],
  ['became leader', STANDBY, [follows, leads, {}]],
])('a server that %s is reported at once', async (description, role, responses) => {
  const end = { code: 'no-leader', message: expect.stringContaining(description) };
  expect(await watch(role, responses)).toMatchObject({ yes: 1, end });
});
