import { Failure } from '../../base/failure.ts';
import { PATHS } from '../../model/server-pod.ts';
import type { Survey, SurveyedMember } from './survey.ts';

/** Milliseconds for which a member that is not ready may just be restarting. */
const START_TIME_MS = 60_000;
/** Milliseconds for which a running member may just be too slow to run a command. */
const SLOW_TIME_MS = 5 * START_TIME_MS;

const SILENT = 'runs, but does not respond';

/** Whether a member is unsealed, and so has usable data. */
export function isSurvivor({ probe }: SurveyedMember): boolean {
  return probe.role === 'standby' || probe.role === 'leader';
}

/** Whether a member that is no survivor may have data on the volume that it would start with. */
export function mayHaveData({ probe, claim, node }: SurveyedMember): boolean {
  if (probe.role === 'empty') return false;
  // A pod on a node keeps its volume even if the claim was removed.
  return claim?.spec?.volumeName !== undefined || node !== undefined;
}

/** The state of a member, as a phrase after its name. For one that cannot be reached, it ends with the error. */
export function describeState(member: SurveyedMember): string {
  const { role, error = '' } = member.probe;
  return role === 'unreachable' && mayHaveData(member) ? `${briefState(member)} (${error})` : briefState(member);
}

/** {@link describeState} without the error. */
export function briefState(member: SurveyedMember): string {
  const { probe, earlierVolumes } = member;
  if (!mayHaveData(member)) {
    const state = probe.role === 'empty' ? 'is empty' : 'has no volume';
    return earlierVolumes.length === 0
      ? state
      : `${state}, but its earlier volume ${earlierVolumes.join(', ')} still exists`;
  }
  if (probe.role === 'unreachable') return member.runsUnready ? SILENT : 'is down';
  // An invalid file keeps an intact member sealed.
  if (probe.role === 'sealed' && probe.hasPeersFile) return 'is sealed, and has a raft/peers.json';
  return { leader: 'is the leader', standby: 'has data', sealed: 'is sealed' }[probe.role as string] ?? SILENT;
}

/**
 * Verifies that every name of `--lost` is a member without usable data.
 * @throws {Failure} `config` otherwise
 */
export function requireNoSurvivorNamed({ members }: Survey, lost: readonly string[]): void {
  for (const name of lost) {
    const member = members.find((one) => one.name === name);
    if (member === undefined) {
      const hint = `The members are ${members.map((one) => one.name).join(', ')}.`;
      throw new Failure('config', `--lost: ${JSON.stringify(name)} is not a member`, { hint });
    }
    if (isSurvivor(member)) {
      throw new Failure('config', `--lost: ${name} responds, and has data up to index ${member.probe.index}`, {
        hint: 'Leave it out: all survivors are kept, and the one with the newest data leads.',
      });
    }
  }
}

/**
 * Verifies that all members but the survivors are gone: they have no data, or the user has named them and nothing
 * contradicts that.
 * @returns those whose pod and claim have to be replaced
 * @throws {Failure} `config` if one of them may come back
 */
export function requireGone(survey: Survey, lost: readonly string[]): SurveyedMember[] {
  const others = survey.members.filter((member) => !isSurvivor(member));
  const withData = others.filter(mayHaveData);
  const alive = withData.filter((member) => mayBeAlive(member, survey.now));
  if (alive.length > 0) {
    throw new Failure('config', `${statesOf(alive)}: that may be a restart, a slow member or a network fault`, {
      hint:
        'Wait, and run this command again. ' +
        'A member counts as lost only after it has not been ready for a minute, or for five ' +
        'minutes if its container runs without responding.',
    });
  }
  const doubtful = others.filter((member) => mayHaveData(member) || member.earlierVolumes.length > 0);
  const unnamed = doubtful.filter(({ name }) => !lost.includes(name));
  if (unnamed.length > 0) {
    throw new Failure('config', `${statesOf(unnamed)}: that data may come back, and may be newer`, {
      hint:
        adviceOnPeersFiles(unnamed) +
        'Bring it back if you can: the cluster then recovers by itself. ' +
        (unnamed.every(mayHaveData) ? '' : 'Take no volume that the member gave up before this outage. ') +
        'If it is permanently lost, make sure that failed nodes are ' +
        `off, and add --lost=${doubtful.map(({ name }) => name).join(',')}. The disks are kept.`,
    });
  }
  if (withData.length > 0 && !survey.mayListVolumes) {
    throw new Failure(
      'kubernetes-refused',
      'you may not list PersistentVolumes, so the disks of lost members cannot be kept',
      {
        hint:
          'Ask for list, get and patch of persistentvolumes, ' +
          'or let an administrator of Kubernetes run this command.',
      },
    );
  }
  return withData;
}

/** Advice for sealed members that have a peers.json, which are intact and need no rescue. Empty if there are none. */
function adviceOnPeersFiles(members: readonly SurveyedMember[]): string {
  const blocked = members.filter(({ probe }) => probe.role === 'sealed' && probe.hasPeersFile);
  if (blocked.length === 0) return '';
  const names = blocked.map(({ name }) => name).join(' and ');
  return (
    `An invalid peers.json keeps a member sealed: first remove ${PATHS.data}/raft/peers.json from ${names}, ` +
    `and delete the pod${blocked.length === 1 ? '' : 's'}. `
  );
}

function mayBeAlive({ pod, probe, crashes, runsUnready }: SurveyedMember, now: Date): boolean {
  if (pod === undefined) return false;
  if (pod.ready) return true;
  if (crashes) return false;
  if (probe.role === 'silent') return !pod.down;
  const timeout = probe.role === 'unreachable' && runsUnready ? SLOW_TIME_MS : START_TIME_MS;
  return pod.problem === undefined && now.getTime() - pod.since.getTime() < timeout;
}

/** The states of some members, in one phrase. */
export function statesOf(members: readonly SurveyedMember[]): string {
  return members.map((member) => `${member.name} ${describeState(member)}`).join('; ');
}
