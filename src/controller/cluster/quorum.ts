import { command } from '../../advice/actions.ts';
import type { Finding } from '../../api/condition.ts';
import { absenceOf, type Member } from '../../model/members.ts';
import type { ReadContext } from '../model/context.ts';
import { stateOfMember } from '../model/openbao.ts';
import { isOutsider } from './outsiders.ts';

/** The members that are missing from the quorum, and those that still have the data. */
interface LostQuorum {
  readonly lost: readonly Member[];
  readonly survivors: readonly Member[];
}

/**
 * Finds the members of a lost quorum. Undefined while a majority has the data, or may be back in a moment. New members
 * of a scale-up have a leader.
 */
function findLostQuorum(all: readonly Member[]): LostQuorum | undefined {
  const members = all.filter(({ outsider }) => outsider !== true);
  const lost = members.filter(({ empty, down }) => empty || down);
  const survivors = members.filter((member) => member.serves && !lost.includes(member));
  const isLost = lost.length >= members.length / 2 && !members.some(({ active }) => active);
  return isLost && survivors.some(({ settled }) => settled) ? { lost, survivors } : undefined;
}

/**
 * Whether a majority of the Raft configuration runs with its data. If no leader serves then, the quorum is not why.
 * @param replicas the number of members, with those that have no pod
 */
export function runsMajority(members: readonly Member[], replicas: number): boolean {
  const peers = replicas - members.filter(({ outsider }) => outsider).length;
  return members.filter(({ serves, leaving, nodeLost }) => serves && !leaving && !nodeLost).length > peers / 2;
}

/**
 * Adds which members are outside the Raft configuration. If the quorum may be lost, also adds what only the servers
 * know: their Raft index, and whether a leader still leads. One that loses the quorum while it becomes active keeps its
 * label. One that cannot unseal at its start is labelled uninitialized, although it has data.
 */
export async function withRaftState(ctx: ReadContext, pods: readonly Member[]): Promise<readonly Member[]> {
  const { names, openbao, cluster } = ctx;
  const members = pods.map((member) => ({ ...member, outsider: isOutsider(ctx, member) }));
  const mayBeLost = findLostQuorum(members.map((member) => ({ ...member, active: false }))) !== undefined;
  const mayBeSealed = cluster.status?.initialized === true && members.some(({ empty }) => empty);
  if (!mayBeLost && !mayBeSealed) return members;
  const states = await openbao.readStates();
  return members.map((member) => {
    const state = stateOfMember(states, names, member.pod);
    return {
      ...member,
      // With a quorum, the label stays for the check of the leader, which reports why that member does not serve.
      active: member.active && !(mayBeLost && state?.role === 'standby'),
      empty: member.empty && state?.role !== 'sealed',
      raftIndex: state?.appliedIndex,
    };
  });
}

/**
 * `Stalled` for a cluster that has lost its quorum; undefined for any other.
 * @param caution why the survivors may not have the newest data
 */
export function quorumFinding(members: readonly Member[], caution?: string): Finding<'Stalled'> | undefined {
  const quorum = findLostQuorum(members);
  const [any] = members;
  if (quorum === undefined || any === undefined) return undefined;
  const { lost, survivors } = quorum;
  const rescue = command('rescue', { cluster: any.cluster }, any.namespace);
  const causes = lost.map((member) => {
    const why = absenceOf(member) ?? member.problem;
    return `${member.pod} ${member.empty ? 'is empty' : `is down${why ? ` (${why})` : ''}`}`;
  });
  const first = lost.every(({ empty }) => empty) ? 'Recover' : 'Bring the other members back, or else recover';
  const onBackups = caution === undefined ? ', and restore no backup' : `. ${caution}`;
  const message =
    `the quorum is lost: ${causes.join(', ')}. ${describeSurvivors(survivors)}. ` +
    `Delete no volume that has data${onBackups}. ` +
    `${first} from ${namesOf(survivors)} with ${rescue}`;
  return { type: 'Stalled', status: 'True', reason: 'QuorumLost', message };
}

function describeSurvivors(survivors: readonly Member[]): string {
  const all = `${namesOf(survivors)} still ${survivors.length === 1 ? 'has' : 'have'} the data`;
  const [newest] = survivors.toSorted((a, b) => (b.raftIndex ?? 0) - (a.raftIndex ?? 0));
  const isKnown = survivors.length > 1 && survivors.every(({ raftIndex }) => raftIndex !== undefined);
  return newest !== undefined && isKnown ? `${all}, and ${newest.pod} has the newest of theirs` : all;
}

function namesOf(members: readonly Member[]): string {
  return members.map(({ pod }) => pod).join(' and ');
}
