/** Reads one path in backup after backup. */
import { isDeepStrictEqual } from 'node:util';
import type { ChangesProgress, Followed, UnreadBackup } from '../../../api/changes.ts';
import { objectProblem, withKey } from '../../../archive/backup-names.ts';
import { UnreadableEntry, type Values } from '../../../archive/opened-backup.ts';
import { asFailure, type Failure, type FailureCode } from '../../../base/failure.ts';
import type { Words } from '../../../base/words.ts';
import { isUnloadable } from '../../../sandbox/unloadable.ts';
import { mountsBelow } from '../../inspect/all-mounts.ts';
import { type PathSighting, sight } from '../../inspect/sighting.ts';
import { isDamage } from '../../repository/object-faults.ts';
import { followingMoves } from '../moved-mounts.ts';
import type { WithBackup } from '../open-backup.ts';
import type { BackupsInRange, Stop } from './backups.ts';
import { changesIn, type Seen } from './timeline.ts';

/** What following a path works with. */
export interface FollowInput {
  readonly route: BackupsInRange;
  readonly since?: Date | undefined;
  readonly withBackup: WithBackup;
  /** Gets a note for each move of a mount that is followed. */
  readonly log?: (line: Words) => void;
  /** Whether retention has deleted a backup since the listing. */
  readonly isGone: (key: string) => Promise<boolean>;
  readonly onProgress: (progress: ChangesProgress) => void;
  /** Called for each backup that is whole, but cannot be opened here. */
  readonly onNotOpened?: (failure: Failure) => void;
}

/**
 * The codes of failures for a backup that is whole, but cannot be opened here. A backup from before a rekey, a rotation
 * or a migration needs other keys, and one with an unknown layout needs a sandbox.
 */
const NOT_OPENED: ReadonlySet<FailureCode> = new Set(['config', 'rehearsal-failed']);

/**
 * Finds the changes at a path. It reads the newest backup first, since that shows at once if the keys or the path are
 * wrong.
 * @param path from the root namespace, as `secretPath` returns it
 * @throws {Failure} of the store or the machine, and of the keys unless they have opened a newer backup
 */
export async function follow(input: FollowInput, path: string): Promise<Followed> {
  const { route, since, onProgress } = input;
  const reader = new PathReader(
    { ...input, withBackup: followingMoves(input.withBackup, (line) => input.log?.(line)) },
    path,
  );
  const seen: Seen[] = [];
  for (const [at, stop] of route.stops.toReversed().entries()) {
    onProgress({ backup: stop.manifest.key, number: at + 1, total: route.stops.length });
    seen.push({ ...stop, sighting: await reader.read(stop) });
    if (reader.refusal !== undefined) break;
  }
  seen.reverse();
  const later = await findLaterPath(input, seen, path);
  if (later !== undefined) return withEarlierPaths(await follow(input, later), seen, path);
  const read = seen.filter(({ sighting }) => sighting !== undefined);
  const sightings = [...new Set(read.flatMap(({ sighting }) => sighting ?? []))];
  return {
    result: {
      path,
      onlyWithMount: sightings.findLast(({ onlyWithMount }) => onlyWithMount)?.onlyWithMount,
      changes: changesIn(seen, since),
      backups: read.map(({ manifest: { key, finished }, isDiscarded }) => ({
        backup: key,
        time: finished.toISOString(),
        isDiscarded: isDiscarded || undefined,
      })),
      unread: [...route.unusable, ...reader.unread].toSorted((a, b) => (a.backup < b.backup ? -1 : 1)),
      otherCluster: route.otherCluster,
    },
    refusal: reader.refusal,
    isFolder: sightings.some(({ isFolder }) => isFolder),
    ...placesOf(sightings),
  };
}

/** The path after a move of its mount, if the newest backups have nothing at the given one. */
async function findLaterPath(input: FollowInput, seen: readonly Seen[], path: string): Promise<string | undefined> {
  const read = seen.filter(({ sighting }) => sighting !== undefined);
  const at = read.findLastIndex(({ sighting }) => sighting?.mountId !== undefined);
  const [last, next] = at < 0 ? [] : read.slice(at);
  if (last === undefined || next === undefined) return undefined;
  const mountIn = ({ manifest }: Seen): Promise<string | undefined> =>
    input.withBackup(manifest, { kind: 'secret', path }, async (backup) => {
      const found = (await mountsBelow(backup)).find(({ entry }) => entry.uuid === last.sighting?.mountId);
      return found && found.namespace + found.mount;
    });
  const to = await mountIn(next);
  const from = to && (await mountIn(last));
  return from && path.startsWith(from) ? to + path.slice(from.length) : undefined;
}

/** Without its mount on the live server, `recover` finds values only at the path that their backup has. */
function withEarlierPaths(followed: Followed, seen: readonly Seen[], path: string): Followed {
  const { result } = followed;
  if (result.changes.at(-1)?.change !== 'unmounted' || result.onlyWithMount !== undefined) return followed;
  const earlier = new Set(seen.flatMap(({ manifest, sighting }) => (sighting?.mountId ? manifest.key : [])));
  const changes = result.changes.map((each) =>
    each.recoverFrom && earlier.has(each.recoverFrom.backup)
      ? { ...each, recoverFrom: { ...each.recoverFrom, path } }
      : each,
  );
  return { ...followed, result: { ...result, changes } };
}

/** Where the backups have the path. If none has, where the last one would have it. */
function placesOf(sightings: readonly PathSighting[]): Pick<Followed, 'locations' | 'readPaths'> {
  const found = sightings.filter(({ versions }) => versions.length > 0);
  const served = sightings.filter(({ location, readPath }) => location ?? readPath);
  const places = found.length > 0 ? found : served.slice(-1);
  const locations = places.flatMap(({ location }) => location ?? []);
  return {
    locations: [...new Map(locations.map((each) => [JSON.stringify(each), each])).values()],
    readPaths: [...new Set(places.flatMap(({ readPath }) => readPath ?? []))],
  };
}

/** Reads a path in backups, and keeps only one copy of what several have. */
class PathReader {
  readonly unread: UnreadBackup[] = [];
  /** Set if the newest backup with a mount at the path shows that it cannot be followed. */
  refusal: PathSighting['refusal'];
  readonly #input: FollowInput;
  readonly #path: string;
  /** The one copy of each set of values, by its JSON. */
  readonly #values = new Map<string, Values>();
  #last: PathSighting | undefined;
  #hasOpened = false;
  #mayExist = false;

  constructor(input: FollowInput, path: string) {
    this.#input = input;
    this.#path = path;
  }

  /** Reads the path in one backup. Returns undefined if the backup does not show whether it has the path. */
  async read({ manifest }: Stop): Promise<PathSighting | undefined> {
    const path = this.#path;
    const found = await this.#input
      .withBackup(manifest, { kind: 'secret', path }, (backup) => {
        this.#hasOpened = true;
        return sight(backup, path);
      })
      .catch((error: unknown) => this.#passOver(manifest.key, error));
    if (found === undefined) return undefined;
    if ('closed' in found) {
      this.unread.push({ backup: manifest.key, code: found.closed.code, problem: found.closed.message });
      return undefined;
    }
    if (!this.#mayExist) this.refusal = found.refusal;
    this.#mayExist ||= found.mountId !== undefined;
    if (!isDeepStrictEqual(found, this.#last)) {
      const versions = found.versions.map((each) => ({ ...each, values: this.#shared(each.values) }));
      this.#last = { ...found, versions };
    }
    return this.#last;
  }

  #shared(values: Values | undefined): Values | undefined {
    if (values === undefined) return undefined;
    const json = JSON.stringify(values);
    if (!this.#values.has(json)) this.#values.set(json, values);
    return this.#values.get(json);
  }

  async #passOver(key: string, error: unknown): Promise<undefined> {
    const failure = asFailure(error);
    if (!isOfBackup(failure)) {
      if (!this.#hasOpened) throw error;
      if (!NOT_OPENED.has(failure.code)) throw withKey(key, failure);
      this.#input.onNotOpened?.(failure);
    }
    if (failure.code === 'object-missing' && (await this.#input.isGone(key))) return undefined;
    this.unread.push({ backup: key, code: failure.code, problem: objectProblem(failure, key) });
    return undefined;
  }
}

function isOfBackup(failure: Failure): boolean {
  return isDamage(failure) || isUnloadable(failure) || failure instanceof UnreadableEntry;
}
