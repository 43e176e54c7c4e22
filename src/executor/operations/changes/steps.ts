/** What has happened to a secret or an item between two backups, as its readers saw it. */
import type { Ending, PathChange } from '../../../api/changes.ts';
import { isSameTime } from '../../../recovery/kv/settings.ts';
import type { PathSighting, Version } from '../../inspect/sighting.ts';

/** When something happened. */
export type When = Pick<PathChange, 'time' | 'after' | 'before'>;

/** From this moment readers got a version, or nothing. A step may repeat the one before. */
export type VersionChange =
  | { readonly when: When; readonly ending: Ending }
  | { readonly when: When; readonly version: Version }
  /** The numbers of versions that `max_versions` has removed before any backup had them. */
  | { readonly when: When; readonly missed: readonly [first: number, last: number] };

/** Two backups that were read one after the other. */
export interface Interval {
  /** What the earlier backup has; undefined if `current` is of the first backup. */
  readonly previous: PathSighting | undefined;
  readonly current: PathSighting;
  /** The time from the start of the earlier backup to the end of the later one. */
  readonly span: When;
  /** Whether an earlier backup has a version, or a restore has brought it. */
  readonly isOld: (version: Version) => boolean;
}

/** The steps of an interval, in their order. */
export function stepsIn(interval: Interval): VersionChange[] {
  const { previous, current, span, isOld } = interval;
  const { versions } = current;
  const [first] = versions;
  const ending = previous?.mountId === current.mountId ? 'removed' : 'unmounted';
  if (first === undefined) return [{ when: span, ending }];
  if (first.written === undefined)
    return [...(ending === 'unmounted' ? [{ when: span, ending } as const] : []), { when: span, version: first }];
  const at = versions.findLastIndex(isOld);
  const base = versions[at];
  const opening =
    base === undefined ? beforeFirst(interval, first, ending) : fromBase(interval, base, versions[at + 1]);
  const fresh = versions.slice(at + 1).flatMap((version, index, all) => {
    const time = isoTime(version.written);
    // An upgrade of the engine gives version 1 its own time, whenever the values were written.
    const when = version.number === 1 && isUpgraded(interval) ? { ...span, before: time } : { time };
    return [{ when, version }, ...endsOf(version, all[index + 1], { ...span, after: time })];
  });
  return [...opening, ...fresh];
}

/** The steps of the last version that is not new. */
function fromBase({ previous, span }: Interval, base: Version, next: Version | undefined): VersionChange[] {
  const latest = previous?.versions.at(-1);
  const ends = endsOf(base, next, span);
  const when = next === undefined ? span : { ...span, before: isoTime(next.written) };
  const hasGoneBack = latest?.number !== base.number || !isSameTime(latest?.written, base.written);
  // The times in restored metadata are from before the restore.
  if (hasGoneBack) return [{ ...(ends.at(-1) ?? { version: base }), when }];
  // It may have been undeleted. With a later version, nothing shows whether it was still the latest then.
  return ends.length === 0 && next === undefined ? [{ when, version: base }] : ends;
}

/** The steps before the first version, if all are new. */
function beforeFirst(interval: Interval, { number = 1, written }: Version, ending: Ending): VersionChange[] {
  const { previous, current, span } = interval;
  const when = { ...span, before: isoTime(written) };
  const missedAfter = (known = 0): VersionChange[] =>
    number > known + 1 ? [{ when, missed: [known + 1, number - 1] }] : [];
  const continues = ending !== 'unmounted' && (isUpgraded(interval) || isSameTime(previous?.created, current.created));
  return continues ? missedAfter(previous?.versions.at(-1)?.number) : [{ when, ending }, ...missedAfter()];
}

/** The steps that delete or destroy a version. They count only while it is the latest. A destruction has no time. */
function endsOf({ deleted, isDestroyed }: Version, next: Version | undefined, span: When): VersionChange[] {
  const wasLatest = next?.written === undefined || Date.parse(deleted ?? '') <= Date.parse(next.written);
  const steps: VersionChange[] = [];
  if (deleted !== undefined && wasLatest) steps.push({ when: { time: isoTime(deleted) }, ending: 'deleted' });
  if (isDestroyed === true && next === undefined) steps.push({ when: span, ending: 'destroyed' });
  return steps;
}

function isUpgraded({ previous, current }: Interval): boolean {
  return previous?.location?.engine === 1 && previous.mountId === current.mountId;
}

/** Converts a time to UTC with milliseconds. A server writes its times with its zone, and with nanoseconds. */
function isoTime(time = ''): string {
  return new Date(time).toISOString();
}
