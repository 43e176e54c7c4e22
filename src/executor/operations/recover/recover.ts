import type { FolderSecret, Found, RecoveredFolder } from '../../../api/recovered-folder.ts';
import type { Miss, SearchResult } from '../../../api/recovered.ts';
import { Failure } from '../../../base/failure.ts';
import type { BackupFacts } from '../../../archive/facts.ts';
import { findSecret, type SecretInBackup } from '../../inspect/find-secret.ts';
import type { DeletedVersions } from '../../inspect/locate.ts';
import { readFolder, type FolderInBackup, type FolderPast } from '../../inspect/read-folder.ts';
import { findEarlier, findVersion } from './earlier.ts';
import { findMore, hadOtherPath } from './older.ts';
import { BackupSearch, type Hit, type SearchInput } from './search.ts';
import { words } from '../../../base/words.ts';
import { about, problemOf } from '../../../archive/backup-names.ts';

/** Backups that a failure names one by one. */
const NAMED_BACKUPS = 3;

/**
 * Finds a secret in the newest backup that has it, or in an older one for the sake of a version.
 * @throws {Failure} that of the first backup if all are damaged
 */
export async function searchSecret(
  input: SearchInput,
  path: string,
  version?: number,
): Promise<SearchResult> {
  const search = new BackupSearch<SecretInBackup>(input, { kind: 'secret', path }, (backup) =>
    findSecret(backup, path),
  );
  const first = await search.run();
  if (first === undefined) return { miss: await missOf(search, input, path) };
  if ('closed' in first.found) return { miss: closedIn(first.manifest, first.found.closed) };
  const newest = { ...first, found: first.found };
  const hit = version === undefined ? newest : await findVersion(search, input, newest, version);
  const { found, manifest } = hit;
  const moved = movedSince(search, manifest, found.secret.mountId);
  const doubts = {
    moved: moved.length > 0 ? moved : undefined,
    rolledBackTo: (await input.findRolledBack?.(manifest))?.key,
    earlier: hit === newest ? await findEarlier(search, input, hit) : undefined,
  };
  return { secret: { ...found.secret, ...originOf(search, hit), ...doubts } };
}

/**
 * Finds a folder in the newest backup that has a secret in it, and the older backups that have more.
 * @throws {Failure} that of the first backup if all are damaged
 */
export async function searchFolder(input: SearchInput, path: string): Promise<Found> {
  const search = new BackupSearch<FolderInBackup>(input, { kind: 'folder', path }, (backup) =>
    readFolder(backup, path),
  );
  const hit = await search.run();
  if (hit === undefined) return { miss: await folderMissOf(search, input, path) };
  const { found, manifest } = hit;
  if ('closed' in found) return { miss: closedIn(manifest, found.closed) };
  search.history.learn(manifest, found.folder.mountId);
  const backups = await search.backups();
  const earlier = backups.slice(backups.indexOf(manifest));
  const { further, pasts, ...more } = await findMore(input, path, found, (changes) =>
    search.history.beforeLosses(earlier, changes),
  );
  const deletions = [
    ...(await deletionsSince(search, input, manifest)),
    { backup: manifest.key, versions: found.deletedVersions },
  ];
  const olderDeletions = earlier.map((each) => ({
    backup: each.key,
    versions: pasts.get(each)?.deletedVersions,
  }));
  const outdated = findOutdated([...found.folder.secrets, ...further], [...deletions, ...olderDeletions]);
  const deletedLater = findDeletedLater(found, deletions);
  const listed = new Set([...found.folder.secrets.map(({ name }) => name), ...found.folder.deleted]);
  const removed = [...pasts.values()]
    .flatMap((past) => findShortLived(past, backups))
    .filter((name) => !listed.has(name));
  const shortLived = [...new Set([...findShortLived(found, backups), ...removed])];
  const origin = originOf(search, hit);
  const moved = movedSince(search, manifest, found.folder.mountId);
  const replaced = await input.findReplaced?.(
    (each) => each.key !== manifest.key && search.history.mayHaveEngine(each),
  );
  const others = { ...more, moved, replaced, outdated, deletedLater, shortLived };
  const rollback = await discardedBy(input, manifest, found.folder.secrets);
  return { folder: { ...found.folder, ...origin, ...others, ...rollback } };
}

/** What the backups that are newer than `hit` have as deleted, unless a restore of `hit` has discarded it. */
async function deletionsSince(
  search: BackupSearch<object>,
  { findRolledBack }: SearchInput,
  hit: BackupFacts,
): Promise<{ readonly backup: string; readonly versions: DeletedVersions }[]> {
  const deletions = [];
  for (const each of search.newerThan(hit)) {
    const versions = search.deletedVersions.get(each);
    if (versions === undefined || versions.size === 0) continue;
    if ((await findRolledBack?.(each))?.key !== hit.key) deletions.push({ backup: each.key, versions });
  }
  return deletions;
}

/** KV version 1 has no times, so all its secrets count. */
async function discardedBy(
  { findRolledBack, isNamed }: SearchInput,
  backup: BackupFacts,
  secrets: readonly FolderSecret[],
): Promise<Pick<RecoveredFolder, 'rolledBackTo' | 'discarded'>> {
  const rollback = await findRolledBack?.(backup);
  if (rollback === undefined) return {};
  if (isNamed === true) return { rolledBackTo: rollback.key };
  const since = rollback.sharedUntil?.getTime() ?? -Infinity;
  const later = secrets.filter(({ time }) => time === undefined || Date.parse(time) >= since);
  return { rolledBackTo: rollback.key, discarded: later.map(({ name }) => name) };
}

/** Keys of the newer backups that were opened and have an engine at another path, the newest first. */
function movedSince(search: BackupSearch<object>, hit: BackupFacts, mountId: string | undefined): string[] {
  return search.newerThan(hit).flatMap((each) => {
    const miss = search.misses.get(each);
    return miss !== undefined && hadOtherPath(each, miss.location?.mountId, mountId) ? [each.key] : [];
  });
}

/** A folder is also a miss if all its secrets are deleted in every backup. */
async function folderMissOf(search: BackupSearch<object>, input: SearchInput, path: string): Promise<Miss> {
  const miss = await missOf(search, input, path);
  const [backup] = [...search.deletedVersions].find(([, versions]) => (versions?.size ?? 0) > 0) ?? [];
  if (backup === undefined || miss.failure.code !== 'object-missing') return miss;
  const message = `${miss.failure.message}. ${backup.key} has secrets there, but only as deleted`;
  const hint = 'Try bao kv undelete. Otherwise recover each of them without --recursive.';
  return { ...miss, failure: { ...miss.failure, message, hint } };
}

function findDeletedLater(
  { folder, deletedVersions }: FolderInBackup,
  deletions: readonly { readonly versions: DeletedVersions | undefined }[],
): string[] {
  const known = new Set(folder.secrets.map(({ name }) => name));
  const later = deletions
    .flatMap(({ versions }) => [...(versions ?? [])])
    .filter(([name, written]) => !known.has(name) && written > (deletedVersions.get(name) ?? 0));
  return [...new Set(later.map(([name]) => name))];
}

/** Deleted versions that no backup has undeleted. Those that were deleted before the oldest backup do not count. */
function findShortLived(
  { deletedVersions, deletionTimes }: FolderPast,
  backups: readonly BackupFacts[],
): string[] {
  return [...deletionTimes].flatMap(([name, deleted]) => {
    const previous = backups.find(({ finished }) => finished.getTime() < deleted);
    const written = deletedVersions.get(name) ?? 0;
    return previous !== undefined && written > previous.started.getTime() ? [name] : [];
  });
}

/** @param deletions the newest backup first */
function findOutdated(
  secrets: readonly FolderSecret[],
  deletions: readonly { readonly backup: string; readonly versions: DeletedVersions | undefined }[],
): RecoveredFolder['outdated'] {
  return secrets.flatMap(({ name, time }) => {
    if (time === undefined) return [];
    const later = deletions.find(({ versions }) => (versions?.get(name) ?? 0) > Date.parse(time));
    return later === undefined ? [] : [{ name, backup: later.backup }];
  });
}

function originOf(
  search: BackupSearch<object>,
  { manifest, clusterId }: Hit<object>,
): Pick<RecoveredFolder, 'backup' | 'made' | 'clusterId' | 'damaged'> {
  const damaged = [...search.damaged(manifest).keys()];
  return { backup: manifest.key, made: manifest.started.toISOString(), clusterId, damaged };
}

function closedIn({ key, started }: BackupFacts, { code, message, hint }: Required<Miss['failure']>): Miss {
  const older = `An older backup may have an outdated value: to look there, use --before=${started.toISOString()}`;
  return { failure: { code, message: `${message} ${key}`, hint: `${hint} ${older}` } };
}

async function missOf(search: BackupSearch<object>, input: SearchInput, path: string): Promise<Miss> {
  const damaged = search.damaged();
  const [first] = damaged;
  if (first !== undefined && search.misses.size === 0) {
    const [key, failure] = first;
    throw new Failure(failure.code, about(key, words`is damaged: ${problemOf(failure, key)}`), {
      hint: 'Name an older backup with --backup or --before.',
    });
  }
  const misses = [...search.misses.values()];
  const miss = misses.find(({ failure }) => failure) ?? misses.find(({ readPath }) => readPath);
  const searched = (await search.backups()).filter((each) => search.misses.has(each));
  return { failure: notFound(path, searched, [...damaged.keys()], await input.findReplaced?.()), ...miss };
}

function notFound(
  path: string,
  searched: readonly BackupFacts[],
  damaged: readonly string[],
  replaced: string | undefined,
): Miss['failure'] {
  const keys = searched.map(({ key }) => key);
  const where =
    keys.length > NAMED_BACKUPS ? `any of ${keys.length} backups, back to ${keys.at(-1)}` : keys.join(', ');
  const skipped = damaged.length === 0 ? '' : `; damaged and not searched: ${damaged.join(', ')}`;
  const isApiPath = /^v1\/|\/data\//.test(path);
  const only = searched.length === 1 ? searched[0] : undefined;
  const hints = [
    `Check the path: write it as for bao kv get at the time of the backup${isApiPath ? ', without the v1/ and data/ of the API' : ''}.`,
    replaced && `If a restore has removed it, look into the data from before that with --backup=${replaced}.`,
    only && `If it was deleted earlier, look into older backups with --before=${only.started.toISOString()}`,
  ];
  return {
    code: 'object-missing',
    message: `${path}: is not in ${where}${skipped}`,
    hint: hints.filter(Boolean).join(' '),
  };
}
