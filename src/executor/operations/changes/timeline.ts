/** From what each backup has at a path to its changes. */
import type { ChangeSource, Ending, PathChange } from '../../../api/changes.ts';
import type { Values } from '../../../archive/opened-backup.ts';
import { isSameValues } from '../../../recovery/kv/settings.ts';
import type { PathSighting, Version } from '../../inspect/sighting.ts';
import type { Stop } from './backups.ts';
import { stepsIn, type VersionChange, type When } from './steps.ts';

/** A backup with what it has at the path; undefined if it could not be read. */
export interface Seen extends Stop {
  readonly sighting: PathSighting | undefined;
}

/** Values, and the backup to recover them from. */
interface Kept {
  readonly values: Values;
  readonly source: ChangeSource;
}

/**
 * The changes of values, the oldest first.
 * @param backups the oldest first
 * @param since of the changes before it, only the last is listed: that is how the period began
 */
export function changesIn(backups: readonly Seen[], since?: Date): PathChange[] {
  const idOf = versionIds(backups);
  const kept = keptVersions(backups, idOf);
  const timeline = new Timeline();
  const known = new Set<string>();
  let previous: Seen | undefined;
  let restoredAt = -Infinity;
  for (const seen of backups) {
    const { sighting: current, manifest } = seen;
    if (current !== undefined) {
      const span = {
        after: previous?.manifest.started.toISOString(),
        before: manifest.finished.toISOString(),
      };
      const isOld = (version: Version): boolean =>
        known.has(idOf(seen, version)) || Date.parse(version.written ?? '') < restoredAt;
      for (const step of stepsIn({ previous: previous?.sighting, current, span, isOld }))
        timeline.add(step, 'version' in step ? kept.get(idOf(seen, step.version)) : undefined);
      for (const version of current.versions) known.add(idOf(seen, version));
      previous = seen;
      restoredAt = -Infinity;
    }
    for (const { time, restored } of seen.restores) {
      timeline.changes.push({ change: 'restore', time: time.toISOString(), restored });
      restoredAt = time.getTime();
    }
  }
  return since === undefined ? timeline.changes : changesSince(timeline.changes, since);
}

type IdOf = (backup: Seen, version: Version) => string;

/**
 * Recognizes a version in other backups. After a restore, one number can stand for two. Values without a number belong
 * to their backup.
 */
function versionIds(backups: readonly Seen[]): IdOf {
  // A sandbox may show only seconds where the reader has nanoseconds.
  const hasOnlySeconds = backups.some(({ sighting }) =>
    sighting?.versions.some(({ written }) => written?.includes('.') === false),
  );
  return ({ manifest, sighting }, { number, written }) => {
    if (written === undefined) return manifest.key;
    return `${sighting?.mountId} ${number} ${hasOnlySeconds ? written.replace(/\.\d+/, '') : written}`;
  };
}

/** The versions whose values any backup has. One that is destroyed or damaged in one backup may be whole in another. */
function keptVersions(backups: readonly Seen[], idOf: IdOf): Map<string, Kept> {
  const kept = new Map<string, Kept>();
  for (const seen of backups) {
    for (const version of seen.sighting?.versions ?? []) {
      const { values, number } = version;
      if (values === undefined) continue;
      const id = idOf(seen, version);
      const source = {
        backup: seen.manifest.key,
        version: number,
        isDiscarded: seen.isDiscarded || undefined,
      };
      kept.set(id, { values, source: better(kept.get(id)?.source, source) });
    }
  }
  return kept;
}

/**
 * Chooses the backup to recover from: the later one, which retention keeps for longer, unless a restore has discarded
 * only that backup.
 */
function better(earlier: ChangeSource | undefined, later: ChangeSource): ChangeSource {
  return later.isDiscarded === true && earlier !== undefined && earlier.isDiscarded !== true ? earlier : later;
}

/** Keeps those steps that change what readers get. */
class Timeline {
  readonly changes: PathChange[] = [];
  /** The position of the change that wrote the current values, or how they have ended. */
  #state: number | Ending | undefined;
  /** The last values that any backup has. */
  #last: Kept | undefined;

  /**
   * Adds a step, if it changes what readers get.
   * @param kept the values of the step's version
   */
  add(step: VersionChange, kept: Kept | undefined): void {
    if ('ending' in step) this.#end(step.ending, step.when);
    else if ('missed' in step) this.#write(step.when, step.missed, undefined);
    else this.#write(step.when, [step.version.number, step.version.number], kept);
  }

  #end(ending: Ending, when: When): void {
    // Until then, `bao kv undelete` would have brought it back.
    const isFinal = this.#state === 'deleted' && ending !== 'deleted';
    if (typeof this.#state !== 'number' && !isFinal) return;
    this.changes.push({ change: ending, ...when });
    this.#state = ending;
  }

  #write(when: When, [version, last]: readonly (number | undefined)[], kept: Kept | undefined): void {
    const fields = kept && fieldsBetween(this.#last, kept);
    this.#last = kept ?? this.#last;
    const at = typeof this.#state === 'number' ? this.#state : -1;
    const current = this.changes[at];
    if (current !== undefined && isRewrite(current, fields)) {
      this.changes[at] = rewritten(current, last, kept);
      return;
    }
    const next = { ...when, version, fields };
    this.#state = this.changes.length;
    this.changes.push(rewritten({ change: nameOfWrite(current, next), ...next }, last, kept));
  }
}

/** Whether a write has the values of a change. Writes whose values are unknown are listed as one too. */
function isRewrite(current: PathChange, fields: PathChange['fields']): boolean {
  if (fields === undefined || current.fields === undefined) return fields === current.fields;
  return Object.values(fields).every(({ length }) => length === 0);
}

/**
 * Names the kind of change that a write is.
 * @param current the change that wrote the values before, if there were any
 */
function nameOfWrite(current: PathChange | undefined, next: Omit<PathChange, 'change'>): PathChange['change'] {
  if (current === undefined) return (next.after ?? next.version) === undefined ? 'existed' : 'appeared';
  return current.fields === undefined || next.fields === undefined ? 'written' : 'changed';
}

/** A change whose values a version has too. */
function rewritten(change: PathChange, number = 0, kept?: Kept): PathChange {
  const { version = Infinity, lastVersion = version, recoverFrom } = change;
  return {
    ...change,
    ...(number > lastVersion && { lastVersion: number }),
    ...(kept && { recoverFrom: better(recoverFrom, kept.source) }),
  };
}

function fieldsBetween(one: Kept | undefined, other: Kept): NonNullable<PathChange['fields']> {
  const before = new Map(Object.entries(one?.values ?? {}));
  const after = new Map(Object.entries(other.values));
  const engine = (one?.source.version ?? other.source.version) === undefined ? 1 : 2;
  const names = [...new Set([...before.keys(), ...after.keys()])].toSorted();
  const isChanged = (name: string): boolean => !isSameValues(engine, [before.get(name)], [after.get(name)]);
  return {
    added: names.filter((name) => !before.has(name)),
    removed: names.filter((name) => !after.has(name)),
    changed: names.filter((name) => before.has(name) && after.has(name) && isChanged(name)),
  };
}

function changesSince(changes: readonly PathChange[], since: Date): PathChange[] {
  const isEarlier = ({ time, before = '' }: PathChange): boolean => new Date(time ?? before) < since;
  const start = changes.findLastIndex((each) => each.change !== 'restore' && isEarlier(each));
  return changes.filter((each, at) => at === start || !isEarlier(each));
}
