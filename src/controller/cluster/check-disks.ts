/**
 * A claim can get any disk: one that has outlived its namespace, a copy of one, or the folder of an earlier claim with
 * its name. So a member counts only once the leader knows it.
 */
import { Failure } from '../../base/failure.ts';
import { PersistentVolumeClaim } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { isPartOf, memberNames, memberSets } from '../../model/names.ts';
import { isOldVolume, rescueRecordOf } from '../../model/old-volumes.ts';
import type { ServerState } from '../../openbao/state.ts';
import type { ClusterContext } from '../model/context.ts';
import { stateOfMember } from '../model/openbao.ts';
import { claimOf, DISK, findingOn, isConfirmed, isSetUp, isUnchecked, JOINED, SET_UP } from '../model/volumes.ts';
import { isLockedOut } from '../openbao/logins.ts';
import { readPeers } from '../openbao/raft.ts';
import { readMembers } from './observe.ts';
import { markVolumes } from './volumes.ts';

/** Milliseconds in which a member gets all that it has missed, also if that takes a whole snapshot. */
const CATCH_UP_MS = 10 * 60_000;

/**
 * Asks the servers on unchecked volumes whose data they have, and records that on their claims.
 * @returns whether there were any
 */
export async function checkDisks(ctx: ClusterContext): Promise<boolean> {
  const { operator, cluster, names } = ctx;
  // Another cluster may be named like the second set.
  const members = memberSets(names.cluster)
    .flatMap((set) => memberNames(set))
    .filter((member) => isPartOf(names.cluster, claimOf(operator, names, member)));
  const claims = members.flatMap((member) => claimOf(operator, names, member) ?? []);
  if (!claims.some(isSetUp)) await forgetOthers(ctx, claims);
  const rescues = rescueRecordOf(claims);
  // A volume from before a rescue may look like one of the cluster. It stalls the cluster anyway.
  if (cluster.status?.initialized !== true || claims.some((claim) => isOldVolume(claim, rescues))) return false;
  const open = members.filter((member) => {
    const claim = claimOf(operator, names, member);
    const hasPod = operator.pods.get(`${names.namespace}/${member}`) !== undefined;
    // A member whose volume is being deleted may have left the Raft cluster.
    const stays = claim?.metadata.deletionTimestamp === undefined;
    return hasPod && stays && isUnchecked(claim) && findingOn(claim) !== 'other';
  });
  if (open.length > 0) await compareWithLeader(ctx, members, open);
  return open.length > 0;
}

/**
 * Compares the unchecked disks with the leader, and records the results on their claims. Without exactly one leader, no
 * disk is confirmed.
 */
async function compareWithLeader(
  ctx: ClusterContext,
  members: readonly string[],
  open: readonly string[],
): Promise<void> {
  const { operator, names, openbao } = ctx;
  const states = await openbao.readStates();
  const stateOf = (member: string): ServerState | undefined => stateOfMember(states, names, member);
  const leaders = members.filter((member) => stateOf(member)?.role === 'active');
  const [leader] = leaders;
  if (leaders.length > 1) return recordStrayLeaders(ctx, leaders);
  if (leader === undefined || !open.some((member) => hasData(stateOf(member)))) return;
  // The peers are read after the states: a member that has joined in between is a peer before it has data.
  const peers = await readPeerNames(ctx, members);
  if (peers === undefined) return;
  const owners = await Promise.all(
    open.map(async (member) => {
      const owner = ownerOf(stateOf(member), stateOf(leader), peers.includes(member));
      return owner === 'cluster' && member !== leader ? ownerByLog(ctx, member, leader) : owner;
    }),
  );
  const found = Map.groupBy(open, (_member, at) => owners[at]);
  const own = memberNames(names.members).filter((member) => found.get('cluster')?.includes(member));
  // The cluster's own volumes are marked first, or the finding on the others would be forgotten.
  await markVolumes(ctx, names, own);
  for (const member of found.get('cluster')?.filter((one) => !own.includes(one)) ?? [])
    await record(ctx, claimOf(operator, names, member), JOINED);
  for (const member of found.get('other') ?? []) await record(ctx, claimOf(operator, names, member), 'other');
}

/**
 * After a rescue, records that the unchecked disks of leaders have other data. Lost members that get their old folders
 * back after a rescue elect a leader beside the survivor, whose data a person has chosen.
 */
async function recordStrayLeaders(ctx: ClusterContext, leaders: readonly string[]): Promise<void> {
  const claims = leaders.flatMap((member) => claimOf(ctx.operator, ctx.names, member) ?? []);
  if (rescueRecordOf(claims.filter(isConfirmed)) === undefined) return;
  for (const claim of claims.filter(isUnchecked)) await record(ctx, claim, 'other');
}

function hasData(state: ServerState | undefined): state is ServerState {
  return state !== undefined && state.role !== 'unknown' && state.role !== 'uninitialized';
}

/** Whose data a server has; undefined while it has none, or that is not known. */
function ownerOf(
  state: ServerState | undefined,
  leader: ServerState | undefined,
  isPeer: boolean,
): 'cluster' | 'other' | undefined {
  if (!hasData(state)) return undefined;
  const { clusterId } = state;
  if (!isPeer) return 'other';
  // A member is sealed for a moment after it has joined.
  if (clusterId === undefined) return undefined;
  return clusterId === leader?.clusterId ? 'cluster' : 'other';
}

/**
 * Whose data a peer with the cluster's ID has; undefined while it may still catch up. A cluster that started from a
 * backup has the ID and the names of the one that made it, but a Raft log of its own, which the other never takes.
 */
async function ownerByLog(
  ctx: ClusterContext,
  member: string,
  leader: string,
): Promise<'cluster' | 'other' | undefined> {
  const first = await ctx.openbao.findLagging([member, leader]);
  if (first.size === 0) return 'cluster';
  const pair = readMembers(ctx).filter(({ pod }) => pod === member || pod === leader);
  const now = ctx.operator.now().getTime();
  const hadTime = pair.filter(({ ready, since }) => ready && now - since.getTime() > CATCH_UP_MS);
  if (hadTime.length < 2) return undefined;
  // The operator may look for the first time, so a lost request or a busy member must not stop a disk.
  const isStuck = [...(await ctx.openbao.findLagging([member, leader]))].some(([name, { appliedIndex }]) => {
    const before = first.get(name)?.appliedIndex;
    return before !== undefined && appliedIndex !== undefined && (name === leader || appliedIndex === before);
  });
  return isStuck ? 'other' : undefined;
}

/**
 * @returns all members if the operator may not log in, so that only cluster IDs count; undefined if the leader does not
 * respond
 */
async function readPeerNames(
  { openbao }: ClusterContext,
  all: readonly string[],
): Promise<readonly string[] | undefined> {
  try {
    return (await openbao.withSession(readPeers)).map(({ node_id: id }) => id);
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return isLockedOut(error) ? all : undefined;
  }
}

/**
 * Removes the finding `other` from claims. Once a person has deleted the volumes that a disk was compared with, it may
 * have the only data.
 */
async function forgetOthers(ctx: ClusterContext, claims: readonly Stored<PersistentVolumeClaim>[]): Promise<void> {
  for (const claim of claims) if (findingOn(claim) === 'other') await record(ctx, claim, null);
}

async function record(
  { operator, signal }: ClusterContext,
  claim: Stored<PersistentVolumeClaim> | undefined,
  finding: 'other' | typeof JOINED | null,
): Promise<void> {
  if (claim === undefined) return;
  // Marks that a claim has brought along are not this cluster's.
  const metadata = { uid: claim.metadata.uid, labels: { [SET_UP]: null }, annotations: { [DISK]: finding } };
  operator.claims.learn(await operator.client.patch(PersistentVolumeClaim, claim.metadata, { metadata }, signal));
}
