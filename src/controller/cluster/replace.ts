import { command } from '../../advice/actions.ts';
import { reportsOutage } from '../../api/condition.ts';
import { Failure } from '../../base/failure.ts';
import { PersistentVolumeClaim, Pod } from '../../kube/kinds.ts';
import type { Member } from '../../model/members.ts';
import { memberNames, volumeOf } from '../../model/names.ts';
import type { ClusterContext } from '../model/context.ts';
import { isSetUnchanged } from '../model/rollout.ts';
import { askToStepDown, describeReelection, findReelected, howToRetry, stepDownsOf } from '../openbao/step-down.ts';
import { canLose, chooseMember, type MemberChoice, nextToReplace, type Wait, whatToWaitFor } from './choose-member.ts';
import { isOutage, type LeaderCheck } from './leader-check.ts';
import { runsMajority } from './quorum.ts';
import { requireSealKeyNow } from './seal-key/secret.ts';
import { undoAdvice } from './served-spec.ts';

/** What has to be known before a member is replaced. */
export interface ReplaceInput {
  readonly members: readonly Member[];
  /** The desired number of members. */
  readonly replicas: number;
  /** The Job that reads a snapshot now. */
  readonly backup: string | undefined;
  /** The probe of the leader. Left out where the leader is known to serve. */
  readonly leader?: LeaderCheck | undefined;
}

/**
 * Replaces one outdated member, if that is safe now.
 * @returns what it waits for, if anything
 */
export async function replaceOutdated(ctx: ClusterContext, around: ReplaceInput): Promise<Wait | undefined> {
  const { replicas, backup } = around;
  // Surplus members have left the Raft cluster, and go with their volumes.
  const staying = memberNames(ctx.names.members, replicas);
  const members = around.members.filter(({ pod }) => staying.includes(pod));
  if (members.every(({ current }) => current)) return failedHandOver(ctx, around);
  const now = ctx.operator.now();
  // A sidecar may have failed in all outdated members, which only a replacement fixes. OpenBao's own readiness decides
  // then.
  const serving = members.map((one) => (one.current ? one : { ...one, ready: one.serves }));
  const next = nextToReplace(members, replicas, now) ?? nextToReplace(serving, replicas, now);
  if (next === undefined) return replaceIncomplete(ctx, { ...around, members });
  if (!next.ready) return replaceMember(ctx, next);
  if (replicas === 1 && next.volumeLeaving) return replaceMember(ctx, next);
  const failed = failedHandOver(ctx, around);
  if (failed !== undefined) return failed;
  // Stopping a leader that is sending a snapshot would freeze the cluster.
  if (backup !== undefined) return { reason: `waiting for the backup ${backup} to finish`, isPolled: false };
  return replicas === 1 ? replaceMember(ctx, next) : replaceReady(ctx, { ...around, members });
}

/**
 * The step while a member is missing or not ready. It may need a leader to become so, and the new spec may be what lets
 * one serve.
 */
async function replaceIncomplete(ctx: ClusterContext, input: ReplaceInput): Promise<Wait | undefined> {
  const { members, replicas, leader } = input;
  if (!isOutage(leader) || !runsMajority(members, replicas)) return whatToWaitFor(ctx.names, members, replicas);
  const running = members.filter(({ serves }) => serves);
  return failedHandOver(ctx, input) ?? replaceFailing(ctx, running, leader);
}

async function replaceMember(ctx: ClusterContext, member: Member): Promise<Wait | undefined> {
  const { pod, image } = member;
  const reason = await deleteMember(ctx, member);
  if (reason !== undefined) return { reason, fix: howToSave(ctx), isPolled: false, stalls: 'LastCopy' };
  ctx.operator.log.info({ pod, image }, 'replaced a member that ran something older');
  return undefined;
}

/** How to save data whose only volume is being deleted. */
function howToSave({ names, spec }: ClusterContext): string {
  const backup = command('startJob', { cronJob: names.backup, prefix: 'save' }, names.namespace);
  const first = spec.backup === undefined ? 'Set spec.backup, and back up now' : 'Back up now';
  const then = 'Then set spec.replicas to 3: the others copy the data, and this member gets a new volume';
  return (
    `${first}: ${backup}. ` +
    (spec.replicas === 1 ? then : 'The operator replaces this member once the others have all the data')
  );
}

/** Replaces one of several ready members, once OpenBao confirms that the others keep the quorum. */
async function replaceReady(ctx: ClusterContext, { members, leader }: ReplaceInput): Promise<Wait | undefined> {
  if (isOutage(leader)) return replaceFailing(ctx, members, leader);
  let choice: MemberChoice;
  try {
    choice = await chooseOrStepDown(ctx, members);
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return { reason: error.message, fix: 'See the logs of the members', isPolled: true };
  }
  return choice.member === undefined ? choice.wait : replaceMember(ctx, choice.member);
}

/**
 * The stall after a member that has to go has stepped down, and no other serves in its place. It may be the last one
 * that works.
 */
function failedHandOver(ctx: ClusterContext, { members, leader }: ReplaceInput): Wait | undefined {
  const wanted = memberNames(ctx.names.members, ctx.spec.replicas);
  const going = members.filter(({ pod, current }) => !current || !wanted.includes(pod)).map(({ pod }) => pod);
  const reelected = findReelected(ctx, going);
  const deposed = going.find((pod) => {
    const { count, isRecent } = stepDownsOf(ctx, pod);
    return count > 0 && !isRecent && isOutage(leader);
  });
  const member = reelected ?? deposed;
  if (member === undefined) return undefined;
  const what =
    reelected === undefined ? `${member} has stepped down, and no other member serves` : describeReelection(member);
  const fix = [
    'The logs of the new members show why they do not serve',
    undoAdvice(ctx) ?? 'Fix that',
    ...(reelected === undefined ? [] : [howToRetry(ctx, member)]),
  ].join('. ');
  return {
    reason: `${what}. Do not delete ${member}: it may be the only member that can lead`,
    fix,
    isPolled: false,
    stalls: 'HandOverFailed',
  };
}

/**
 * Replaces the failing member while no leader serves, when OpenBao cannot be asked which member to replace. It does so
 * only if that member is outdated: the new spec may be the fix. If the member has the new spec already, the outdated
 * members may be the ones that work.
 */
async function replaceFailing(
  ctx: ClusterContext,
  members: readonly Member[],
  { member, problem }: LeaderCheck & { readonly problem: string },
): Promise<Wait | undefined> {
  // Every election looks like an outage for a moment.
  const isLasting = reportsOutage(ctx.cluster.status) && members.every(({ settled }) => settled);
  if (isLasting && !member.current && stepDownsOf(ctx, member.pod).count === 0) return replaceMember(ctx, member);
  return { reason: `${member.pod} ${problem}`, fix: undoAdvice(ctx) ?? 'See its log', isPolled: true };
}

async function chooseOrStepDown(ctx: ClusterContext, members: readonly Member[]): Promise<MemberChoice> {
  const pods = members.map(({ pod }) => pod);
  const lagging = await ctx.openbao.findLagging(pods);
  const first = chooseMember(members, { lagging });
  // Querying the leader needs a login. Skip it while members are only catching up.
  if (first.member === undefined && [...lagging.values()].every(({ failure }) => !failure)) return first;
  const replication = await ctx.openbao.readReplication(lagging);
  const choice = chooseMember(members, replication);
  const { stepsDown: leader } = choice;
  // After a change was undone, the leader only looks outdated.
  if (leader !== undefined && isSetUnchanged(ctx))
    await ctx.openbao.withSession((send) => askToStepDown(ctx, send, leader));
  // Certificates must be renewed even without a login. A leader steps down by itself when its pod is deleted.
  const { refusal: err } = replication;
  if (err)
    ctx.operator.log.warn(
      { err, pod: choice.member?.pod },
      'members are replaced although the leader could not be asked',
    );
  return choice;
}

/**
 * Deletes the pod of a member. If its volume is being deleted, the pod stays until the other members have the data
 * without it. Both are checked now, since the cache may be stale.
 * @returns why the pod has to stay
 * @throws {Failure} `config` if the new pod would lack a seal key that the data needs
 */
export async function deleteMember(
  ctx: ClusterContext,
  { pod, uid }: Pick<Member, 'pod' | 'uid'>,
): Promise<string | undefined> {
  const { operator, names, signal } = ctx;
  const { namespace } = names;
  const claim = await operator.client.get(PersistentVolumeClaim, { namespace, name: volumeOf(pod) }, signal);
  const isSafe = claim !== undefined && claim.metadata.deletionTimestamp === undefined;
  if (!isSafe && !(await isReplicated(ctx, pod)))
    return `${volumeOf(pod)} is being deleted, and goes with ${pod}, which may hold the only copy of the data`;
  await requireSealKeyNow(ctx);
  await operator.client.delete(Pod, { namespace, name: pod }, { uid }, signal);
  return undefined;
}

async function isReplicated({ operator, names, openbao, signal }: ClusterContext, pod: string): Promise<boolean> {
  const members = memberNames(names.members).filter((name) => operator.pods.get(`${names.namespace}/${name}`));
  if (members.every((name) => name === pod)) return false;
  try {
    return canLose(pod, members, await openbao.readReplication(await openbao.findLagging(members)));
  } catch {
    signal.throwIfAborted();
    return false;
  }
}
