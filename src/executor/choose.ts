import { Failure } from '../base/failure.ts';
import { parseTime } from '../base/parse-time.ts';
import { clusterPrefix, parseObjectKey, type ClusterPlace } from '../snapshot/keys.ts';
import type { Manifest } from '../snapshot/manifest.ts';
import type { ObjectStore } from '../stores/store.ts';
import { latestBackup, readCatalogue, type Wish } from './catalogue.ts';
import type { CommandInput, CommandOption } from './command.ts';
import { readManifest } from './manifests.ts';
import { placeOf } from './place.ts';

/** The word that stands for the newest backup of a cluster. */
export const LATEST = 'latest';

/** A backup that was asked for. */
export interface ChosenBackup {
  readonly key: string;
  /** Absent only when `withoutManifest` allowed it. */
  readonly manifest?: Manifest;
}

/** How a backup is asked for. */
export interface Choice extends Wish {
  /** Key of an object, or {@link LATEST}. */
  readonly wanted: string;
  /** Where to look for the latest. */
  readonly place: () => ClusterPlace;
  readonly now: Date;
  /** Take an object that has no manifest too. */
  readonly withoutManifest: boolean;
}

/** The option of commands that take {@link LATEST}. */
export const BEFORE: CommandOption = {
  flags: '--before <time>',
  says: `with ${LATEST}: the newest backup that was finished before it, such as 2026-12-18T09:30:00Z`,
};

/** What a command line asks for. */
export function choiceOf({ argument, options, settings, now }: CommandInput): Choice {
  const withoutManifest = options.withoutManifest === true;
  const before = typeof options.before === 'string' ? parseTime(options.before, '--before') : undefined;
  if (before !== undefined && argument !== LATEST) {
    throw new Failure('config', '--before works only with latest, but a key is given', {
      hint: 'Remove one of them.',
    });
  }
  const place = (): ClusterPlace => placeOf(settings);
  return { wanted: argument, place, origin: settings.origin, before, now: now(), withoutManifest };
}

/**
 * Finds the backup that was asked for.
 * @throws {Failure} `object-missing`, or `not-a-backup` for an object without a manifest
 */
export async function chooseBackup(
  store: ObjectStore,
  choice: Choice,
  signal: AbortSignal,
): Promise<ChosenBackup> {
  if (choice.wanted === LATEST) return chooseLatest(store, choice, signal);
  const key = choice.wanted.replace(/^\/+/, '');
  const manifest = await readManifest(store, key, signal);
  if (manifest !== undefined) return { key, manifest };
  if ((await store.head(key, signal)) === undefined) {
    throw new Failure('object-missing', `${key}: no such object in ${store.location}`, {
      hint: 'backup-executor list shows the backups that are there, and .status.backup.recent of the OpenBaoCluster the newest ones.',
    });
  }
  if (choice.withoutManifest) return { key };
  throw new Failure('not-a-backup', `${key}: has no manifest, so it is not a verified backup`, {
    hint: 'The run may have been interrupted before writing it. To verify and use it anyway, add --without-manifest.',
  });
}

/** Old data must not be restored in silence because newer backups may not be read. */
function requireNewest(
  { key, cluster, origin: maker }: Manifest,
  locked: readonly string[],
  { before, origin }: Wish,
): void {
  const isOwn = origin !== undefined && maker === origin;
  const newer = locked.find((other) => {
    const { kind, clusterId = '', time = new Date(0) } = parseObjectKey(other) ?? {};
    if (isOwn && !cluster.id.startsWith(clusterId)) return false;
    return kind !== 'pre-restore' && (before === undefined || time < before) && other > key;
  });
  if (newer === undefined) return;
  throw new Failure('store-forbidden', `${newer} is newer than ${key}, and its manifest cannot be read`, {
    hint: 'Make it readable, or name the backup that you want by its key.',
  });
}

async function chooseLatest(
  store: ObjectStore,
  { place, origin, before, now }: Choice,
  signal: AbortSignal,
): Promise<ChosenBackup> {
  const prefix = clusterPrefix(place());
  const { backups, orphans, strange, locked } = await readCatalogue(store, prefix, signal);
  const manifest = latestBackup(backups, now, { before, origin });
  if (manifest !== undefined) {
    requireNewest(manifest, locked, { before, origin });
    return { key: manifest.key, manifest };
  }
  const when = before === undefined ? '' : ` from before ${before.toISOString()}`;
  throw new Failure('object-missing', `there is no backup${when} below ${prefix} in ${store.location}`, {
    hint:
      orphans.length > 0
        ? `There are ${orphans.length} snapshots without a manifest: name one, with --without-manifest.`
        : (strange[0] ?? 'Check --path-prefix, --namespace and --cluster.'),
  });
}
