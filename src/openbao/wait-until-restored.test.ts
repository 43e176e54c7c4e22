import { expect, test } from '@jest/globals';
import type { ServerState } from './state.ts';
import { whatIsMissing } from './wait-until-restored.ts';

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
