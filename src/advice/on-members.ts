import { withoutStop } from '../base/failure.ts';
import { absenceOf, type Member } from '../model/members.ts';
import { action } from './actions.ts';
import type { Advice } from './advice.ts';
import { GRACE_PERIOD_MS, type Subject } from './subject.ts';

/** Advice on members that are not ready, and will not become so by themselves. */
export function adviceOnMembers(subject: Subject): Advice[] {
  const { members, now } = subject;
  const absent = members.filter(
    ({ nodeLost, deadline }) => nodeLost === true || (deadline !== undefined && deadline < now),
  );
  const unready = members.filter(
    ({ ready, leaving, nodeLost, since, problem }) =>
      !ready &&
      !leaving &&
      nodeLost !== true &&
      (problem !== undefined || now.getTime() - since.getTime() > GRACE_PERIOD_MS),
  );
  // An empty member reports itself as sealed too, but a restart does not help it.
  const sealed = unready.filter((member) => member.sealed === true && !member.empty && member.problem === undefined);
  return [
    ...absent.map(adviceOnAbsent),
    ...(sealed.length === 0 ? [] : [adviceOnSealed(sealed, subject)]),
    ...unready.filter((member) => !sealed.includes(member)).map((member) => adviceOnUnready(member, subject)),
  ];
}

/**
 * Advice on a member whose node is lost, or whose pod should be gone. Kubernetes never replaces the pod of a silent
 * node by itself: its OpenBao may still run, and use the volume.
 */
function adviceOnAbsent(member: Member): Advice {
  const { pod, node, nodeLost, leaving } = member;
  const what = `${pod}: ${absenceOf(member) ?? ''}`;
  const look = action('get', { kind: 'node', name: node });
  if (nodeLost !== true) {
    const says = `${what}, and should be gone by now. A finalizer of the pod holds it, or its node does not respond`;
    return { says, actions: [action('showFinalizers', { pod }), look] };
  }
  const returns = `${what}. The member returns with its node`;
  if (!leaving)
    return { says: `${returns}. It may still run behind a network fault, so leave its pod`, actions: [look] };
  return {
    says:
      `${returns}. To start it elsewhere, run the last command, ` +
      'but only once you know that the node is off and stays off: behind a network fault the member still runs',
    actions: [look, action('deletePods', { pods: [pod], force: true })],
  };
}

function adviceOnSealed(sealed: readonly Member[], subject: Subject): Advice {
  const { names, spec } = subject;
  const pods = sealed.map(({ pod }) => pod);
  const what = `${pods.join(' ')}: sealed. Members unseal themselves when they start`;
  if (spec.unseal.type !== 'static')
    return {
      says: `${what}, if the service of the seal responds.`,
      actions: [action('deletePods', { pods })],
    };
  const says = `${what}, if the Secret ${names.unsealKey} is there.`;
  const restart = action('deletePodsIfSecretExists', { pods, secret: names.unsealKey });
  // Unless the Secret opens another member's disk, the key is more likely to be wrong than the disks.
  if (!subject.members.some((member) => member.sealed === false && !member.empty)) return { says, actions: [restart] };
  const when = hasQuorum(subject)
    ? 'The other members have the data:'
    : 'The others lack a quorum, and may need a rescue afterwards. Only if their data is the right one,';
  return {
    says,
    alternative:
      'Or, if one stays sealed, its disk needs another seal key, such as a disk of an earlier cluster. ' +
      `${when} this gives it an empty volume, and keeps the disk:`,
    actions: [restart, action('replaceVolumes', { pods })],
  };
}

// The scheduler and OpenBao give these causes only as text.
/** The scheduler's messages for a pod whose volume is gone, or is on a node that is. */
const VOLUME_UNAVAILABLE = /volume node affinity|PersistentVolume's node affinity|non-existent persistentvolume/i;
/** The scheduler's message for nodes that are cordoned, as after a drain. */
const CORDONED = /node\(s\) were unschedulable/;
/** OpenBao's errors about its database, and those among them that are no corruption. */
const ABOUT_DATABASE = /(vault|raft)\.db|bolt/i;
const NOT_CORRUPT = /permission denied|no space left|timeout/i;

function adviceOnUnready({ pod, problem, waitingReason, empty }: Member, subject: Subject): Advice {
  if (empty && problem === undefined) {
    const says =
      `${pod}: is empty and has not joined the other members, or cannot unseal its data. ` + 'Its log shows which';
    return { says, actions: [action('showPodLog', { pod })] };
  }
  const cause = problem ?? 'is not ready';
  const what = `${pod}: ${cause}`;
  if (waitingReason === 'CrashLoopBackOff') {
    const actions = [action('showPodLog', { pod, previous: true })];
    if (!ABOUT_DATABASE.test(cause) || NOT_CORRUPT.test(cause)) return { says: what, actions };
    return withVolumeFix({ says: `${what}. Its database may be corrupt`, actions }, pod, subject);
  }
  const actions = [action('describe', { kind: 'pod', name: pod })];
  if (!VOLUME_UNAVAILABLE.test(cause)) return { says: what, actions };
  if (CORDONED.test(cause)) {
    const says =
      `${pod}: its volume is tied to a node that takes no pods. ` +
      'After a drain, it starts again once that node is uncordoned. If the ' +
      'node does not come back, move the member, as the manual shows under "Where members run"';
    return { says, actions: [action('get', { kind: 'nodes' }), ...actions] };
  }
  const says = `${withoutStop(what)}. If its node or disk does not come back, its data is lost`;
  // Its audit volume would tie it to the old place too.
  const first = subject.spec.auditStorage === undefined ? [] : [action('replaceAuditVolume', { pod })];
  return withVolumeFix({ says, actions }, pod, subject, first);
}

function hasQuorum({ members, spec }: Subject): boolean {
  const majority = Math.max(members.length, spec.replicas) / 2;
  return members.filter(({ ready }) => ready).length > majority && members.some(({ active }) => active);
}

/** Suggests a new volume only while a majority with a leader has the data. */
function withVolumeFix(
  { says, actions }: Advice,
  pod: string,
  subject: Subject,
  first: Advice['actions'] = [],
): Advice {
  if (!hasQuorum(subject)) {
    const keep = 'Keep its volume: no majority of members confirms that the data is safe elsewhere';
    return { says: `${says}. ${keep}`, actions };
  }
  return {
    says: `${says}. The other members have the data: replace its volume`,
    actions: [...actions, ...first, action('deleteVolume', { pod })],
  };
}
