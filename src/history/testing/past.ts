/** Builds histories and retention plans for tests, from backups that carry the marks of their restores. */
import type { ListedBackup } from '../backup.ts';
import { addRestoresOfMarks, type Replaced } from '../earlier-releases.ts';
import {
  type BreakMark,
  EMPTY_PAST,
  type History,
  type LossPeriod,
  type Past,
  timeOfRestore,
  toStoredBreak,
} from '../history.ts';
import { planRetention, type RetentionPlan, type RetentionPolicy, type StoredBackups } from '../retention.ts';

/** The mark by which 0.2.0 records a restore. */
export type RestoreMark = Replaced & { readonly raftIndex?: number; readonly repeated?: boolean };

/** A backup, with the mark of the restore that followed it. */
export type MarkedBackup = ListedBackup & { readonly replacedBy?: RestoreMark | undefined };

/** Returns the history of some backups, including the restores that their marks show. */
export function historyWithMarks(backups: readonly MarkedBackup[], past: Partial<Past> = {}): History {
  const marks = backups.map((backup) => {
    const { key, replacedBy: content, finished, stored = finished } = backup;
    const received = content?.time === undefined ? stored : new Date(content.time);
    return { key, backup, replaced: content ? [{ key: `${key}.replaced`, received, content }] : [] };
  });
  const restores = addRestoresOfMarks(past.restores ?? [], marks).sort((a, b) => timeOfRestore(a) - timeOfRestore(b));
  return { ...EMPTY_PAST, ...past, restores, backups };
}

/** The input of {@link planWithMarks}. */
export type GivenBackups = Omit<StoredBackups, 'past' | 'manifests'> &
  Partial<Past> & { readonly manifests: readonly MarkedBackup[] };

/** Plans retention for backups that carry their marks. */
export function planWithMarks(given: GivenBackups, policy: RetentionPolicy, now: Date): RetentionPlan {
  const { manifests, modified, restores = [], acceptances = [], marks = [], partialRestores, periods } = given;
  const stored = manifests.map((each) => ({ ...each, stored: modified?.get(each.key) }));
  return planRetention(
    {
      ...given,
      past: historyWithMarks(stored, { restores, partialRestores, acceptances, marks, periods }),
    },
    policy,
    now,
  );
}

/** Returns the marks that a store has after a plan was carried out. A mark that exists already is not written again. */
export function marksAfter(
  { breaks = [], withLostData = [], beforeEndedLosses = [] }: RetentionPlan,
  before: readonly BreakMark[],
): BreakMark[] {
  const kept = before.filter(({ key }) => withLostData.includes(key) || beforeEndedLosses.includes(key));
  const added = withLostData.filter((key) => !kept.some((mark) => mark.key === key));
  return [
    ...kept,
    ...added.map((key) => ({
      key,
      breaks: breaks.filter(({ withData }) => withData.includes(key)).map(toStoredBreak),
    })),
  ];
}

/** Returns the periods that a store has after a plan was carried out. */
export function periodsAfter({ newPeriods = [] }: RetentionPlan, before: readonly LossPeriod[]): LossPeriod[] {
  return [...before, ...newPeriods];
}
