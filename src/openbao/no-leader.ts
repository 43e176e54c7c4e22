/** Why the given addresses have no leader, or more than one. */
import { Failure, type FailureCode, type FailureDetails } from '../base/failure.ts';
import { byPlace, flag, joinWords, words } from '../base/words.ts';
import type { ClusterAccess } from './node.ts';
import type { ServerState } from './state.ts';

/** The `reason` of {@link noLeader} if the standbys know a leader that is not among the addresses. */
export const LEADER_NOT_GIVEN = 'leader-not-given';

/** What to do about {@link hasLostQuorum}. */
export const LOST_QUORUM =
  'The quorum is lost: too many servers are empty. Keep the volumes of the others, which have the latest data, and ' +
  'initialize no server. The manual has the steps for a lost quorum.';

/** Whether no server leads, and those that have lost their data leave the others without a majority. */
export function hasLostQuorum(states: readonly ServerState[]): boolean {
  const count = (wanted: ServerState['role']): number => states.filter(({ role }) => role === wanted).length;
  return count('active') === 0 && count('standby') > 0 && count('uninitialized') * 2 >= states.length;
}

/** Why there is no active server among these. It has a `reason` only if all servers fail for that one. */
export function noLeader(
  given: readonly string[],
  states: readonly ServerState[],
  hints: ClusterAccess['hints'] = {},
): Failure {
  const { code, reason, hint: fix } = diagnose(given, states);
  const sentences = [fix, hints[code]].flatMap((each) => each || []);
  return new Failure(code, describeStates(states), { reason, hint: joinWords(sentences, ' ') || undefined });
}

/** One line for each server; only one if all fail in the same way, as without their CA. */
function describeStates(states: readonly ServerState[]): string {
  const [first, ...others] = states;
  const isAlike = others.every(({ role, description }) => role === 'unknown' && description === first?.description);
  if (first !== undefined && isAlike) return `${states.map(({ address }) => address).join(', ')}: ${first.description}`;
  const lines = states.map(({ address, description }) => `${address}: ${description}`);
  return ['none of these addresses is the leader', ...lines].join('\n  ');
}

function diagnose(
  given: readonly string[],
  states: readonly ServerState[],
): { readonly code: FailureCode } & FailureDetails {
  const standbys = states.filter(({ role }) => role === 'standby');
  if (hasLostQuorum(states)) return { code: 'no-leader', hint: LOST_QUORUM };
  if (standbys.length > 0) return { code: 'no-leader', ...whereToLook(given, standbys) };
  if (states.length > 0 && states.every(({ isRemoved }) => isRemoved))
    return { code: 'server-sealed', hint: words`Give the addresses of the members (${flag('address')}).` };
  if (states.some(({ role }) => role === 'sealed')) {
    return {
      code: 'server-sealed',
      hint: 'Unseal it, or check its log for why it does not unseal itself.',
    };
  }
  if (states.some(({ role }) => role === 'uninitialized')) {
    return {
      code: 'server-sealed',
      hint:
        'Initialize it only if it is new. ' +
        'If it had data, its volume was lost: recover the volume, or restore a backup.',
    };
  }
  const failures = states.flatMap(({ failure: each }) => each ?? []);
  // A wrong setting is permanent, so it is reported before a server that does not respond.
  const failure = failures.find(({ code }) => code === 'config') ?? failures[0];
  if (failure === undefined) return { code: 'server-unreachable' };
  const reason = failures.every((each) => each.reason === failure.reason) ? failure.reason : undefined;
  return { code: failure.code, reason, hint: failure.hintWords };
}

function whereToLook(given: readonly string[], standbys: readonly ServerState[]): FailureDetails {
  const known = standbys.map(({ leaderAddress }) => leaderAddress).find(Boolean);
  if (known === undefined || given.some((address) => URL.parse(address)?.host === URL.parse(known)?.host)) {
    const hint = joinWords([
      'An election is in progress, or the cluster has lost quorum. ',
      words`Check its ${byPlace({ kubernetes: 'pods', machine: 'servers' })}.`,
    ]);
    return { hint };
  }
  const hint = words`Add the address of the leader (${flag('address')}). The standbys know it as ${known}.`;
  return { hint, reason: LEADER_NOT_GIVEN };
}

/**
 * The error for servers that lead different clusters, or clones of one; undefined if all leaders are the same server.
 */
export function severalLeaders(states: readonly ServerState[]): Failure | undefined {
  const leaders = states.filter(({ role }) => role === 'active');
  const identities = new Set(leaders.map(({ clusterId, leaderAddress }) => [clusterId, leaderAddress].join()));
  if (identities.size < 2) return undefined;
  const lines = leaders.map(({ address, clusterId }) => `${address}: leads cluster ${clusterId ?? 'unknown'}`);
  return new Failure('config', ['these addresses belong to more than one cluster', ...lines].join('\n  '), {
    hint: words`Give only the servers of one cluster (${flag('address')}).`,
  });
}
