import { command } from '../../advice/actions.ts';
import { isAboutCertificate } from '../../base/network.ts';
import { haveCompatibleHeartbeats } from '../../model/image-version.ts';
import type { Member } from '../../model/members.ts';
import { type ClusterNames, memberNames } from '../../model/names.ts';
import type { ServerState } from '../../openbao/state.ts';
import type { Replication } from '../model/openbao.ts';
import { STEP_TIMEOUT_MS } from '../model/rollout.ts';

/**
 * The next outdated member to replace, or undefined if none may be replaced now.
 *
 * An idle member is replaced at once: the new spec may fix it. The others are replaced one at a time, and only while
 * all are ready, so that the quorum is kept. The leader is last: it steps down once, and an updated member takes over.
 */
export function nextToReplace(members: readonly Member[], replicas: number, now: Date): Member | undefined {
  const old = members.filter(({ current }) => !current);
  // If an updated member does not start, the new spec may be wrong: give the others time to recover as they are.
  const isDoubtful = members.some(({ current, ready, leaving, empty }) => current && !(ready || leaving || empty));
  const idle = old
    .filter((member) => member.idle && !member.leaving)
    .find(({ since }) => !isDoubtful || now.getTime() - since.getTime() > STEP_TIMEOUT_MS);
  if (idle !== undefined) return idle;
  const broken = old.find(({ ready }) => !ready);
  const well = members.filter(({ ready, leaving }) => ready && !leaving).length;
  // Replacing a member that is not ready does not affect the quorum.
  if (broken !== undefined && well >= replicas - 1) return broken.leaving ? undefined : broken;
  if (well < replicas) return undefined;
  return old.find(({ active }) => !active) ?? old[0];
}

/** What the replacement of members waits for. */
export interface Wait {
  readonly reason: string;
  /** What to do if it lasts; undefined if it always ends by itself. */
  readonly fix?: string;
  /** Whether to check again soon, since nothing in Kubernetes changes when it is over. */
  readonly isPolled: boolean;
  /** The reason of `Stalled`, for a wait that is reported at once. */
  readonly stalls?: 'LastCopy' | 'HandOverFailed';
}

/** Which member is replaced next. */
export interface MemberChoice {
  readonly member?: Member;
  /** The leader, if it has to step down before that. */
  readonly stepsDown?: string;
  readonly wait?: Wait | undefined;
}

/**
 * Chooses the next member to replace when all are ready. A member can be replaced if all others have the data and are
 * voters. Its own state does not matter, unless it is about to become a voter. The leader is last, and steps down
 * first, which interrupts clients less than its termination.
 */
export function chooseMember(members: readonly Member[], replication: Replication): MemberChoice {
  const { lagging, peers } = replication;
  const leader = leaderOf(members, peers);
  const leading = members.find(({ pod }) => pod === leader);
  const old = members.filter(({ current }) => !current);
  const followers = old.filter(({ pod }) => pod !== leader);
  const candidates = (followers.length > 0 ? followers : old).map((member) => {
    const others = members.filter(({ pod }) => pod !== member.pod);
    const voteless = [...others, ...(isJoining(member, leading, replication) ? [member] : [])];
    return { member, wait: whoLags(others, lagging) ?? whoCannotVote(voteless, leading, peers) };
  });
  const next = candidates.find(({ wait }) => wait === undefined);
  if (next === undefined) return { wait: candidates[0]?.wait };
  // Without a login, the leader steps down by itself when its pod is deleted.
  if (peers === undefined || next.member.pod !== leader) return { member: next.member };
  const reason = `${leader} has to step down as leader first`;
  return { stepsDown: leader, wait: { reason, fix: 'See the logs of the members', isPolled: true } };
}

/** The name of the leader. OpenBao's response comes first: the labels of a pod may be stale or missing. */
function leaderOf(members: readonly Member[], peers: Replication['peers']): string | undefined {
  return peers?.find((peer) => peer.leader)?.node_id ?? members.find(({ active }) => active)?.pod;
}

function whoLags(others: readonly Member[], lagging: Replication['lagging']): Wait | undefined {
  for (const member of others) {
    const state = lagging.get(member.pod);
    if (state === undefined || awaitsCertificate(member, state)) continue;
    const restart = command('deletePods', { pods: [member.pod] }, member.namespace);
    return { reason: lagOf(state), fix: `See the log of ${member.pod}. To restart it: ${restart}`, isPolled: true };
  }
  return undefined;
}

/** Whether a member that follows the leader gets its vote within seconds. */
function isJoining(member: Member, leading: Member | undefined, { lagging, peers }: Replication): boolean {
  if (leading === undefined) return false;
  const peer = peers?.find(({ node_id: id }) => id === member.pod);
  return peer?.voter === false && !lagging.has(member.pod) && haveCompatibleHeartbeats(member.version, leading.version);
}

function whoCannotVote(
  members: readonly Member[],
  leading: Member | undefined,
  peers: Replication['peers'],
): Wait | undefined {
  if (peers === undefined) return undefined;
  const silent = members.find(({ pod }) => !peers.some(({ node_id: id, voter }) => voter && id === pod));
  if (silent === undefined) return undefined;
  const { pod, namespace, version = '' } = silent;
  const leaderVersion = leading?.version ?? '';
  const fix = haveCompatibleHeartbeats(leaderVersion, version)
    ? `See the log of the leader. To restart ${pod}: ${command('deletePods', { pods: [pod] }, namespace)}`
    : `The leader runs OpenBao ${leaderVersion} and does not receive heartbeats of ${version}. ` +
      `Set spec.version back to ${leaderVersion} until ` +
      `${pod} is a voter, then to ${version} again`;
  return { reason: `${pod} is not a voter yet`, fix, isPolled: true };
}

/** Describes a member that is behind. */
export function lagOf({ address, appliedIndex, description }: ServerState): string {
  return `${address} ${appliedIndex === undefined ? description : 'is catching up'}`;
}

/**
 * Whether a member is unreachable only because of its certificate, which its replacement renews. Updated members do not
 * count: if their certificate is not trusted either, replacing others would not help.
 */
function awaitsCertificate({ current }: Member, { failure }: ServerState): boolean {
  return !current && isAboutCertificate(failure);
}

/** What to wait for when a member is missing or not ready, so that no other can be replaced. */
export function whatToWaitFor(
  { namespace, members: set }: Pick<ClusterNames, 'namespace' | 'members'>,
  members: readonly Member[],
  replicas: number,
): Wait {
  const leaving = members.find((member) => member.leaving);
  if (leaving !== undefined) {
    return {
      reason: `${leaving.pod} is still terminating`,
      fix:
        'If its node is lost, make sure that the node is off. ' +
        `Then run ${command('deletePods', { pods: [leaving.pod], force: true }, namespace)}`,
      isPolled: false,
    };
  }
  const unready = members.find(({ ready }) => !ready);
  if (unready !== undefined) {
    const why = unready.problem ?? 'see its log';
    return {
      reason: `${unready.pod} is not ready: ${why}`,
      fix: 'Fix that, or undo the last change of the spec',
      isPolled: false,
    };
  }
  const absent = memberNames(set, replicas).find((name) => !members.some(({ pod }) => pod === name)) ?? set;
  return {
    reason: `${absent} has no pod`,
    fix: `See ${command('describe', { kind: 'statefulset', name: set }, namespace)}`,
    isPolled: false,
  };
}

/** Whether a cluster keeps its data and its quorum when a member is deleted together with its volume. */
export function canLose(pod: string, members: readonly string[], { lagging, peers = [] }: Replication): boolean {
  const voters = peers.filter(({ voter }) => voter).map(({ node_id: id }) => id);
  const holders = voters.filter((id) => id !== pod && members.includes(id) && !lagging.has(id));
  if (peers.some(({ node_id: id }) => id === pod)) return holders.length > voters.length / 2;
  // A member that is not a peer may have another cluster's data, unless it is uninitialized.
  return peers.length > 0 && lagging.get(pod)?.role === 'uninitialized';
}
