/** What the status of a cluster says for and against each of its backups. */
import { type Candidate, type Choice, type ChoiceView, describeChoice } from '../../api/candidates.ts';
import { firstLosses, lossesInOneLine } from '../../api/losses.ts';
import type { ReportedVerdict } from '../../api/report.ts';
import { nameOf } from '../../archive/backup-names.ts';
import { parseObjectKey } from '../../archive/keys.ts';
import { Failure, withoutStop } from '../../base/failure.ts';
import { type Words, words } from '../../base/words.ts';
import { choiceIn, mergeCandidates, namedCandidate } from '../../health/candidates.ts';
import { type BackupMade, type BackupStatus, hasSeveralPredecessors, regularBackups } from '../../health/history.ts';

/** The hint of a refusal: every candidate, with the command that chooses it. */
export function choiceHint(choice: Choice, view: ChoiceView): Words {
  return words`Choose a backup:\n\n${describeChoice(choice, view)}`;
}

/** A refusal of `restore` that lists the backups to choose from. */
export function refusal(reason: string, choice: Choice, view: ChoiceView): Failure {
  return new Failure('config', `nothing was restored, because ${reason}`, { hint: choiceHint(choice, view) });
}

/** The candidates of the executor's doubt. */
export function candidatesOfVerdict(verdict: ReportedVerdict, status: BackupStatus): Choice {
  const { candidates, moreCandidates } = choiceIn(verdict);
  // Only the status knows what rehearsals have found.
  return {
    candidates: candidates.map((each) => withRemarks(each, damageOf(each.key, status))),
    moreCandidates,
  };
}

/**
 * Every backup that the status has a reason to name.
 * @param listed keys of further backups
 */
export function candidatesInStatus(status: BackupStatus, listed: readonly string[] = []): Choice {
  const { verdict, lastSuccess, predecessor, retentionHeld } = status;
  const { candidates = [], moreCandidates } = verdict ? choiceIn(verdict) : {};
  const others = [
    retentionHeld?.lastGood,
    predecessor?.backup,
    retentionHeld?.backup,
    verdict?.latest,
    lastSuccess?.key,
    ...regularBackups(status).map(({ key }) => key),
    ...listed,
  ].flatMap((key) => (key === undefined ? [] : [candidateIn(key, status)]));
  const all = mergeCandidates([candidates], others);
  return {
    candidates: all.map((each) => withRemarks(each, warningsAbout(each.key, status))),
    moreCandidates,
  };
}

function candidateIn(key: string, status: BackupStatus): Candidate {
  const { predecessor } = status;
  const held = lossIn(status);
  const time = key === predecessor?.backup ? predecessor.time : madeIn(key, status)?.time;
  return namedCandidate(key, roleOf(key, status), {
    time,
    loses: key === held?.backup ? [held.message] : [],
  });
}

function roleOf(key: string, status: BackupStatus): string {
  const { predecessor, retentionHeld } = status;
  if (key === retentionHeld?.lastGood) return 'the last backup that has the lost data';
  if (key !== predecessor?.backup) return `a ${(madeIn(key, status) ?? parseObjectKey(key))?.kind ?? 'stored'} backup`;
  return hasSeveralPredecessors(status)
    ? 'the latest backup of an earlier cluster; the output of kubectl openbao list has older ones too'
    : `the latest of ${predecessor.count} backups of the earlier cluster`;
}

function withRemarks(candidate: Candidate, remarks: readonly string[]): Candidate {
  return { ...candidate, about: [withoutStop(candidate.about), ...remarks].join('; ') };
}

/** The entry of a backup in the status. */
export function madeIn(key: string, { lastSuccess, recent = [] }: BackupStatus): BackupMade | undefined {
  return [...recent, lastSuccess].find((made) => made?.key === key);
}

/** The hold, if the latest backup may lack data. Older backups that are missing say nothing against it. */
export function lossIn({ retentionHeld }: BackupStatus): BackupStatus['retentionHeld'] {
  return retentionHeld?.reason === 'SnapshotsMissing' ? undefined : retentionHeld;
}

/** Whether a rehearsal has found a backup damaged. */
export function isDamaged(key: string, { rehearsal, damaged = [] }: BackupStatus): boolean {
  return [...damaged, ...(rehearsal?.lastFailure?.damaged ?? [])].includes(key);
}

function damageOf(key: string, status: BackupStatus): string[] {
  return isDamaged(key, status) ? ['a rehearsal found it damaged'] : [];
}

/** The warnings that the status has about restoring a backup. */
export function warningsAbout(key: string, status: BackupStatus = {}): string[] {
  const { predecessor } = status;
  const made = Date.parse(madeIn(key, status)?.time ?? '');
  const isOfSuccessor = predecessor !== undefined && key !== predecessor.backup && made > Date.parse(predecessor.time);
  return [
    ...damageOf(key, status),
    ...(key === lossIn(status)?.backup ? ['it may lack data that earlier backups have'] : []),
    ...(isOfSuccessor ? ['it was made after the cluster was created again'] : []),
    ...lastPredecessorWarnings(key, status),
    ...unusableWarnings(key, status),
    ...lossWarnings(made, status),
    ...keptWarnings(key, status),
  ];
}

/** Losses that are named in a warning. */
const NAMED_LOSSES = 3;

/**
 * A warning that names the kept losses of the latest backup. `keepLostFor` lets a restore take that backup without a
 * choice, so the question says what it lacks.
 */
function keptWarnings(key: string, { verdict, keptLosses = {} }: BackupStatus): string[] {
  const lost = key === verdict?.latest ? lossesInOneLine(firstLosses(keptLosses, NAMED_LOSSES)) : '';
  return lost === '' ? [] : [`it lacks what older backups keep for a time: ${lost}`];
}

function lastPredecessorWarnings(key: string, { predecessor }: BackupStatus): string[] {
  if (predecessor?.clusters === undefined || key !== predecessor.backup) return [];
  return [`it is of the last of ${predecessor.clusters} earlier clusters, which may have been created empty`];
}

/**
 * A warning for a backup that appeared while others vanished, since it may be forged.
 * @param made when the backup was made, in milliseconds since 1970
 */
function lossWarnings(made: number, { lastLoss }: BackupStatus): string[] {
  if (lastLoss?.asOf === undefined) return [];
  const { asOf, time } = lastLoss;
  return made >= Date.parse(asOf) && made <= Date.parse(time)
    ? [`it appeared while backups vanished or were overwritten; --as-of=${asOf} uses the bucket from before`]
    : [];
}

function unusableWarnings(key: string, status: BackupStatus): string[] {
  const { unusable, lastSuccess } = status;
  if (unusable === undefined) return [];
  const problem = unusable.reason === 'BackupMissing' ? 'is gone from the bucket' : 'is damaged';
  if (key === lastSuccess?.key) return [`a newer backup, ${nameOf(unusable.backup)}, ${problem}`];
  return key === unusable.backup && !isDamaged(key, status) ? [`it ${problem}`] : [];
}
