import { withoutStop } from '../../base/failure.ts';
import { absenceOf, type Member } from '../../model/members.ts';
import { volumeOf } from '../../model/names.ts';
import { GRACE_PERIOD, type Advice, type Subject } from './subject.ts';

/** Advice on members that are not ready, and will not become so by themselves. */
export function adviceOnMembers(members: readonly Member[], subject: Subject, now: Date): Advice[] {
  const isHeld = ({ deadline }: Member): boolean => deadline !== undefined && deadline < now;
  const absent = members.filter((member) => member.nodeLost === true || isHeld(member));
  const unready = members.filter(
    ({ ready, leaving, nodeLost, since, problem }) =>
      !ready &&
      !leaving &&
      nodeLost !== true &&
      (problem !== undefined || now.getTime() - since.getTime() > GRACE_PERIOD),
  );
  // An empty member reports itself as sealed too, but a restart does not help it.
  const sealed = unready.filter(
    (member) => member.sealed === true && !member.empty && member.problem === undefined,
  );
  return [
    ...absent.map((member) => adviceOnAbsent(member, subject)),
    ...(sealed.length === 0 ? [] : [adviceOnSealed(sealed.map(({ pod }) => pod).join(' '), subject)]),
    ...unready
      .filter((member) => !sealed.includes(member))
      .map((member) => adviceOnMember(member, members, subject)),
  ];
}

/** Kubernetes never replaces the pod of a silent node by itself: its OpenBao may still run, and use the volume. */
function adviceOnAbsent(member: Member, { kubectl }: Subject): Advice {
  const { pod, node = '', nodeLost, leaving } = member;
  const what = `${pod}: ${absenceOf(member) ?? ''}`;
  if (nodeLost !== true) {
    const says = `${what}, and should be gone by now. A finalizer of the pod holds it, or its node does not respond`;
    return {
      says,
      commands: [
        kubectl(`get pod ${pod} --output=jsonpath={.metadata.finalizers}`),
        kubectl(`get node ${node}`),
      ],
    };
  }
  const returns = `${what}. The member returns with its node`;
  const look = kubectl(`get node ${node}`);
  if (!leaving)
    return {
      says: `${returns}. It may still run behind a network fault, so leave its pod`,
      commands: [look],
    };
  return {
    says: `${returns}. To start it elsewhere, run the last command, but only once you know that the node is off and stays off: behind a network fault the member still runs`,
    commands: [look, kubectl(`delete pod ${pod} --force`)],
  };
}

/** The scheduler's messages for a pod whose volume is gone, or is on a node that is. */
const VOLUME_UNAVAILABLE =
  /volume node affinity|PersistentVolume's node affinity|non-existent persistentvolume/i;

/** Its message for nodes that are cordoned, as after a drain. */
const CORDONED = /node\(s\) were unschedulable/;

function adviceOnMember(member: Member, members: readonly Member[], subject: Subject): Advice {
  const { pod, problem, waitingReason, empty } = member;
  if (waitingReason === 'CrashLoopBackOff') return adviceOnCrash(member, members, subject);
  if (empty && problem === undefined) {
    const says = `${pod}: is empty and has not joined the other members, or cannot unseal its data. Its log shows which`;
    return { says, commands: [subject.kubectl(`logs ${pod}`)] };
  }
  const advice = {
    says: `${pod}: ${problem ?? 'is not ready'}`,
    commands: [subject.kubectl(`describe pod ${pod}`)],
  };
  return VOLUME_UNAVAILABLE.test(problem ?? '') ? adviceOnVolume(advice, member, members, subject) : advice;
}

/** For a member that cannot run where its volume is. */
function adviceOnVolume(
  advice: Advice,
  { pod, problem = '' }: Member,
  members: readonly Member[],
  subject: Subject,
): Advice {
  if (CORDONED.test(problem)) {
    const says =
      `${pod}: its volume is tied to a node that takes no pods. After a drain, it starts again once that node is uncordoned. If the ` +
      'node does not come back, move the member, as the manual shows under "Where members run"';
    return { says, commands: [subject.kubectl('get nodes'), ...advice.commands] };
  }
  const says = `${withoutStop(advice.says)}. If its node or disk does not come back, its data is lost`;
  return withVolumeFix({ ...advice, says }, pod, members, subject);
}

function adviceOnCrash({ pod, problem = '' }: Member, members: readonly Member[], subject: Subject): Advice {
  const says = `${pod}: ${problem}`;
  const commands = [subject.kubectl(`logs ${pod} --previous`)];
  // OpenBao exits with the same code for every error, so only its log shows a corrupt database.
  const isCorrupt =
    /(vault|raft)\.db|bolt/i.test(problem) && !/permission denied|no space left|timeout/i.test(problem);
  if (!isCorrupt) return { says, commands };
  return withVolumeFix({ says: `${says}. Its database may be corrupt`, commands }, pod, members, subject);
}

/** Suggests a new volume only while a majority with a leader has the data. */
function withVolumeFix(
  { says, commands }: Advice,
  pod: string,
  members: readonly Member[],
  { kubectl, spec }: Subject,
): Advice {
  const majority = Math.max(members.length, spec.replicas) / 2;
  const hasQuorum =
    members.filter(({ ready }) => ready).length > majority && members.some(({ active }) => active);
  if (!hasQuorum) {
    return {
      says: `${says}. Keep its volume: no majority of members confirms that the data is safe elsewhere`,
      commands,
    };
  }
  return {
    says: `${says}. The other members have the data: replace its volume`,
    commands: [...commands, kubectl(`delete pvc ${volumeOf(pod)} --wait=false`)],
  };
}

function adviceOnSealed(pods: string, { kubectl, names, spec }: Subject): Advice {
  const restart = kubectl(`delete pod ${pods}`);
  if (spec.unseal.type !== 'static') {
    const says = `${pods}: sealed. Members unseal themselves when they start, if the service of the seal responds.`;
    return { says, commands: [restart] };
  }
  return {
    says: `${pods}: sealed. Members unseal themselves when they start, if the Secret ${names.unsealKey} is there.`,
    commands: [`${kubectl(`get secret ${names.unsealKey}`)} && ${restart}`],
  };
}
