/**
 * The backups to choose from, where an executor has not reported all of them, or the choice is the operator's or the
 * plugin's own.
 */
import type { Candidate, Choice } from '../api/candidates.ts';
import type { DoubtReason, ReportedDoubt, ReportedVerdict } from '../api/report.ts';
import type { OpenBaoRestore } from '../api/restore.ts';
import { nameOf } from '../archive/backup-names.ts';
import { parseObjectKey } from '../archive/keys.ts';
import { backupName } from '../history/acceptance.ts';
import { describeDoubt, isLostLater } from './doubts.ts';

/** What else is known about a backup. */
interface Known {
  /** A backup in the folder in which an ID is looked up. */
  readonly own?: string | undefined;
  /** Counts only for a name without a time. */
  readonly time?: string | undefined;
  readonly loses?: readonly string[];
}

/** A candidate of which no manifest is at hand. */
export function namedCandidate(key: string, about: string, { own, time, loses = [] }: Known = {}): Candidate {
  const id = nameOf(key, own);
  const started = parseObjectKey(key)?.time.toISOString() ?? time;
  return { key, ...(id !== key && { id }), ...(started && { time: started }), about, loses: [...loses] };
}

/**
 * The backup of an OpenBaoRestore, with the copy that it came from. It has no ID: it may be in the folder of another
 * cluster.
 */
export function restoredCandidate({
  metadata,
  spec,
  status,
}: OpenBaoRestore): Candidate & { readonly copy?: string | undefined } {
  const about = `what the OpenBaoRestore ${metadata.name} has restored after the latest backup was made`;
  return { ...namedCandidate(status?.key ?? '', about), id: undefined, copy: spec?.source?.copy };
}

/**
 * The candidates of several sources, each backup once, newest first. Of a backup in two stores the first counts. Each
 * one loses what was written until the newest, which is added unless the source of both has compared them.
 * @param compared lists whose candidates say already what each loses against the others of its list
 * @param others candidates that were compared with none
 */
export function mergeCandidates<T extends Candidate>(
  compared: readonly (readonly T[])[],
  others: readonly T[] = [],
): T[] {
  const all = [...Map.groupBy([...compared.flat(), ...others], ({ key }) => backupName(key)).values()]
    .flatMap((same) => same.slice(0, 1))
    .sort((a, b) => timeOf(b) - timeOf(a));
  const [newest] = all;
  return all.map((candidate) => {
    const fellows = compared.find((list) => list.includes(candidate)) ?? [candidate];
    if (newest === undefined || fellows.some((one) => timeOf(one) === timeOf(newest))) return candidate;
    const later = `all that was written after it, which the later ${newest.id ?? newest.key} has`;
    return candidate.time === undefined ? candidate : { ...candidate, loses: [...candidate.loses, later] };
  });
}

function timeOf({ time }: Candidate): number {
  return time === undefined ? 0 : Date.parse(time);
}

/** Whether the executor has found candidates, even if its report had no room for them. */
export function hasCandidates({ candidates = [], moreCandidates = 0 }: Choice = {}): boolean {
  return candidates.length + moreCandidates > 0;
}

/**
 * The choice that a verdict leaves. The two backups that its doubt names stand in for candidates that are cut, or not
 * reported.
 */
export function choiceIn(verdict: ReportedVerdict): { candidates: Candidate[]; moreCandidates: number } {
  const { latest, doubt, candidates = [], moreCandidates = 0 } = verdict;
  if (doubt === undefined || (candidates.length > 0 && moreCandidates === 0)) return { candidates, moreCandidates };
  // An executor that counts candidates does not count a backup that cannot be used.
  const isCounted = ({ key }: Candidate): boolean =>
    key === latest || moreCandidates === 0 || doubt.reason !== 'Unusable';
  const all = mergeCandidates([candidates], namedIn(doubt, latest).filter(isCounted));
  return { candidates: all, moreCandidates: Math.max(0, moreCandidates - (all.length - candidates.length)) };
}

const ALTERNATIVES: Readonly<Partial<Record<DoubtReason, string>>> = {
  Restored: 'the backup that was restored after the latest one was made',
  EntriesLost: 'the last backup that has the lost data',
  Unusable: 'a newer backup, which cannot be used as it is',
};

function namedIn(doubt: ReportedDoubt, latest: string): Candidate[] {
  const { reason, alternative } = doubt;
  const about = `the latest backup, which ${describeDoubt(doubt, latest)}`;
  if (alternative === undefined) return [namedCandidate(latest, about)];
  const lacks = (other: string): string[] => [`data that ${nameOf(other, latest)} has`];
  if (isLostLater(doubt, latest)) {
    const later = namedCandidate(alternative, 'the data that a restore was to replace', {
      loses: lacks(latest),
    });
    return [namedCandidate(latest, about), later];
  }
  return [
    namedCandidate(latest, about, { loses: reason === 'EntriesLost' ? lacks(alternative) : [] }),
    namedCandidate(alternative, ALTERNATIVES[reason] ?? 'a backup that may have the live data', {
      own: latest,
    }),
  ];
}
