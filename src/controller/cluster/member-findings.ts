import { command } from '../../advice/actions.ts';
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import type { Finding } from '../../api/condition.ts';
import { absenceOf, type Member } from '../../model/members.ts';
import { waitingFinding } from '../openbao/maintenance.ts';
import { quorumFinding } from './quorum.ts';

/** What is known of a cluster besides its members. */
interface Remarks {
  /** Why members have no pod. */
  readonly podless?: string | undefined;
  /** Which volume has not reached its size yet. */
  readonly growing?: string | undefined;
  /** What the user may want to change, although nothing waits for it. */
  readonly notice?: Finding | undefined;
}

/** The standard conditions Ready, Reconciling and Stalled. */
export function clusterFindings(
  members: readonly Member[],
  spec: ClusterSpec,
  isSetUp: boolean,
  { podless, growing, notice = NOT_STALLED }: Remarks = {},
): Finding[] {
  const ready = members.filter((member) => member.ready).length;
  const left = !isUpToDate(members, spec);
  const idle = ready < spec.replicas ? undefined : whyIdle(members, isSetUp);
  const well = ready >= spec.replicas && idle === undefined;
  // Surplus members count until they are gone.
  const state = `${ready} of ${Math.max(members.length, spec.replicas)} members are ready`;
  const loss = isSetUp ? findLoss(members) : undefined;
  const problem = loss?.reason === 'QuorumLost' ? loss.message : problemIn(members, spec);
  const message = [state, [problem, podless, idle].find(Boolean)].filter(Boolean).join('; ');
  return [
    readyFinding(well, message),
    growthFinding(growing, left) ?? reconcilingFinding(left, message),
    loss ?? notice,
  ];
}

function readyFinding(isReady: boolean, message: string): Finding {
  return isReady
    ? { type: 'Ready', status: 'True', reason: 'Serving', message }
    : { type: 'Ready', status: 'False', reason: 'MembersMissing', message };
}

function reconcilingFinding(isChanging: boolean, message: string): Finding {
  return isChanging ? waitingFinding(message) : { type: 'Reconciling', status: 'False', reason: 'UpToDate', message };
}

function isUpToDate(members: readonly Member[], { replicas }: ClusterSpec): boolean {
  return members.length === replicas && members.every(({ ready, current }) => ready && current);
}

/** `Reconciling` while a volume grows. A change of members comes first. */
function growthFinding(message: string | undefined, isChanging: boolean): Finding | undefined {
  if (message === undefined || isChanging) return undefined;
  return { type: 'Reconciling', status: 'True', reason: 'VolumeGrowing', message };
}

/** Why members that are all ready do not serve yet. */
function whyIdle(members: readonly Member[], isSetUp: boolean): string | undefined {
  if (!isSetUp) return 'the operator has not logged in to OpenBao yet';
  const [first] = members;
  if (first === undefined || members.some(({ active }) => active)) return undefined;
  return (
    `no member is the leader. If this lasts, run ${command('showPodLog', { pod: first.pod }, first.namespace)}: ` +
    'a common cause is a full volume ' +
    '("no space left on device")'
  );
}

/** Describes members that stay sealed. Every member is sealed briefly at startup. */
function sealProblem(members: readonly Member[], { unseal }: ClusterSpec): string | undefined {
  const sealed = members.filter(({ idle, empty, sealed: isSealed }) => idle && !empty && isSealed === true);
  if (sealed[0] === undefined) return undefined;
  const pods = sealed.map(({ pod }) => pod);
  const needed = unseal.type === 'static' ? 'the Secret with the seal key exists' : 'the service of the seal responds';
  return (
    `${pods.join(', ')}: sealed. ` +
    `Members unseal themselves when they start: check that ${needed} and no volume is full, then run ` +
    command('deletePods', { pods }, sealed[0].namespace)
  );
}

function problemIn(members: readonly Member[], spec: ClusterSpec): string | undefined {
  const problems = members.map((member) => {
    const problem = member.ready ? member.problem : (absenceOf(member) ?? member.problem);
    return problem && `${member.pod}: ${problem}`;
  });
  return problems.find((problem) => problem !== undefined) ?? sealProblem(members, spec) ?? joinProblem(members);
}

/** Describes members without data. They report themselves as sealed too, but a restart does not help them. */
function joinProblem(members: readonly Member[]): string | undefined {
  const waiting = members.filter(({ empty }) => empty);
  const [first] = waiting;
  if (first === undefined) return undefined;
  return (
    `${waiting.map(({ pod }) => pod).join(', ')}: not initialized. ` +
    `An empty member gets its data from the leader: see ${command('showPodLog', { pod: first.pod }, first.namespace)}`
  );
}

/** `Stalled` for a cluster that needs no fix. */
export const NOT_STALLED: Finding = {
  type: 'Stalled',
  status: 'False',
  reason: 'Progressing',
  message: 'the operator is not blocked',
};

function findLoss(members: readonly Member[]): Finding | undefined {
  return members.length > 0 && members.every(({ empty }) => empty) ? DATA_MISSING : quorumFinding(members);
}

/**
 * `Stalled` for a cluster whose members are all empty. The operator never reinitializes by itself: the volumes may
 * still be recovered.
 */
const DATA_MISSING: Finding = {
  type: 'Stalled',
  status: 'True',
  reason: 'DataMissing',
  message:
    'all members are empty although the cluster was initialized: their volumes were lost. ' +
    'Recover the volumes if you can. Otherwise create the cluster again, ' +
    'as the manual shows under "All volumes are lost"',
};

/**
 * The conditions of a cluster in which a member looks ready, and is no help to the quorum: it has no vote yet, or is
 * behind.
 */
export function weakQuorumFindings(joined: Finding<'MembersJoined'> | undefined): Finding[] {
  if (joined?.status !== 'Unknown') return [];
  const { reason, message } = joined;
  const ready: Finding = { type: 'Ready', status: 'False', reason: 'MembersMissing', message };
  return reason === 'AwaitingVote' ? [ready, waitingFinding(message)] : [ready];
}

/** The conditions of a cluster with running members that are not in its Raft cluster. */
export function apartFindings(joined: Finding<'MembersJoined'> | undefined): Finding[] {
  if (joined?.status !== 'False') return [];
  return [
    { ...joined, type: 'Stalled', status: 'True' },
    { ...joined, type: 'Ready' },
  ];
}
