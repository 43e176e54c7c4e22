import * as z from 'zod';
import { command } from '../../advice/actions.ts';
import type { Finding } from '../../api/condition.ts';
import { Failure } from '../../base/failure.ts';
import { type ClusterNames, memberNames, RAFT_PORT } from '../../model/names.ts';
import { isRefusedFor } from '../../openbao/refusal.ts';
import type { ServerState } from '../../openbao/state.ts';
import type { Peer, SendToLeader } from '../model/openbao.ts';

const configurationSchema = z.object({
  data: z.object({
    config: z.object({
      // Go may leave out what is false.
      servers: z.array(
        z.object({
          node_id: z.string(),
          leader: z.boolean().default(false),
          voter: z.boolean().default(false),
        }),
      ),
    }),
  }),
});

/** All servers of the Raft cluster. */
export async function readPeers(send: SendToLeader): Promise<Peer[]> {
  return configurationSchema.parse(await send('GET', 'sys/storage/raft/configuration')).data.config.servers;
}

/** Asks the leader, which is given by its name, to step down. */
export type StepDown = (leader: string) => Promise<void>;

/**
 * Gives members their votes that were taken by a blue/green upgrade. OpenBao remembers by name who was demoted, also
 * when that member has left, and a restore brings the list back.
 */
export async function giveVotes(send: SendToLeader, members: readonly string[], peers: readonly Peer[]): Promise<void> {
  for (const { node_id: id, voter } of peers) {
    if (voter || !members.includes(id)) continue;
    await send('POST', 'sys/storage/raft/promote', { server_id: id }).catch((error: unknown) => {
      // One that has joined a moment ago is on no list, and gets its vote by itself.
      if (!(error instanceof Failure) || error.code !== 'server-failed') throw error;
    });
  }
}

/** Condition for whether all running members belong to one Raft cluster. */
export const MEMBERS_JOINED = 'MembersJoined';

/** The ready members that are not in the Raft cluster. Peers with none of their names do not show which. */
export function outsidersAmong(ready: readonly string[], peers: readonly Peer[]): string[] {
  const outsiders = ready.filter((member) => !peers.some(({ node_id: id }) => id === member));
  return outsiders.length === ready.length ? [] : outsiders;
}

/**
 * Whether members that are ready belong to the Raft cluster. One that was taken out looks ready, and never joins again.
 * @param voters the members that are to have a vote
 */
export function joinedFinding(
  ready: readonly string[],
  peers: readonly Peer[],
  voters: readonly string[] = [],
): Finding {
  const type = MEMBERS_JOINED;
  const outsiders = outsidersAmong(ready, peers);
  const voteless = voters.filter((member) => peers.some(({ node_id: id, voter }) => id === member && !voter));
  if (outsiders.length === 0 && voteless.length > 0) {
    const message =
      `${voteless.join(' and ')}: no vote yet. ` + 'OpenBao gives it to a new member that has kept up for ten seconds';
    return { type, status: 'Unknown', reason: 'AwaitingVote', message };
  }
  if (outsiders.length === 0) {
    return {
      type,
      status: 'True',
      reason: 'Joined',
      message: 'all members that are ready belong to the Raft cluster',
    };
  }
  const message =
    `${outsiders.join(' and ')}: running, but not in the leader's Raft cluster, as after a removal. ` +
    'With an empty volume a member rejoins. Keep its disk, which may have data that the leader lacks: ' +
    'set the reclaim policy of the PersistentVolume to Retain, then delete claim and pod';
  return { type, status: 'False', reason: 'NotJoined', message };
}

/**
 * Reports members that look ready and get no data from the leader, as behind a network fault that Kubernetes does not
 * notice.
 */
export function behindFinding(namespace: string, behind: readonly string[]): Finding | undefined {
  const [first] = behind;
  if (first === undefined) return undefined;
  const message =
    `${behind.join(' and ')}: behind the leader, and no help to the quorum. Drain no node. ` +
    'If this lasts, check that members reach ' +
    `each other at port ${RAFT_PORT}, and see ${command('showPodLog', { pod: first }, namespace)}`;
  return { type: MEMBERS_JOINED, status: 'Unknown', reason: 'Behind', message };
}

/**
 * Milliseconds in which a peer that was taken out can come back: OpenBao's autopilot looks every 2 s who is there, and
 * then gives a vote to one that joined lately, though it may have left meanwhile.
 */
const AUTOPILOT_MS = 5_000;

/**
 * Takes members beyond the first `replicas` out of the Raft cluster, which has to be done before their pods go: a peer
 * that is gone for good still counts for the majority. None is taken out before all that stay have a vote, since it may
 * be what makes the majority. If one of them leads, it steps down after the others have left, so that none of them
 * succeeds it.
 * @param means `wait` takes milliseconds
 * @returns what has to come first; undefined when none of them is a peer any more
 */
export async function removePeers(
  send: SendToLeader,
  names: ClusterNames,
  replicas: number,
  { wait, stepDown }: { readonly wait: (milliseconds: number) => Promise<void>; readonly stepDown: StepDown },
): Promise<string | undefined> {
  const isLeaving = ({ node_id: id }: Peer): boolean => ordinalOf(names, id) >= replicas;
  const peers = await readPeers(send);
  const leaving = peers.filter(isLeaving);
  if (leaving.length === 0) return undefined;
  const voters = new Set(peers.filter(({ voter }) => voter).map(({ node_id: id }) => id));
  const nonVoter = memberNames(names.members, replicas).find((member) => !voters.has(member));
  if (nonVoter !== undefined) return `${nonVoter} to become a voter`;
  const leader = leaving.find((peer) => peer.leader);
  for (const { node_id: id } of leaving.filter((peer) => peer !== leader))
    await send('POST', 'sys/storage/raft/remove-peer', { server_id: id });
  if (leader !== undefined) {
    await stepDown(leader.node_id);
    return `${leader.node_id} to step down as leader`;
  }
  await wait(AUTOPILOT_MS);
  const back = (await readPeers(send)).find(isLeaving);
  return back && `${back.node_id} to leave the Raft cluster`;
}

/** Place of a member among its pods; -1 for a server that is none of these, and is left alone. */
function ordinalOf({ members }: ClusterNames, id: string): number {
  const ordinal = id.startsWith(`${members}-`) ? id.slice(members.length + 1) : '';
  return /^\d+$/.test(ordinal) ? Number(ordinal) : -1;
}

/** The next request to the Raft cluster. */
export interface RaftStep {
  readonly action: 'promote' | 'demote' | 'step-down' | 'remove-peer';
  /** The members concerned; none for a step-down, which the leader is asked for. */
  readonly ids: readonly string[];
}

/**
 * The next step of handing the leadership to the members `to`; undefined when one of them leads.
 *
 * First all of them may vote, then the others may not any more but the leader, so that none but the new ones can
 * succeed it. Until then the others could continue as if nothing had happened.
 */
export function stepToLead(to: readonly string[], peers: readonly Peer[]): RaftStep | undefined {
  const leader = peers.find((peer) => peer.leader);
  if (leader !== undefined && to.includes(leader.node_id)) return undefined;
  const pick = (wanted: (peer: Peer) => boolean): string[] => peers.filter(wanted).map(({ node_id: id }) => id);
  const nonVoters = pick(({ node_id: id, voter }) => to.includes(id) && !voter);
  if (nonVoters.length > 0) return { action: 'promote', ids: nonVoters };
  const rivals = pick(({ node_id: id, voter, leader: leads }) => !to.includes(id) && voter && !leads);
  return rivals.length > 0 ? { action: 'demote', ids: rivals } : { action: 'step-down', ids: [] };
}

/**
 * The step that takes the votes of the members `to` away while they may not take over; undefined when they have none.
 */
export function stepToWait(to: readonly string[], peers: readonly Peer[]): RaftStep | undefined {
  const voters = peers.filter(({ node_id: id, voter, leader }) => voter && !leader && to.includes(id));
  return voters.length === 0 ? undefined : { action: 'demote', ids: voters.map(({ node_id: id }) => id) };
}

/**
 * The peers that decide whether new members may lead: these and the leader. Others that are old may be down for long.
 */
export function decidingPeers(to: readonly string[], peers: readonly Peer[]): Peer[] {
  return peers.filter(({ node_id: id, leader }) => leader || to.includes(id));
}

/** The next step of removing the members `from`; undefined when none of them is a peer. */
export function stepToLeave(
  from: readonly string[],
  to: readonly string[],
  peers: readonly Peer[],
): RaftStep | undefined {
  const ids = peers.map(({ node_id: id }) => id).filter((id) => from.includes(id));
  if (ids.length === 0) return undefined;
  const leader = peers.find((peer) => peer.leader);
  const leads = leader !== undefined && from.includes(leader.node_id);
  // Those that stay may have lost their votes to the ones that go.
  const nonVoters = peers.filter(({ node_id: id, voter }) => to.includes(id) && !voter).map(({ node_id: id }) => id);
  if (!leads && nonVoters.length > 0) return { action: 'promote', ids: nonVoters };
  return leads ? stepToLead(to, peers) : { action: 'remove-peer', ids };
}

/** Takes a step if there is one, and describes it. What autopilot does with it takes some seconds. */
export async function performRaftStep(
  send: SendToLeader,
  next: (peers: readonly Peer[]) => RaftStep | undefined,
  stepDown: StepDown,
): Promise<string | undefined> {
  const peers = await readPeers(send);
  const step = next(peers);
  if (step === undefined) return undefined;
  const leader = peers.find((peer) => peer.leader);
  if (step.action === 'step-down' && leader !== undefined) await stepDown(leader.node_id);
  for (const id of step.ids) {
    try {
      await send('POST', `sys/storage/raft/${step.action}`, { server_id: id });
    } catch (error) {
      // Autopilot has noted the change, and has not made it yet.
      if (!isRefusedFor(error, 'voter-change-requested')) throw error;
    }
  }
  return DESCRIPTIONS[step.action];
}

const DESCRIPTIONS: Readonly<Record<RaftStep['action'], string>> = {
  promote: 'promoting members to voters',
  demote: 'demoting the other members to non-voters',
  'step-down': 'the leader is stepping down',
  'remove-peer': 'removing members from the Raft cluster',
};

/**
 * Reports members that lead separate clusters, which happens if they were set up separately. Clients would read
 * from either at random. Two leaders of one cluster do not count: one is stepping down.
 */
export function splitFindings(namespace: string, states: readonly ServerState[]): Finding[] {
  const leaders = states.filter(({ role, clusterId }) => role === 'active' && clusterId !== undefined);
  if (new Set(leaders.map(({ clusterId }) => clusterId)).size < 2) return [];
  const pods = leaders.map(({ address }) => /\/\/([^.:]+)/.exec(address)?.[1] ?? address);
  const last = pods.at(-1) ?? '';
  const message =
    `${pods.join(' and ')} are leaders of separate Raft clusters with different data. ` +
    'Decide which data is to serve, then give the other members empty volumes, so that they rejoin. ' +
    `For ${last}, which keeps its disk: ${command('replaceVolumes', { pods: [last] }, namespace)}`;
  const finding = { reason: 'SeveralClusters', message } as const;
  return [
    { type: 'Stalled', status: 'True', ...finding },
    { type: 'Ready', status: 'False', ...finding },
  ];
}
