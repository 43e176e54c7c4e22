import { expect, test } from '@jest/globals';
import type { ServerState } from './state.ts';
import { ReplayServer } from './testing/replay-server.ts';
import { waitUntilRestored, whatIsMissing } from './wait-until-restored.ts';

const server = (role: ServerState['role'], more: Partial<ServerState> = {}): ServerState => ({
  address: 'https://bao',
  role,
  description: '',
  clusterId: 'one',
  ...more,
});

test.each<[string, ServerState[], RegExp | undefined]>([
  ['one active server alone', [server('active')], undefined],
  ['an active one and its standbys', [server('standby'), server('active'), server('standby')], undefined],
  ['a sealed one', [server('active'), server('sealed')], /1 of 2 servers are not back/],
  ['a silent one', [server('active'), server('unknown')], /1 of 2 servers are not back/],
  ['standbys alone', [server('standby'), server('standby')], /there is no leader/],
  ['two active ones', [server('active'), server('active')], /more than one/],
  ['two clusters', [server('active'), server('standby', { clusterId: 'two' })], /different clusters/],
])('%s', (_what, states, missing) => {
  const problem = whatIsMissing(states);
  if (missing) expect(problem).toMatch(missing);
  else expect(problem).toBeUndefined();
});

test.each([
  ['vault', { version: '2.0.1', enterprise: false }],
  ['bao', { version: '2.6.2' }],
])('a sealed server is unsealed with its own program: %s', async (program, health) => {
  const body = { initialized: true, sealed: true, type: 'shamir', ...health };
  await using sealed = await ReplayServer.start(() => ({ body }));
  const cluster = { addresses: [sealed.address], timeout: 5_000 };
  const waiting = waitUntilRestored(
    cluster,
    { marker: undefined },
    { timeout: 0, signal: AbortSignal.timeout(60_000) },
  );
  await expect(waiting).rejects.toThrow(`: ${program} operator unseal -address=${sealed.address}`);
});
