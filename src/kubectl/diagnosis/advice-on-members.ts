import type { Member } from '../../model/members.ts';
import { GRACE_PERIOD, type Advice, type Subject } from './subject.ts';

/** Advice on members that are not ready, and will not become so by themselves. */
export function adviceOnMembers(members: readonly Member[], subject: Subject, now: Date): Advice[] {
  const unready = members.filter(
    ({ ready, leaving, since, problem }) =>
      !ready && !leaving && (problem !== undefined || now.getTime() - since.getTime() > GRACE_PERIOD),
  );
  // An empty member reports itself as sealed too, but a restart does not help it.
  const sealed = unready.filter(
    (member) => member.sealed === true && !member.empty && member.problem === undefined,
  );
  return [
    ...(sealed.length === 0 ? [] : [adviceOnSealed(sealed.map(({ pod }) => pod).join(' '), subject)]),
    ...unready
      .filter((member) => !sealed.includes(member))
      .map((member) => adviceOnMember(member, members, subject)),
  ];
}

function adviceOnMember(member: Member, members: readonly Member[], subject: Subject): Advice {
  const { pod, problem, waitingReason, empty } = member;
  if (waitingReason === 'CrashLoopBackOff') return adviceOnCrash(member, members, subject);
  if (empty && problem === undefined) {
    const says = `${pod}: is empty. It is not initialized and has not joined the other members`;
    return { says, commands: [subject.kubectl(`logs ${pod}`)] };
  }
  return { says: `${pod}: ${problem ?? 'is not ready'}`, commands: [subject.kubectl(`describe pod ${pod}`)] };
}

function adviceOnCrash(
  { pod, problem = '' }: Member,
  members: readonly Member[],
  { kubectl }: Subject,
): Advice {
  const says = `${pod}: ${problem}`;
  const commands = [kubectl(`logs ${pod} --previous`)];
  // OpenBao exits with the same code for every error, so only its log shows a corrupt database.
  const isCorrupt =
    /(vault|raft)\.db|bolt/i.test(problem) && !/permission denied|no space left|timeout/i.test(problem);
  if (!isCorrupt) return { says, commands };
  const hasQuorum =
    2 * members.filter(({ ready }) => ready).length > members.length && members.some(({ active }) => active);
  const fix = hasQuorum
    ? 'The other members have the data: replace its volume as the manual shows under "One member is lost"'
    : 'Keep its volume: no majority of members confirms that the data is safe elsewhere';
  return { says: `${says}. Its database may be corrupt. ${fix}`, commands };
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
