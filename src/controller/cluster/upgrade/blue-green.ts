import { asFailure } from '../../../base/failure.ts';
import { parseDuration } from '../../../base/units.ts';
import { StatefulSet } from '../../../kube/kinds.ts';
import type { Member } from '../../../model/members.ts';
import { type ClusterNames, memberNames } from '../../../model/names.ts';
import { TURN } from '../../../model/server-pod.ts';
import type { ClusterContext } from '../../model/context.ts';
import type { Peer } from '../../model/openbao.ts';
import { isObserved } from '../../model/rollout.ts';
import { volumesOf } from '../../model/volumes.ts';
import {
  decidingPeers,
  performRaftStep,
  type RaftStep,
  readPeers,
  stepToLead,
  stepToLeave,
  stepToWait,
} from '../../openbao/raft.ts';
import { askToStepDown, describeReelection, findReelected, howToRetry } from '../../openbao/step-down.ts';
import { lagOf } from '../choose-member.ts';
import { deleteMember } from '../replace.ts';
import { deleteVolumes, markVolumes } from '../volumes.ts';
import { runPrePromotionHook } from './jobs.ts';
import { type CurrentPhase, phase } from './phases.ts';
import type { SecondSet } from './second-set.ts';

/**
 * Removes the outgoing members from the Raft cluster, then deletes their volumes: a member that came back with old data
 * would be refused. Their pods are deleted once none is a peer.
 * @returns the set as it is to be applied, and the phase of the upgrade
 */
export async function removeOutgoingSet(
  ctx: ClusterContext,
  outgoing: SecondSet,
): Promise<{ readonly set: SecondSet; readonly phase: CurrentPhase }> {
  const { names, current } = outgoing;
  // Volumes are deleted only after their members have left the Raft cluster, so no volumes means no peers.
  const isOut = current.replicas === 0 && volumesOf(ctx.operator, names).length === 0;
  const step = isOut ? undefined : await removeMembers(ctx, names);
  return {
    set: step === undefined ? { ...outgoing, current: { ...current, replicas: 0 } } : outgoing,
    phase: phase('removingOld', names.members, step ?? 'deleting their pods and volumes'),
  };
}

/** @returns what the removal waits for */
async function removeMembers(ctx: ClusterContext, others: ClusterNames): Promise<string | undefined> {
  const from = memberNames(others.members);
  const to = memberNames(ctx.names.members);
  const stay = memberNames(ctx.names.members, ctx.sets.active?.spec?.replicas);
  const reelected = findReelected(ctx, from);
  if (reelected !== undefined) return `${describeReelection(reelected)}. ${howToRetry(ctx, reelected)}`;
  try {
    const step = await takeRaftStep(ctx, (peers) => stepToLeave(from, to, peers));
    return step ?? (await deleteVolumes(ctx, others, { go: from, stay }));
  } catch (error) {
    ctx.signal.throwIfAborted();
    return asFailure(error).message;
  }
}

function takeRaftStep(
  ctx: ClusterContext,
  next: (peers: readonly Peer[]) => RaftStep | undefined,
): Promise<string | undefined> {
  return ctx.openbao.withSession((send) => performRaftStep(send, next, (leader) => askToStepDown(ctx, send, leader)));
}

/**
 * Advances the incoming members by one step, until one of them leads. All checks must pass before they get their votes.
 * After that they take over unless none of them can lead: a cluster must not stay at twice its size.
 * @param backup the Job that reads a snapshot now
 */
export async function advanceIncomingSet(
  ctx: ClusterContext,
  incoming: SecondSet,
  backup: string | undefined,
): Promise<CurrentPhase> {
  const names = memberNames(incoming.names.members);
  const reelected = findReelected(ctx, memberNames(ctx.names.members));
  if (reelected !== undefined) return phase('givenUp', describeReelection(reelected));
  try {
    const peers = await ctx.openbao.withSession(readPeers);
    if (!hasTakeoverBegun(ctx, names, peers)) {
      const obstacle = await prepareTakeover(ctx, incoming, { backup, peers: decidingPeers(names, peers) });
      if (obstacle !== undefined) {
        await takeVotesAway(ctx, names, peers);
        return obstacle;
      }
      await annotateSet(ctx, incoming.names, { [CHECKS_PASSED]: 'true' });
    }
    return phase('takingOver', await promoteIncomingSet(ctx, incoming));
  } catch (error) {
    ctx.signal.throwIfAborted();
    // The incoming members may have begun to take over, so they are not abandoned.
    return phase('joining', asFailure(error).message);
  }
}

/** Annotation of the incoming StatefulSet. It is written before the operator gives the first vote. */
const CHECKS_PASSED = 'openbao.org/checks-passed';

/**
 * Whether the incoming members have begun to take over. A vote alone does not show it: OpenBao sometimes forgets that a
 * member has joined as a non-voter, and then promotes it.
 */
function hasTakeoverBegun({ sets }: ClusterContext, names: readonly string[], peers: readonly Peer[]): boolean {
  const voters = peers.filter(({ node_id: id, voter }) => voter && names.includes(id));
  if (voters.length === 0) return false;
  return sets.other?.metadata.annotations?.[CHECKS_PASSED] !== undefined || voters.some(({ leader }) => leader);
}

async function takeVotesAway(ctx: ClusterContext, names: readonly string[], peers: readonly Peer[]): Promise<void> {
  if (stepToWait(names, peers) === undefined) return;
  await takeRaftStep(ctx, (now) => stepToWait(names, now));
}

/** What is known before new members may take over. */
interface Readiness {
  readonly backup: string | undefined;
  readonly peers: readonly Peer[];
}

/** Replaces new members that failed, runs the hook, and returns why the new members may not take over yet. */
async function prepareTakeover(
  ctx: ClusterContext,
  incoming: SecondSet,
  { backup, peers }: Readiness,
): Promise<CurrentPhase | undefined> {
  const { members, current } = incoming;
  const { replicas } = current;
  const ready = members.filter((member) => member.ready).length;
  if (ready < replicas)
    return (
      (await replaceFailedMember(ctx, members)) ?? late(ctx, members, `${ready} of ${replicas} new members are ready`)
    );
  // A member that was removed from the Raft cluster is still ready, but never joins again.
  const joined = peers.filter(({ leader }) => !leader).length;
  if (joined < replicas) return late(ctx, members, `${joined} of ${replicas} new members have joined`);
  // The new members will catch up, so lagging does not count against the deadline.
  const [behind] = (await ctx.openbao.findLagging(peers.map(({ node_id: id }) => id))).values();
  if (behind !== undefined) return phase('joining', lagOf(behind));
  return (
    tooEarly(ctx, members) ??
    (await runVerification(ctx, incoming)) ??
    (ctx.spec.upgrade.blueGreen.autoPromote ? undefined : phase('awaitingPromotion')) ??
    (backup === undefined ? undefined : phase('otherBackup', backup))
  );
}

/** Replaces a new member that failed. The majority does not depend on them yet. */
async function replaceFailedMember(ctx: ClusterContext, members: readonly Member[]): Promise<CurrentPhase | undefined> {
  const { sets } = ctx;
  if ((sets.other?.status?.replicas ?? 0) > members.length)
    return phase('joining', 'replacing a new member that was evicted');
  // Such a member did not come up before the spec was corrected.
  const old = members.find(({ current, ready, leaving }) => !(current || ready || leaving));
  if (old === undefined || !isObserved(sets.other)) return undefined;
  const kept = await deleteMember(ctx, old);
  return phase('joining', kept ?? `restarting ${old.pod} with the current spec`);
}

/** Abandons members that are not ready in time. */
function late({ operator, spec, sets }: ClusterContext, members: readonly Member[], state: string): CurrentPhase {
  const broken = members.find(({ problem }) => problem !== undefined);
  const message = broken === undefined ? state : `${state}; ${broken.pod}: ${broken.problem ?? ''}`;
  const { deadline } = spec.upgrade.blueGreen;
  const unready = members.filter(({ ready }) => !ready).map(({ since }) => since.getTime());
  // Where Kubernetes makes no pods at all, the time counts from the first try.
  const first = new Date(sets.other?.metadata.creationTimestamp ?? operator.now()).getTime();
  const begun = Math.min(...unready, members.length === 0 ? first : lastChange(members));
  const time = operator.now().getTime() - begun;
  return time > parseDuration(deadline, 'spec.upgrade.blueGreen.deadline')
    ? phase('givenUp', `the new members were not ready to take over within ${deadline}: ${message}`)
    : phase('joining', message);
}

/** When the readiness of any of the members last changed, in milliseconds since 1970. */
function lastChange(members: readonly Member[]): number {
  return Math.max(...members.map(({ since }) => since.getTime()));
}

function tooEarly({ operator, spec }: ClusterContext, members: readonly Member[]): CurrentPhase | undefined {
  const { minSyncDuration } = spec.upgrade.blueGreen.verification;
  const field = 'spec.upgrade.blueGreen.verification.minSyncDuration';
  const follows = operator.now().getTime() - lastChange(members);
  if (follows >= parseDuration(minSyncDuration, field)) return undefined;
  return phase('joining', `the new members have all the data, and have to keep up for ${minSyncDuration}`);
}

async function runVerification(ctx: ClusterContext, { names }: SecondSet): Promise<CurrentPhase | undefined> {
  const hook = ctx.spec.upgrade.blueGreen.verification.prePromotionHook;
  if (hook === undefined) return undefined;
  const occasion = ctx.sets.other?.metadata.uid ?? '';
  const hookState = await runPrePromotionHook(ctx, hook, { names, occasion });
  if (hookState.state === 'passed') return undefined;
  return hookState.state === 'failed'
    ? phase('givenUp', `prePromotionHook: ${hookState.why}`)
    : phase('verifying', names.verification);
}

/** Takes the next step that lets the incoming members lead. Once one of them does, they are the members that serve. */
async function promoteIncomingSet(ctx: ClusterContext, { names }: SecondSet): Promise<string> {
  const { sets } = ctx;
  const to = memberNames(names.members);
  const step = await takeRaftStep(ctx, (peers) => stepToLead(to, peers));
  if (step !== undefined) return step;
  await markVolumes(ctx, names, to);
  await annotateSet(ctx, names, { [TURN]: String(sets.turn + 1) });
  return 'a new member is the leader';
}

async function annotateSet(
  { operator, signal }: ClusterContext,
  { namespace, members: name }: ClusterNames,
  annotations: Readonly<Record<string, string>>,
): Promise<void> {
  await operator.client.patch(StatefulSet, { namespace, name }, { metadata: { annotations } }, signal);
}
