import type { FolderSecret, Found } from '../../../api/recovered-folder.ts';
import type { Origin, RecoveredSecret, SearchResult, SecretLocation } from '../../../api/recovered.ts';
import type { BackupFacts } from '../../../archive/facts.ts';
import { findSecret, type SecretInBackup } from '../../inspect/find-secret.ts';
import { readFolder, type FolderInBackup } from '../../inspect/read-folder.ts';
import type { Rollback } from './discarded.ts';
import { findEarlier, findVersion, versionIn } from './earlier.ts';
import { enginesIn } from './manifests.ts';
import { closedIn, missOf, withoutValues } from './miss.ts';
import { findMore, hasOtherPath } from './older.ts';
import { BackupSearch, unlessInterrupted, type Hit, type SearchInput } from './search.ts';

type SecretHit = Hit<SecretInBackup>;

/**
 * Finds the newest backup that has a version of a secret.
 * @param version the default is the latest, also if that was destroyed
 * @returns if no backup has that version, the latest ones that are left
 * @throws {Failure} as {@link missOf}
 */
export async function searchSecret(
  input: SearchInput,
  path: string,
  version?: number,
): Promise<SearchResult> {
  const search = await BackupSearch.start<SecretInBackup>(input, { kind: 'secret', path }, (backup) =>
    findSecret(backup, path),
  );
  const first = await search.first();
  if (first === undefined) return { miss: await missOf(search, path) };
  if ('closed' in first.found) return { miss: closedIn(first.backup, first.found.closed) };
  const newest = { ...first, found: first.found };
  const { secret, latest } = newest.found;
  const wanted = version ?? latest;
  const isThere = secret.engine === 1 || versionIn(newest, wanted) !== undefined;
  const hit = isThere ? newest : await findVersion(search, newest, wanted);
  if (hit.found.secret.versions.length === 0) return { miss: withoutValues(newest, input.isNamed) };
  return {
    secret: {
      ...hit.found.secret,
      ...sourceOf(search, hit),
      // Only backups that are newer than the first one with the secret can have a later version.
      ...(await newerBackups(search, newest, secret)),
      ...(!isThere && lostVersion(input, newest, hit, version)),
      isUndisputed: isUndisputed(newest, hit, version),
      earlier: hit === newest ? await findEarlier(search, newest) : undefined,
    },
  };
}

/** The fields that explain the result if `newest` lacks the wanted version. */
function lostVersion(
  { isNamed }: SearchInput,
  { found: { secret, latest }, backup }: SecretHit,
  hit: SecretHit,
  named: number | undefined,
): Partial<RecoveredSecret> {
  const lostIn = isNamed === true ? undefined : backup.manifest.key;
  const { destroyedVersion, unreadableVersions } = secret;
  if (versionIn(hit, named ?? latest) === undefined) return { destroyedVersion, unreadableVersions, lostIn };
  if (named !== undefined) return {};
  // A discarded backup may have later numbers.
  const versions = hit.found.secret.versions.filter(({ version = 0 }) => version <= latest);
  return { versions, destroyedVersion: undefined, unreadableVersions: undefined, lostIn };
}

/** Whether a version in a discarded backup is the wanted one all the same; undefined for any other backup. */
function isUndisputed(newest: SecretHit, hit: SecretHit, named: number | undefined): boolean | undefined {
  const { latest, written } = newest.found;
  const wanted = named ?? latest;
  if (hit.backup.rollback === undefined) return undefined;
  if (isShared(hit.backup.rollback, versionIn(hit, wanted))) return true;
  if (newest.backup.rollback !== undefined) return named !== undefined;
  // It has the time that `newest` lists, or a number that was not given out again.
  return written.has(wanted) || wanted > latest;
}

/**
 * Finds a folder in the newest backup that has a secret in it, and the other backups that have more.
 * @throws {Failure} as {@link missOf}
 */
export async function searchFolder(input: SearchInput, path: string): Promise<Found> {
  const search = await BackupSearch.start<FolderInBackup>(input, { kind: 'folder', path }, (backup) =>
    readFolder(backup, path),
  );
  const first = await search.first();
  if (first === undefined) return { miss: await missOf(search, path) };
  if ('closed' in first.found) return { miss: closedIn(first.backup, first.found.closed) };
  const hit = { ...first, found: first.found };
  const { folder } = hit.found;
  const { manifest, rollback } = hit.backup;
  const origin = await newerBackups(search, hit, folder);
  const replaced = await input.findReplaced?.(
    (each) => each.key !== manifest.key && mayHavePath(each, manifest, folder.mountId),
  );
  const discarded =
    rollback === undefined || input.isNamed === true
      ? undefined
      : [...folder.secrets, ...(folder.fileOnly ?? [])]
          .filter((each) => !isShared(rollback, each))
          .map(({ name }) => name);
  const more = await findMore(search, hit);
  return { folder: { ...folder, ...origin, ...sourceOf(search, hit), ...more, replaced, discarded } };
}

/** Whether the restored backup has a value too. KV version 1 has no times, so that is never known there. */
function isShared({ sharedUntil }: Rollback, value: Pick<FolderSecret, 'time'> | undefined): boolean {
  return Date.parse(value?.time ?? '') < (sharedUntil?.getTime() ?? -Infinity);
}

/** Whether a backup has the engine that serves a path in `known`, or one that is gone there. */
function mayHavePath(backup: BackupFacts, known: BackupFacts, mountId = ''): boolean {
  const [ids, others] = [enginesIn(backup)?.keys(), enginesIn(known)];
  return ids?.some((id) => mountId.startsWith(id) || others?.has(id) !== true) ?? true;
}

/** The backup that the values are from. */
function sourceOf(
  search: BackupSearch<object>,
  { backup: { manifest, rollback }, clusterId }: Hit<object>,
): Pick<Origin, 'backup' | 'made' | 'clusterId' | 'rolledBackTo' | 'isRestoredSearched'> {
  const restored = search.backups.find((each) => each.manifest.key === rollback?.key);
  return {
    backup: manifest.key,
    made: manifest.started.toISOString(),
    clusterId,
    rolledBackTo: rollback?.key,
    isRestoredSearched: restored && !restored.rollback && !search.failures.has(restored),
  };
}

/** The newer backups that may have later values. */
async function newerBackups(
  search: BackupSearch<object>,
  { backup }: Hit<object>,
  { path, namespace, name, mountId }: SecretLocation & { readonly path: string },
): Promise<Pick<Origin, 'damaged' | 'moved' | 'movedTo' | 'passedOver'>> {
  const newer = search.newerThan(backup);
  const damaged = [...search.damaged(backup).keys()];
  const passedOver = backup.rollback ? undefined : newer.find(({ rollback }) => rollback)?.manifest.key;
  const moved = newer.filter((each) => {
    const miss = search.misses.get(each);
    return miss !== undefined && hasOtherPath(each, miss, mountId);
  });
  if (moved[0] === undefined) return { damaged, passedOver };
  const mounts = await search.input
    .withBackup(moved[0].manifest, { kind: 'secret', path }, (opened) => opened.mounts(namespace, 'mounts'))
    .catch(unlessInterrupted);
  const mount = mounts?.find(([, { uuid }]) => uuid === mountId)?.[0];
  const movedTo = mount && namespace + mount + name;
  return { damaged, passedOver, moved: moved.map(({ manifest }) => manifest.key), movedTo };
}
