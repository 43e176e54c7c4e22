import { commandForUser } from '../../advice/actions.ts';
import { Failure } from '../../base/failure.ts';
import { formatBytes } from '../../base/units.ts';
import { sentences, words } from '../../base/words.ts';
import { memberHost, namesOf, RAFT_PORT } from '../../model/names.ts';
import { isOldVolume, rescueRecordOf } from '../../model/old-volumes.ts';
import { hasBegun } from '../../model/restores.ts';
import { PATHS } from '../../model/server-pod.ts';
import { isSurvivor, requireGone, requireNoSurvivorNamed, statesOf } from './lost-members.ts';
import { COPY_PREFIX } from './scripts.ts';
import { requireSurvivorsUnseal } from './seal-key.ts';
import type { RaftPeer } from './servers.ts';
import type { Survey, SurveyedMember } from './survey.ts';

/** What the user has stated. */
export interface RescueFlags {
  /** Members that are permanently lost. */
  readonly lost?: readonly string[] | undefined;
  readonly allowBehind?: boolean | undefined;
  readonly skipCopy?: boolean | undefined;
  /** Whether to assume that members which have not started will get empty volumes. */
  readonly assumeEmpty?: boolean | undefined;
}

/** A member that the cluster continues from. */
export interface Survivor {
  readonly name: string;
  readonly index: number;
  readonly term: number | undefined;
  /** Name of the copy in its data folder; undefined with `--skip-copy`. */
  readonly copy: string | undefined;
}

/** A lost member whose pod and claim are replaced. */
export interface LostMember {
  readonly name: string;
  readonly podUid: string | undefined;
  readonly claimUid: string | undefined;
  /** Name of its PersistentVolume. */
  readonly volume: string | undefined;
  /** The claim and the volume for its audit log, which would tie the new pod to the lost node. */
  readonly audit: Pick<LostMember, 'claimUid' | 'volume'> | undefined;
}

/** What a rescue does. Two plans are equal if nothing that matters has changed between them. */
export interface RescuePlan {
  /** The survivors, the one with the newest data first. */
  readonly survivors: readonly Survivor[];
  readonly lost: readonly LostMember[];
  readonly peers: readonly RaftPeer[];
  /** The members that had a vote before. */
  readonly voters: readonly string[];
  /** Sealed members with entries that no survivor has. */
  readonly newer: readonly { readonly name: string; readonly index: number }[];
}

/** Bytes that stay free besides the copy: each of both databases grows by 16 MiB at a time. */
const HEADROOM = 64 * 2 ** 20;

/**
 * Decides whether and how the members allow a rescue. It sends no request.
 * @throws {Failure} `config` with the reason why not
 */
export function planRescue(survey: Survey, { lost = [], skipCopy }: RescueFlags): RescuePlan {
  const survivors = survey.members.filter(isSurvivor).toSorted(newestFirst);
  requireNoOldVolume(survey, lost);
  requireNoQuorum(survey, survivors);
  requireNoSurvivorNamed(survey, lost);
  const replaced = requireGone(survey, lost);
  requireNoRestore(survey);
  requireSurvivorsUnseal(survey, survivors);
  if (skipCopy !== true) for (const survivor of survivors) requireSpace(survivor, survivors.length);
  return {
    survivors: survivors.map((member) => ({
      name: member.name,
      index: member.probe.index,
      term: member.probe.file?.term,
      copy: skipCopy === true ? undefined : copyOf(member),
    })),
    lost: replaced.map(({ name, pod, claim, auditClaim }) => ({
      name,
      podUid: pod?.uid,
      claimUid: claim?.metadata.uid,
      volume: claim?.spec?.volumeName,
      audit: auditClaim && { claimUid: auditClaim.metadata.uid, volume: auditClaim.spec?.volumeName },
    })),
    peers: peersOf(survey, survivors),
    voters: votersOf(survey, survivors),
    newer: findNewer(survey, survivors),
  };
}

/**
 * The name of the copy of a member's data. A rerun finds the copy of the first run under the same name, and keeps it.
 */
function copyOf({ probe }: SurveyedMember): string {
  return `${COPY_PREFIX}${probe.index}`;
}

function hasVote({ name, isInActiveSet, probe }: SurveyedMember): boolean {
  return probe.file?.voters.includes(name) ?? isInActiveSet;
}

function newestFirst(a: SurveyedMember, b: SurveyedMember): number {
  const terms = a.probe.file && b.probe.file ? b.probe.file.term - a.probe.file.term : 0;
  return terms || b.probe.index - a.probe.index || Number(hasVote(b)) - Number(hasVote(a));
}

/**
 * Fails if a member has a volume from before an earlier rescue. Such a volume must neither lead nor be brought back,
 * whatever its index. `--lost` may replace it.
 */
function requireNoOldVolume({ members }: Survey, lost: readonly string[]): void {
  const record = rescueRecordOf(members.flatMap(({ claim }) => claim ?? []));
  const old = members
    .filter((member) => isSurvivor(member) || !lost.includes(member.name))
    .filter(({ claim }) => claim !== undefined && isOldVolume(claim, record));
  if (old.length === 0) return;
  const names = old.map(({ name }) => name).join(' and ');
  throw new Failure('config', `${names}: the volume may be from before an earlier rescue`, {
    hint: 'Follow the manual under "An old disk returns" first.',
  });
}

function votersOf({ members }: Survey, [newest]: readonly SurveyedMember[]): readonly string[] {
  return newest?.probe.file?.voters ?? members.filter(({ isInActiveSet }) => isInActiveSet).map(({ name }) => name);
}

function requireNoQuorum(survey: Survey, survivors: readonly SurveyedMember[]): void {
  const { members } = survey;
  const leader = members.find(({ probe }) => probe.role === 'leader');
  if (leader !== undefined) {
    throw new Failure('config', `the cluster has a quorum, and ${leader.name} is its leader`, {
      hint: words`Nothing needs a rescue. ${commandForUser('status', {})} shows what to do about single members.`,
    });
  }
  const [newest] = survivors;
  const active = members.filter(({ isInActiveSet }) => isInActiveSet);
  // Empty members join only members of the active set.
  if (newest === undefined || !active.some(isSurvivor)) throw noSurvivorFailure(active, survivors);
  const voters = votersOf(survey, survivors);
  const present = survivors.map(({ name }) => name).filter((name) => voters.includes(name));
  if (present.length <= voters.length / 2) return;
  const showLog = commandForUser('showPodLog', { pod: newest.name });
  throw new Failure('config', `the quorum is not lost: ${present.join(', ')} can elect a leader`, {
    hint: words`If none is elected within a minute, look for a network fault or a full volume: ${showLog}`,
  });
}

function noSurvivorFailure(active: readonly SurveyedMember[], survivors: readonly SurveyedMember[]): Failure {
  const names = survivors.map(({ name }) => name).join(', ');
  const states = statesOf(active) || 'the cluster has no members';
  if (survivors.length > 0) {
    return new Failure('config', `only the second set of an upgrade has survived (${names}): ${states}`, {
      hint: 'Set spec.paused, and keep all volumes. The manual shows how to open their data under "Read a kept disk".',
    });
  }
  return new Failure('config', `no member is unsealed and has data: ${states}`, {
    hint: sentences(
      'If one is starting, run this command again.',
      words`Otherwise keep all volumes, and see ${commandForUser('status', {})}.`,
    ),
  });
}

function findNewer({ members }: Survey, survivors: readonly SurveyedMember[]): RescuePlan['newer'] {
  const last = Math.max(...survivors.map(({ probe }) => probe.index));
  return members
    .map(({ name, probe }) => ({ name, index: probe.file?.index ?? 0 }))
    .filter(({ index }) => index > last);
}

function requireNoRestore({ restores }: Survey): void {
  const name = restores.find((restore) => !hasBegun(restore))?.metadata.name;
  if (name === undefined) return;
  throw new Failure('config', `the OpenBaoRestore ${name} waits for a leader, and would replace the rescued data`, {
    hint: words`Cancel it first: ${commandForUser('cancelRestore', { name })}`,
  });
}

function requireSpace(member: SurveyedMember, survivors: number): void {
  const { dataBytes, freeBytes, copies } = member.probe;
  // Of several survivors, one may receive all data from another.
  const times = Number(!copies.includes(copyOf(member))) + Number(survivors > 1);
  const needed = times * dataBytes + HEADROOM;
  if (freeBytes >= needed) return;
  const earlier = copies.map((copy) => ` remove ${PATHS.data}/${copy},`).join('');
  const message =
    `${member.name} needs ${formatBytes(needed)} to keep a copy of its data, ` +
    `and has ${formatBytes(freeBytes)} free`;
  throw new Failure('config', message, {
    hint: `Raise spec.storage.size,${earlier} or take a snapshot of the volume and add --skip-copy.`,
  });
}

/**
 * The entries of peers.json. At most two survivors vote, so that none is elected without the newest one. Raft decides
 * between these two, since only it knows the terms of entries that are not applied yet. Autopilot promotes the others.
 */
function peersOf({ cluster }: Survey, survivors: readonly SurveyedMember[]): RaftPeer[] {
  return survivors.map((member, rank) => ({
    id: member.name,
    address: `${memberHost(namesOf(cluster), member.name)}:${RAFT_PORT}`,
    non_voter: rank > 1 || (rank === 1 && !hasVote(member)),
  }));
}
