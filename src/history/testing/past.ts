/** Builds histories and retention plans for tests, from backups that carry the marks of their restores. */
import type { ListedBackup } from '../backup.ts';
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

/** A restore that followed a backup, and that may have been a test. */
export interface ReplacedMark {
  /** The key of the restored backup. */
  readonly key: string;
  readonly clusterId: string;
  readonly addresses: readonly string[];
  /** Whether the restore is confirmed. It then takes over, if it followed a pre-restore backup or changed the ID. */
  readonly proven: boolean;
  readonly time?: string | undefined;
}

/** A backup, with the mark of the restore that followed it. */
export type MarkedBackup = ListedBackup & { readonly replacedBy?: ReplacedMark | undefined };

/** Returns the history of some backups, including the restores that their marks show. */
export function historyWithMarks(backups: readonly MarkedBackup[], past: Partial<Past> = {}): History {
  const marked = backups.flatMap(({ key: beside, replacedBy, started, finished, stored = finished, ...backup }) => {
    if (replacedBy === undefined) return [];
    const { key: restored, clusterId, addresses, proven, time } = replacedBy;
    const takesOver = proven && (backup.kind === 'pre-restore' || clusterId !== backup.cluster.id);
    const times = { time: new Date(time ?? started), received: new Date(time ?? stored) };
    return { record: beside, beside, restored, ...times, origin: backup.origin, takesOver, clusterId, addresses };
  });
  const restores = [...(past.restores ?? []), ...marked].sort((a, b) => timeOfRestore(a) - timeOfRestore(b));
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
