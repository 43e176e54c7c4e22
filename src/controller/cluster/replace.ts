import { command } from '../../advice/actions.ts';
import { Failure } from '../../base/failure.ts';
import { PersistentVolumeClaim, Pod } from '../../kube/kinds.ts';
import type { ClusterContext } from '../model/context.ts';
import type { Member } from '../../model/members.ts';
import { memberNames, volumeOf } from '../../model/names.ts';
import { stepDown } from '../openbao/raft.ts';
import {
  canLose,
  chooseMember,
  nextToReplace,
  whatIsMissing,
  type MemberChoice,
  type Wait,
} from './choose-member.ts';
import { requireSealKeyNow } from './seal-key/secret.ts';

/** What has to be known before a member is replaced. */
export interface ReplaceInput {
  readonly members: readonly Member[];
  /** The desired number of members. */
  readonly replicas: number;
  /** The Job that reads a snapshot now. */
  readonly backup: string | undefined;
}

/**
 * Replaces one outdated member, if that is safe now.
 * @returns what it waits for, if anything
 */
export async function replaceOutdated(ctx: ClusterContext, around: ReplaceInput): Promise<Wait | undefined> {
  const { members, replicas, backup } = around;
  if (members.every(({ current }) => current)) return undefined;
  const now = ctx.operator.now();
  // A sidecar may have failed in all of them, which only a replacement fixes. OpenBao's own readiness decides then.
  const serving = members.map((one) => (one.current ? one : { ...one, ready: one.serves }));
  const next = nextToReplace(members, replicas, now) ?? nextToReplace(serving, replicas, now);
  if (next === undefined) return whatIsMissing(ctx.names, members, replicas);
  if (!next.ready) return replaceMember(ctx, next);
  if (replicas === 1 && next.volumeLeaving) return replaceMember(ctx, next);
  // Stopping a leader that is sending a snapshot would freeze the cluster.
  if (backup !== undefined) return { reason: `waiting for the backup ${backup} to finish`, isPolled: false };
  return replicas === 1 ? replaceMember(ctx, next) : replaceReady(ctx, around);
}

async function replaceMember(ctx: ClusterContext, member: Member): Promise<Wait | undefined> {
  const { pod, image } = member;
  const reason = await deleteMember(ctx, member);
  if (reason !== undefined) return { reason, fix: howToSave(ctx), isPolled: false, isLastCopy: true };
  ctx.operator.log.info({ pod, image }, 'replaced a member that ran something older');
  return undefined;
}

/** How to save data whose only volume is being deleted. */
function howToSave({ names, spec }: ClusterContext): string {
  const backup = command('startJob', { cronJob: names.backup, prefix: 'save' });
  const first = spec.backup === undefined ? 'Set spec.backup, and back up now' : 'Back up now';
  const then = 'Then set spec.replicas to 3: the others copy the data, and this member gets a new volume';
  return `${first}: ${backup}. ${spec.replicas === 1 ? then : 'The operator replaces this member once the others have all the data'}`;
}

/** Replaces one of several ready members, once OpenBao confirms that the others keep the quorum. */
async function replaceReady(ctx: ClusterContext, { members }: ReplaceInput): Promise<Wait | undefined> {
  let choice: MemberChoice;
  try {
    choice = await chooseOrStepDown(ctx, members);
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return { reason: error.message, fix: 'See the logs of the members', isPolled: true };
  }
  return choice.member === undefined ? choice.wait : replaceMember(ctx, choice.member);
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
  if (leader !== undefined) await ctx.openbao.withSession((send) => stepDown(send, leader));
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
 * Deletes the pod of a member. If its volume is being deleted, the pod stays until the other members have the data without it. Both are
 * checked now, since the cache may be stale.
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

async function isReplicated(
  { operator, names, openbao, signal }: ClusterContext,
  pod: string,
): Promise<boolean> {
  const members = memberNames(names.members).filter((name) =>
    operator.pods.get(`${names.namespace}/${name}`),
  );
  if (members.every((name) => name === pod)) return false;
  try {
    return canLose(pod, members, await openbao.readReplication(await openbao.findLagging(members)));
  } catch {
    signal.throwIfAborted();
    return false;
  }
}
