import type { SettingName } from '../../api/settings.ts';
import { Failure } from '../../base/failure.ts';
import { parseTime } from '../../base/parse-time.ts';
import { clusterPrefix, type BackupLocation } from '../../snapshot/keys.ts';
import type { BackupManifest } from '../../snapshot/manifest.ts';
import type { ObjectStore } from '../../stores/store.ts';
import { latestBackup, readCatalogue, SKEW, type ListedBackup, type Unusable } from './catalogue.ts';
import type { CommandInput, CommandOption } from '../cli/command.ts';
import { missingManifest, readManifest } from './manifest-io.ts';
import { locationOf } from '../config/location.ts';
import { predecessorBackups } from './predecessor.ts';
import { futureBackups, mayBeRunning, newerUnusable, type Listing, type LatestQuery } from './unusable.ts';

/** The word that stands for the newest backup of a cluster. */
export const LATEST = 'latest';

/** A backup that was asked for. */
export interface SelectedBackup {
  readonly key: string;
  /** Absent only when `withoutManifest` allowed it. */
  readonly manifest?: BackupManifest;
}

/** How a backup is asked for. */
export interface BackupSelector extends LatestQuery {
  /** Key of an object, or {@link LATEST}. */
  readonly wanted: string;
  /** Where to look for the latest. */
  readonly place: () => BackupLocation;
  /** Take an object whose manifest is missing or invalid too. */
  readonly withoutManifest: boolean;
  /** The setting `acceptedBackup`. */
  readonly accepted?: string | undefined;
  /** Only warn of a predecessor's backups: for a command that tests the backups of the current cluster. */
  readonly ignorePredecessor?: boolean;
  /** Receives what the user should know and what does not prevent the choice. */
  readonly warn?: (warning: string) => void;
}

/** One step back in the history of a cluster. */
export interface Candidate {
  readonly manifest: BackupManifest;
  /** Unusable backups between this one and the previous candidate, newest first. The caller has to report them. */
  readonly skipped: readonly Unusable[];
}

/** The option of commands that take {@link LATEST}. */
export const BEFORE: CommandOption = {
  flags: '--before <time>',
  description: `with ${LATEST}: the newest backup that was finished before it, such as 2026-12-18T09:30:00Z`,
};

/** The option of commands that can do without a manifest. */
export const WITHOUT_MANIFEST: CommandOption = {
  flags: '--without-manifest',
  description: 'with a key: accept an object whose manifest is missing or invalid',
};

/** Settings that decide whose backup {@link LATEST} is. */
export const LATEST_SETTINGS = ['origin', 'acceptedBackup'] as const satisfies SettingName[];

/** What a command line asks for. */
export function selectorOf({ argument, options, settings, now, log }: CommandInput): BackupSelector {
  const before = typeof options.before === 'string' ? parseTime(options.before, '--before') : undefined;
  if (before !== undefined && argument !== LATEST) {
    throw new Failure('config', '--before works only with latest, but a key is given', {
      hint: 'Remove one of them.',
    });
  }
  return {
    wanted: argument,
    place: () => locationOf(settings),
    origin: settings.origin,
    accepted: settings.acceptedBackup,
    before,
    now: now(),
    withoutManifest: options.withoutManifest === true,
    warn: (warning) => log(`warning: ${warning}`),
  };
}

/**
 * Finds the backup that was asked for. `latest` is the latest, or an error.
 * @throws {Failure} `object-missing`; `not-a-backup` for an object without a manifest; the error of a newer backup that is
 *   unusable; `config` if more than one backup can be meant
 */
export async function selectBackup(
  store: ObjectStore,
  choice: BackupSelector,
  signal: AbortSignal,
): Promise<SelectedBackup> {
  if (choice.wanted !== LATEST) return chooseByKey(store, choice, signal);
  const listing = await readCatalogue(store, clusterPrefix(choice.place()), signal);
  const { manifest, skipped } = chooseLatest(store, listing, choice);
  const [newer] = skipped;
  if (newer === undefined) return { key: manifest.key, manifest };
  const { message, hint } = newer.failure;
  const code = newer.reason === 'unreadable' ? 'store-forbidden' : newer.failure.code;
  throw new Failure(
    code,
    `${newer.key} is newer than ${manifest.key}, and cannot be used: ${message.replace(`${newer.key}: `, '')}`,
    {
      hint: olderHint(manifest, hint),
      cause: newer.failure,
    },
  );
}

/**
 * The backup that was asked for and, if that is `latest`, all older ones, newest first. Unlike {@link selectBackup} it goes
 * on past unusable backups, and names them.
 * @throws {Failure} as {@link selectBackup} if there is no usable backup at all, or more than one can be meant
 */
export async function* backupsToTry(
  store: ObjectStore,
  choice: BackupSelector,
  signal: AbortSignal,
): AsyncGenerator<Candidate> {
  if (choice.wanted !== LATEST) {
    const { manifest } = await chooseByKey(store, choice, signal);
    if (manifest !== undefined) yield { manifest, skipped: [] };
    return;
  }
  const listing = await readCatalogue(store, clusterPrefix(choice.place()), signal);
  let next: Candidate | undefined = chooseLatest(store, listing, choice);
  // Never go on from the cluster's own backups to those of a predecessor.
  const foreign = new Set(predecessorsOf(listing, next.manifest, choice));
  let backups = listing.backups.filter((backup) => !foreign.has(backup));
  while (next !== undefined) {
    yield next;
    const { key, started }: BackupManifest = next.manifest;
    backups = backups.filter((backup) => backup.key !== key);
    next = stepBack({ backups, unusable: listing.unusable }, { ...choice, before: started });
  }
}

/** Adds the offer of an older backup to the hint for an unusable one. */
export function olderHint({ key }: BackupManifest, hint = ''): string {
  return `${hint} The next older backup is ${key}: to use it, name its key.`.trim();
}

async function chooseByKey(
  store: ObjectStore,
  choice: BackupSelector,
  signal: AbortSignal,
): Promise<SelectedBackup> {
  const key = choice.wanted.replace(/^\/+/, '');
  const manifest = await readManifest(store, key, signal).catch((error: unknown) => {
    const isInvalid = error instanceof Failure && ['not-a-backup', 'object-archived'].includes(error.code);
    if (!isInvalid) throw error;
    if (!choice.withoutManifest) {
      const hint = error.hint ?? 'To verify and use the snapshot anyway, add --without-manifest.';
      throw new Failure(error.code, error.message, { hint, cause: error });
    }
    choice.warn?.(`ignoring the manifest: ${error.message}`);
    return undefined;
  });
  if (manifest !== undefined) return { key, manifest };
  if ((await store.head(key, signal)) === undefined) {
    throw new Failure('object-missing', `${key}: no such object in ${store.location}`, {
      hint: 'backup-executor list shows the backups that are there, and .status.backup.recent of the OpenBaoCluster the newest ones.',
    });
  }
  if (choice.withoutManifest) return { key };
  throw missingManifest(key);
}

function stepBack(listing: Listing, search: LatestQuery): Candidate | undefined {
  const manifest = latestBackup(listing.backups, search.now, search);
  if (manifest === undefined) return undefined;
  const skipped = newerUnusable(listing, manifest, search).filter((each) => !mayBeRunning(each, search.now));
  return { manifest, skipped };
}

function chooseLatest(store: ObjectStore, listing: Listing, choice: BackupSelector): Candidate {
  const { now, warn } = choice;
  const found = stepBack(listing, choice);
  if (found === undefined) throw noBackup(store, listing, choice);
  requireDecided(listing, found.manifest, choice);
  requireOrder(listing, found.manifest, choice);
  for (const each of newerUnusable(listing, found.manifest, choice)) {
    if (mayBeRunning(each, now))
      warn?.(`${each.key} is newer and has no manifest yet; its run may still be going`);
  }
  for (const { key, failure } of futureBackups(listing.backups, now)) {
    if (!found.skipped.some((each) => each.key === key)) warn?.(failure.message);
  }
  return found;
}

function noBackup(store: ObjectStore, listing: Listing, choice: BackupSelector): Failure {
  const { before, place } = choice;
  const unusable = newerUnusable(listing, undefined, choice);
  const [newest] = unusable;
  if (newest?.reason === 'archived' || newest?.reason === 'unreadable') return newest.failure;
  const when = before === undefined ? '' : ` from before ${before.toISOString()}`;
  const where = `below ${clusterPrefix(place())} in ${store.location}`;
  return new Failure('object-missing', `there is no backup${when} ${where}`, {
    hint:
      newest === undefined
        ? 'Check --path-prefix, --namespace and --cluster.'
        : `${unusable.length} cannot be used. The newest: ${newest.failure.message}. ${newest.failure.hint ?? ''}`.trim(),
  });
}

/** The backups of the predecessor of the cluster that made `chosen`. */
function predecessorsOf(
  { backups }: Listing,
  chosen: BackupManifest,
  { now, accepted }: BackupSelector,
): ListedBackup[] {
  const earlier = predecessorBackups(backups, { now, accepted, origin: chosen.origin });
  return earlier.includes(chosen) ? [] : earlier;
}

/** A cluster that was created again makes backups of its empty data before anybody restores the old data. */
function requireDecided(listing: Listing, chosen: BackupManifest, choice: BackupSelector): void {
  const earlier = latestBackup(predecessorsOf(listing, chosen, choice), choice.now, {
    before: choice.before,
  });
  if (earlier === undefined) return;
  const message =
    `${LATEST} can mean two backups: ${chosen.key} of the newest cluster with this name, ` +
    `or ${earlier.key} of an earlier one, which has other data`;
  if (choice.ignorePredecessor) return choice.warn?.(message);
  throw new Failure('config', message, {
    hint:
      'Name the key of the one that you want (source.key of an OpenBaoRestore). If the earlier data is no longer needed, ' +
      `set --accepted-backup (the annotation openbao.org/accepted-backup of the OpenBaoCluster) to ${chosen.key}.`,
  });
}

/** A backup with an earlier date can be the newer one, if its clock was behind. */
function requireOrder({ backups }: Listing, chosen: ListedBackup, { before }: BackupSelector): void {
  const { stored, finished } = chosen;
  // The times of a copy of the bucket are those of the copying.
  if (stored === undefined || stored.getTime() > finished.getTime() + SKEW) return;
  const rival = backups.findLast(
    ({ stored: time = stored, ...other }) =>
      other.kind !== 'pre-restore' &&
      other.origin === chosen.origin &&
      other.cluster.id === chosen.cluster.id &&
      other.raft.index > chosen.raft.index &&
      other.finished < finished &&
      time > stored &&
      (before === undefined || time < before),
  );
  if (rival === undefined) return;
  throw new Failure(
    'config',
    `${LATEST} can mean two backups: ${chosen.key} has the later date, but ${rival.key} was stored later and has a higher Raft index`,
    { hint: 'A clock was probably wrong. Name the key of the one that you want, or make a new backup.' },
  );
}
