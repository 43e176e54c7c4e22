/** Short histories for tests, with one backup a day. A backup is written as its list of engines, such as `a:9 b:90`. */
import type { ManifestContents } from '../../archive/engine-list.ts';
import type { BackupManifest } from '../../archive/manifest.ts';
import { aManifest } from '../../archive/testing/manifest.ts';
import type { BreakMark, LossPeriod, Past } from '../history.ts';
import { type RetentionPlan } from '../retention.ts';
import { type MarkedBackup, marksAfter, periodsAfter, planWithMarks, type ReplacedMark } from './past.ts';

/** The length of a day. */
export const DAY_MS = 24 * 3_600_000;
/** Returns the key of the backup of a day. */
export const dayKey = (day: number): string => `ns/bao/${String(day).padStart(2, '0')}`;

/** The backup of one day: its list of engines, or the fields in which it differs from the default manifest. */
export type Day = string | Partial<MarkedBackup>;

/**
 * Returns the counts of a backup with these engines. Each is `<id>:<entries>`, for KV 2 with `:<secrets>:<versions>`.
 * @param others the entries outside of engines
 */
export function contentsWith(engines: string, others = 0): ManifestContents {
  const items = engines.split(' ').flatMap((item) => (item === '' ? [] : [item.split(':')]));
  return {
    entries: items.reduce((sum, [, entries]) => sum + Number(entries), others),
    engines: items.length,
    list: items.map((item) => [item.length > 2 ? 'k' : 'x', ...item].join(':')).join(' '),
  };
}

interface Circumstances extends Pick<Past, 'partialRestores'> {
  /** The maximum age in milliseconds. */
  readonly maxAge?: number;
  readonly addresses?: string[];
  readonly pinned?: string[];
  readonly damaged?: string[];
}

/** Makes one backup a day, and applies `maxCount: 2` after each. Returns the days that are left, and the last hold. */
export function run(
  days: readonly Day[],
  accepted?: number,
  { maxAge = 0, addresses = [], pinned = [], damaged, partialRestores }: Circumstances = {},
): { kept: number[]; held: RetentionPlan['held']; keptLosses?: RetentionPlan['keptLosses'] } {
  let manifests: BackupManifest[] = [];
  let marks: BreakMark[] = [];
  let periods: LossPeriod[] = [];
  let last: RetentionPlan | undefined;
  for (const [day, each] of days.entries()) {
    const started = new Date(day * DAY_MS);
    const changes = typeof each === 'string' ? { contents: contentsWith(each) } : each;
    const verified = aManifest({
      key: dayKey(day),
      raft: { index: day, term: 1 },
      started,
      finished: started,
      ...changes,
    });
    manifests.push(verified);
    const stored = {
      verified,
      manifests,
      withoutObject: [],
      addresses,
      marks,
      periods,
      partialRestores,
      damaged: new Set(damaged),
      accepted: accepted === undefined ? '' : dayKey(accepted),
    };
    const plan = planWithMarks(stored, { maxCount: 2, maxAge, pinned, abandonedAfter: DAY_MS }, started);
    manifests = manifests.filter(({ key }) => plan.keep.some((kept) => kept.key === key));
    last = plan;
    periods = periodsAfter(plan, periods);
    marks = marksAfter(plan, marks);
  }
  return { kept: manifests.map(({ raft }) => raft.index), held: last?.held, keptLosses: last?.keptLosses };
}

/** Returns a list that has the same backup for several days. */
export const repeatDay = (count: number, day: Day): Day[] => Array<Day>(count).fill(day);

/** Returns a pre-restore backup whose restore failed, or was not recorded. */
export const attempt = (engines: string): Partial<MarkedBackup> => ({
  kind: 'pre-restore',
  contents: contentsWith(engines),
});
/** Returns a pre-restore backup after which the backup of `day` was restored. */
export const restore = (engines: string, day: number, more: Partial<ReplacedMark> = {}): Partial<MarkedBackup> => ({
  ...attempt(engines),
  replacedBy: {
    key: dayKey(day),
    clusterId: aManifest().cluster.id,
    addresses: ['here'],
    proven: true,
    ...more,
  },
});
/** A backup of the cluster's server in which engine `a` has entries again. */
export const refilled: Day = {
  contents: contentsWith('a:9'),
  source: { role: 'leader', address: 'here (10.0.0.1)' },
};

/** Returns a backup from the server with this address. */
export const from = (address: string, engines: string): Day => ({
  contents: contentsWith(engines),
  source: { role: 'leader', address },
});
