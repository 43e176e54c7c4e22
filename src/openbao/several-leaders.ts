import { Failure } from '../base/failure.ts';
import { flag, words } from '../base/words.ts';
import type { ServerState } from './state.ts';

/** The error for servers that lead different clusters, or clones of one; undefined if all leaders are the same server. */
export function severalLeaders(states: readonly ServerState[]): Failure | undefined {
  const leaders = states.filter(({ role }) => role === 'active');
  const identities = new Set(
    leaders.map(({ clusterId, leaderAddress }) => [clusterId, leaderAddress].join()),
  );
  if (identities.size < 2) return undefined;
  const lines = leaders.map(
    ({ address, clusterId }) => `${address}: leads cluster ${clusterId ?? 'unknown'}`,
  );
  return new Failure('config', ['these addresses belong to more than one cluster', ...lines].join('\n  '), {
    hint: words`Give only the servers of one cluster (${flag('address')}).`,
  });
}
