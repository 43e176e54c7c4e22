import { isKv } from '../../../api/kv-engine.ts';
import { cliOf } from '../../../api/product.ts';
import type { Origin, RecoveredSecret, SearchResult, SecretLocation } from '../../../api/recovered.ts';
import type { FolderSecret, Found } from '../../../api/recovered-folder.ts';
import type { RecoveredItems } from '../../../api/recovered-items.ts';
import type { BackupFacts } from '../../../archive/facts.ts';
import type { OpenedBackup } from '../../../archive/opened-backup.ts';
import { unlessInterrupted } from '../../../base/failure.ts';
import { findSecret, type SecretInBackup } from '../../inspect/find-secret.ts';
import { findMount, type NotInBackup } from '../../inspect/locate.ts';
import { readFolder } from '../../inspect/read-folder.ts';
import { type ItemsInBackup, readItems } from '../../inspect/read-items.ts';
import type { Rollback } from './discarded.ts';
import { findEarlier, findVersion, versionIn } from './earlier.ts';
import { enginesIn } from './manifests.ts';
import { closedIn, missOf, withoutValues } from './miss.ts';
import { findMore, hasOtherPath } from './older.ts';
import { findOlderItems } from './older-items.ts';
import { withSandboxItems } from './sandbox-items.ts';
import { BackupSearch, type Hit, type SearchInput } from './search.ts';

type SecretHit = Hit<SecretInBackup>;

/**
 * Starts the search for a path. Each backup shows for itself whether the path is in a KV engine, or that of other
 * items.
 */
function startSearch<T extends object>(
  input: SearchInput,
  scope: { readonly kind: 'secret' | 'folder'; readonly path: string },
  lookInKv: (backup: OpenedBackup, path: string) => Promise<T | NotInBackup>,
): Promise<BackupSearch<T | ItemsInBackup>> {
  const { kind, path } = scope;
  return BackupSearch.start<T | ItemsInBackup>(input, scope, async (backup) => {
    const within = await findMount(backup, path);
    if (!('mount' in within)) return within;
    return isKv(within.mount.entry)
      ? lookInKv(backup, path)
      : readItems(backup, within, { path, isFolder: kind === 'folder' });
  });
}

async function itemsOf(search: BackupSearch<object>, hit: Hit<ItemsInBackup>): Promise<RecoveredItems> {
  const { place, within, engineSettings, others } = hit.found;
  const origin = await newerBackups(search, hit, { ...place, name: within.rest });
  const contents = await withSandboxItems(search, hit);
  const more = await findOlderItems(search, hit, contents);
  return {
    ...place,
    ...origin,
    ...(await sourceOf(search, hit)),
    maker: { product: hit.backup.manifest.product, version: hit.backup.manifest.openbao.version },
    isNamed: search.input.isNamed === true,
    ...contents,
    engineSettings,
    others,
    ...more,
  };
}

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
): Promise<SearchResult | { readonly items: RecoveredItems }> {
  const search = await startSearch(input, { kind: 'secret', path }, findSecret);
  const first = await search.first();
  if (first === undefined) return { miss: await missOf(search, path) };
  if ('closed' in first.found) return { miss: closedIn(first.backup, first.found.closed) };
  if (!('place' in first.found)) return secretOf(search, { ...first, found: first.found }, version);
  if (version === undefined) return { items: await itemsOf(search, { ...first, found: first.found }) };
  const message = '--secret-version: works only for a KV secret';
  const hint = 'Remove it. For an earlier state, use --before or --backup.';
  return { miss: { readPath: path, failure: { code: 'config', message, hint } } };
}

async function secretOf(
  search: BackupSearch<SecretInBackup | ItemsInBackup>,
  newest: SecretHit,
  version: number | undefined,
): Promise<SearchResult> {
  const { input } = search;
  const { secret, latest } = newest.found;
  const wanted = version ?? latest;
  const isThere = secret.engine === 1 || versionIn(newest, wanted) !== undefined;
  const hit = isThere ? newest : await findVersion(search, newest, wanted);
  if (hit.found.secret.versions.length === 0) return { miss: withoutValues(newest, input.isNamed) };
  return {
    secret: {
      ...hit.found.secret,
      ...(await sourceOf(search, hit)),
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

/** Whether a version in a discarded backup is the wanted one anyway; undefined for any other backup. */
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
  const search = await startSearch(input, { kind: 'folder', path }, readFolder);
  const first = await search.first();
  if (first === undefined) return { miss: await missOf(search, path) };
  if ('closed' in first.found) return { miss: closedIn(first.backup, first.found.closed) };
  if ('place' in first.found) return { items: await itemsOf(search, { ...first, found: first.found }) };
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
      : [...folder.secrets, ...folder.fileOnly].filter((each) => !isShared(rollback, each)).map(({ name }) => name);
  const more = await findMore(search, hit);
  return { folder: { ...folder, ...origin, ...(await sourceOf(search, hit)), ...more, replaced, discarded } };
}

/** Whether the restored backup has a value too. KV version 1 has no times, so that is never known there. */
function isShared({ sharedUntil }: Rollback, value: Pick<FolderSecret, 'time'> | undefined): boolean {
  return Date.parse(value?.time ?? '') < (sharedUntil?.getTime() ?? -Infinity);
}

/** Whether a backup has the engine that serves a path in `known`, or one that is gone there. */
function mayHavePath(backup: BackupFacts, known: BackupFacts, mountId = ''): boolean {
  const ids = enginesIn(backup)?.keys();
  const others = enginesIn(known);
  return ids?.some((id) => mountId.startsWith(id) || others?.has(id) !== true) ?? true;
}

/** The backup that the values are from. */
async function sourceOf(
  search: BackupSearch<object>,
  { backup: { manifest, rollback }, clusterId, mounts, namespaceIds }: Hit<object>,
): Promise<Omit<Origin, 'damaged'>> {
  const restored = search.backups.find((each) => each.manifest.key === rollback?.key);
  return {
    backup: manifest.key,
    made: manifest.started.toISOString(),
    clusterId,
    mounts,
    namespaceIds,
    ...(manifest.product === 'vault' && { program: cliOf(manifest.product) }),
    rolledBackTo: rollback?.key,
    isRestoredSearched: restored && !restored.rollback && !search.failures.has(restored),
    ofOtherServers: await search.input.findOfOtherServers?.(manifest),
  };
}

/** The newer backups that may have later values. */
async function newerBackups(
  search: BackupSearch<object>,
  { backup }: Hit<object>,
  { path, namespace, name, mountId }: Omit<SecretLocation, 'engine'> & { readonly path: string },
): Promise<Pick<Origin, 'damaged' | 'moved' | 'movedTo' | 'goneEngine' | 'passedOver'>> {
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
  const isGone = newer.slice(0, newer.indexOf(moved[0])).some((each) => search.misses.has(each));
  const goneEngine = isGone ? mount && namespace + mount : undefined;
  return { damaged, passedOver, moved: moved.map(({ manifest }) => manifest.key), movedTo, goneEngine };
}
