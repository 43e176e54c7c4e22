/**
 * Each step-down interrupts clients for about ten seconds. If the other members cannot lead, the same member leads
 * again, so the requests are counted in an annotation of its pod. The count goes with the pod, and starts again with
 * each change of the spec.
 */
import { command } from '../../advice/actions.ts';
import { Pod } from '../../kube/kinds.ts';
import { ACTIVE, STEP_DOWNS } from '../../model/server-pod.ts';
import type { ClusterContext, ReadContext } from '../model/context.ts';
import type { SendToLeader } from '../model/openbao.ts';
import { readPeers } from './raft.ts';

/** How often a member is asked to step down. It may be elected again by chance, if its successor was slow. */
const ATTEMPTS = 2;
/** Milliseconds within which a successor has taken over. */
const HAND_OVER_TIME_MS = 30_000;

/** How often a member has stepped down for the current spec, and whether the last time is too recent to judge. */
export function stepDownsOf(
  { operator, cluster, names }: ReadContext,
  member: string,
): { readonly count: number; readonly isRecent: boolean } {
  const annotation = operator.pods.get(`${names.namespace}/${member}`)?.metadata.annotations?.[STEP_DOWNS];
  const [generation, count, time = ''] = annotation?.split(' ') ?? [];
  if (generation !== String(cluster.metadata.generation)) return { count: 0, isRecent: false };
  return { count: Number(count), isRecent: operator.now().getTime() - Date.parse(time) < HAND_OVER_TIME_MS };
}

/**
 * Has a member step down if it still leads, unless it has just done so or has no attempt left. Its successor must not
 * be asked: it may hand the leadership back.
 */
export async function askToStepDown(ctx: ClusterContext, send: SendToLeader, member: string): Promise<void> {
  const { operator, cluster, names, signal } = ctx;
  const { count, isRecent } = stepDownsOf(ctx, member);
  if (isRecent || count >= ATTEMPTS) return;
  if ((await readPeers(send)).find(({ leader }) => leader)?.node_id !== member) return;
  await send('PUT', 'sys/step-down');
  const annotations = {
    [STEP_DOWNS]: [cluster.metadata.generation, count + 1, operator.now().toISOString()].join(' '),
  };
  const pod = { namespace: names.namespace, name: member };
  operator.pods.learn(await operator.client.patch(Pod, pod, { metadata: { annotations } }, signal));
}

/** The one of some members that leads again after its last attempt to step down. */
export function findReelected(ctx: ReadContext, members: readonly string[]): string | undefined {
  return members.find((member) => {
    const { count, isRecent } = stepDownsOf(ctx, member);
    const labels = ctx.operator.pods.get(`${ctx.names.namespace}/${member}`)?.metadata.labels;
    return count >= ATTEMPTS && !isRecent && labels?.[ACTIVE] === 'true';
  });
}

/** Describes a hand-over after which `member` leads again. */
export function describeReelection(member: string): string {
  return `${member} has stepped down ${ATTEMPTS} times, and no other member has taken over`;
}

/** A sentence with the command that lets a member step down again. */
export function howToRetry({ names }: ReadContext, member: string): string {
  return `To try again as it is: ${command('forgetStepDowns', { pod: member }, names.namespace)}`;
}
