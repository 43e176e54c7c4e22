/** From the phase of an upgrade and its members to conditions and `status.upgrade`. */
import type { ClusterStatus } from '../../../api/cluster/status.ts';
import type { Finding } from '../../../api/condition.ts';
import { isSameRelease, versionOf } from '../../../model/image-version.ts';
import type { Member } from '../../../model/members.ts';
import { STEP_TIMEOUT_MS } from '../../model/rollout.ts';
import type { Wait } from '../choose-member.ts';
import { type CurrentPhase, UPGRADED, type UpgradeStatus } from './phases.ts';

/** What the description of an upgrade is made from. */
export interface UpgradeFacts {
  readonly wanted: string;
  readonly members: readonly Member[];
  readonly replicas: number;
  /** Why members do not get the new image yet. */
  readonly phase: CurrentPhase | undefined;
  /** What the next member waits for. */
  readonly wait: Wait | undefined;
  /** Whether the next member has waited for longer than any step takes. */
  readonly isStuck: boolean;
  /** Key of the snapshot that was made for the upgrade. */
  readonly snapshot: string | undefined;
  readonly rehearsal?: UpgradeStatus['rehearsal'];
  readonly before: Pick<ClusterStatus, 'version' | 'upgrade'>;
  readonly generation: number;
  readonly now: Date;
}

/** The description of an upgrade: conditions, and `status.upgrade`. */
export interface UpgradeProgress {
  readonly findings: readonly Finding[];
  /** The next `status.upgrade`. Undefined if there never was an upgrade, or it was reverted. */
  readonly status: UpgradeStatus | undefined;
}

/** Describes how far an upgrade is, and what it waits for. */
export function describeUpgrade(facts: UpgradeFacts): UpgradeProgress {
  const { wanted, members, replicas, before } = facts;
  if (facts.phase !== undefined) return describePhase(facts, facts.phase);
  const isOn = isUnfinished(before.upgrade);
  const renewed = members.filter((member) => member.ready && isSameRelease(member.image, wanted)).length;
  const isBehind = members.some((member) => !isSameRelease(member.image, wanted));
  if (isBehind || (isOn && renewed < replicas)) {
    return { findings: replacing(facts, renewed), status: statusOf(facts, 'Members') };
  }
  const message = `all members run ${nameOf(wanted)}`;
  const status = isOn ? finished(statusOf(facts, 'Complete'), facts.now) : before.upgrade;
  const finding: Finding = { type: UPGRADED, status: 'True', reason: 'UpToDate', message };
  return {
    findings: [finding, ...stalledFindings(facts, 'not all members have the current configuration')],
    status,
  };
}

function describePhase(facts: UpgradeFacts, { name, reason, message, until, ...row }: CurrentPhase): UpgradeProgress {
  const upgraded: Finding<'Upgraded'> = { type: UPGRADED, status: 'False', reason, message };
  const findings: Finding[] = [
    upgraded,
    until === 'spec'
      ? { ...upgraded, type: 'Stalled', status: 'True' }
      : { ...upgraded, type: 'Reconciling', status: 'True' },
  ];
  if (name === 'givenUp') {
    const failure = { message, generation: facts.generation };
    return { findings, status: { ...statusOf(facts, row.phase), failure } };
  }
  // A refused version is no upgrade, and the last one that has begun names the backup from before it.
  const hasBegun = ['Members', 'Complete'].includes(facts.before.upgrade?.phase ?? '');
  const status =
    name === 'rolledBack' || (name === 'downgrade' && hasBegun) ? facts.before.upgrade : statusOf(facts, row.phase);
  return { findings: [...findings, ...stalledFindings(facts, message)], status };
}

function replacing(facts: UpgradeFacts, renewed: number): Finding[] {
  const { wanted, members, replicas, wait, now } = facts;
  const state = `${renewed} of ${replicas} members run ${nameOf(wanted)}`;
  const isLate = ({ image, ready, since }: Member): boolean =>
    isSameRelease(image, wanted) && !ready && now.getTime() - since.getTime() > STEP_TIMEOUT_MS;
  const late = members.find(isLate);
  const stuck = late ?? members.find(({ ready, problem }) => !ready && problem !== undefined);
  if (stuck === undefined) {
    const [stalled] = stalledFindings(facts, state);
    if (stalled !== undefined) return [{ ...stalled, type: UPGRADED, status: 'False' }, stalled];
    const message = wait === undefined ? state : `${state}; ${wait.reason}`;
    return [{ type: UPGRADED, status: 'False', reason: 'Replacing', message }];
  }
  const why = `${stuck.pod} is not becoming ready: ${stuck.problem ?? 'see its log'}`;
  const message = `${why}. The upgrade is on hold (${state}). Fix the problem${rollback(facts)}`;
  const finding: Finding = { type: UPGRADED, status: 'False', reason: 'MemberStuck', message };
  return late === undefined ? [finding] : [finding, { ...finding, type: 'Stalled', status: 'True' }];
}

/** Reports a wait that does not end by itself, with the fix. */
function stalledFindings(
  facts: UpgradeFacts,
  state: string,
): (Finding<'Stalled'> & Pick<Finding<'Upgraded'>, 'reason'>)[] {
  const { wait, isStuck } = facts;
  if (wait?.stalls !== undefined) {
    const message = `${wait.reason}. ${wait.fix ?? ''}`;
    return [{ type: 'Stalled', status: 'True', reason: wait.stalls, message }];
  }
  if (wait?.fix === undefined || !isStuck) return [];
  const message = `${wait.reason}. No other member is replaced until then (${state}). ${wait.fix}${rollback(facts)}`;
  return [{ type: 'Stalled', status: 'True', reason: 'MemberStuck', message }];
}

/**
 * The advice to go back to the old version, or an empty string. A rollback is possible as long as the old version
 * leads.
 */
function rollback({ wanted, members, before }: UpgradeFacts): string {
  const leader = members.find(({ active }) => active);
  const old = versionOf(leader?.image ?? '') ?? before.version;
  return old === undefined || old === versionOf(wanted) ? '' : `, or set spec.version back to ${old}`;
}

/** Whether there is an upgrade that has not ended. */
export function isUnfinished(upgrade: UpgradeStatus | undefined): upgrade is UpgradeStatus {
  return upgrade !== undefined && upgrade.finished === undefined;
}

function statusOf(facts: UpgradeFacts, current: UpgradeStatus['phase']): UpgradeStatus {
  const { wanted, members, snapshot, before } = facts;
  const to = nameOf(wanted);
  const last = isUnfinished(before.upgrade) ? before.upgrade : undefined;
  const key = snapshot ?? last?.snapshot;
  return {
    ...begun(facts, to),
    ...(last?.to === to && { started: last.started, ...(last.from !== undefined && { from: last.from }) }),
    phase: current,
    ...rehearsalOf(facts, last?.to === to ? last : undefined),
    ...(key !== undefined && { snapshot: key }),
    members: members.map(({ pod, version, ready }) => ({
      name: pod,
      ready,
      ...(version !== undefined && { version }),
    })),
  };
}

/** The rehearsal for `status.upgrade`. Its result stays once it has let the upgrade begin. */
function rehearsalOf(facts: UpgradeFacts, last: UpgradeStatus | undefined): Pick<UpgradeStatus, 'rehearsal'> {
  const rehearsal = last?.phase === 'Members' ? last.rehearsal : facts.rehearsal;
  return rehearsal === undefined ? {} : { rehearsal };
}

function begun({ members, before, now }: UpgradeFacts, to: string): Pick<UpgradeStatus, 'from' | 'to' | 'started'> {
  const from = members.find(({ active }) => active)?.version ?? before.version;
  return { ...(from !== undefined && { from }), to, started: now.toISOString() };
}

/** The status of an upgrade that has ended. An upgrade that was reverted is dropped. */
function finished(status: UpgradeStatus, now: Date): UpgradeStatus | undefined {
  const { from, to, phase: last, snapshot, rehearsal, started } = status;
  if (from === to) return undefined;
  return {
    phase: last,
    to,
    started,
    finished: now.toISOString(),
    ...(from !== undefined && { from }),
    ...(snapshot !== undefined && { snapshot }),
    ...(rehearsal !== undefined && { rehearsal }),
  };
}

/** The version of an image, or its whole name where that has none. */
function nameOf(image: string): string {
  return versionOf(image) ?? image;
}
