/** A label says which member claims to lead. Only a request shows whether it serves. */
import type { ClusterStatus } from '../../api/cluster/status.ts';
import { findCondition, type Finding } from '../../api/condition.ts';
import type { Member } from '../../model/members.ts';
import type { Probe } from '../../openbao/probe.ts';
import type { ReadContext } from '../model/context.ts';
import { undoAdvice } from './served-spec.ts';

/** The probe of the member that leads, or claims to. */
export type LeaderCheck = Probe & { readonly member: Member };

/**
 * The outcomes of probes, by rank. Of several members with the label, the outcome that comes first here counts: the
 * others may only have a stale one.
 */
const RANKS: readonly Probe['outcome'][] = ['serves', 'fails', 'unknown', 'not-leader'];

/** Probes the members that clients reach through the Service. The result is undefined if there is none. */
export async function checkLeader(ctx: ReadContext, members: readonly Member[]): Promise<LeaderCheck | undefined> {
  const labelled = await probeAll(
    ctx,
    members.filter(({ active }) => active),
  );
  if (labelled?.outcome !== 'not-leader') return labelled;
  // A standby with a stale label forwards requests to the leader.
  const other = await probeAll(
    ctx,
    members.filter(({ ready, active }) => ready && !active),
  );
  return other?.outcome === 'serves' || other?.outcome === 'fails' ? other : labelled;
}

async function probeAll({ openbao }: ReadContext, members: readonly Member[]): Promise<LeaderCheck | undefined> {
  const checks = await Promise.all(members.map(async (member) => ({ ...(await openbao.probe(member.pod)), member })));
  // Outdated members first: a corrected spec replaces them.
  const rank = ({ outcome, member }: LeaderCheck): number => 2 * RANKS.indexOf(outcome) + Number(member.current);
  return checks.toSorted((one, other) => rank(one) - rank(other))[0];
}

/** Whether a check proves that clients' requests fail. */
export function isOutage(check: LeaderCheck | undefined): check is LeaderCheck & { readonly problem: string } {
  return check?.outcome === 'fails' || check?.outcome === 'not-leader';
}

/**
 * Corrects the condition `Ready` by the check of the leader.
 * @param isReady whether the pods alone would make the cluster ready
 */
export function leaderFindings(
  ctx: ReadContext,
  check: LeaderCheck | undefined,
  { members, isReady }: { readonly members: readonly Member[]; readonly isReady: boolean },
): Finding[] {
  if (check === undefined || check.outcome === 'serves') return [];
  const { member, outcome, problem } = check;
  if (isOutage(check)) {
    const what = outcome === 'fails' ? `the leader ${member.pod}` : `no member leads: ${member.pod}`;
    const cause = undoAdvice(ctx) ?? 'A common cause is an audit device that cannot write';
    const message = `${what} ${problem}. Its log has the reason. ${cause}`;
    return [{ type: 'Ready', status: 'False', reason: 'NotServing', message }];
  }
  if (!isReady || hasServedSinceLastChange(ctx.cluster.status, members, member)) return [];
  const message = `all members are ready, but the operator cannot check that ${member.pod} serves: ${problem}`;
  return [{ type: 'Ready', status: 'Unknown', reason: 'Unreachable', message }];
}

function hasServedSinceLastChange(
  status: ClusterStatus | undefined,
  members: readonly Member[],
  leader: Member,
): boolean {
  const ready = findCondition(status?.conditions, 'Ready');
  if (ready?.status !== 'True' || status?.leader !== leader.pod) return false;
  return members.every(({ since }) => since.getTime() <= Date.parse(ready.lastTransitionTime));
}
