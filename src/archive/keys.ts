import { posix } from 'node:path';
import { Failure } from '../base/failure.ts';
import { isShortId } from './short-id.ts';

/** Why a backup was made; part of its key. */
export const BACKUP_KINDS = ['scheduled', 'manual', 'pre-upgrade', 'pre-restore'] as const;
/** Why a backup was made. */
export type BackupKind = (typeof BACKUP_KINDS)[number];

/** The location of a cluster's backups in a bucket: everything below it belongs to that cluster. */
export interface BackupLocation {
  /** Without slashes at its ends; may be empty. */
  readonly pathPrefix: string;
  readonly namespace: string;
  readonly cluster: string;
}

/** The parts of a backup's key. */
export interface KeyParts extends BackupLocation {
  /** When the backup started. */
  readonly time: Date;
  readonly kind: BackupKind;
  /**
   * OpenBao's id of the cluster, of which the key takes the first eight digits: they distinguish a rebuilt cluster from
   * its predecessor of the same name, even if a run was killed before it could write the manifest.
   */
  readonly clusterId: string;
}

const NAME = /^[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?$/;
const FILE = new RegExp(
  `^(\\d{4})(\\d\\d)(\\d\\d)T(\\d\\d)(\\d\\d)(\\d\\d\\.\\d{3})Z-(${BACKUP_KINDS.join('|')})-([0-9a-f]{8})\\.snap$`,
);

/**
 * The prefix that all keys of a cluster share, with a slash at its end, so that it matches no other cluster's name.
 * @throws {Failure} `config` for a name that is invalid in Kubernetes, or a prefix with empty or dotted segments
 */
export function clusterPrefix(location: BackupLocation): string {
  for (const field of ['namespace', 'cluster'] as const) {
    if (!NAME.test(location[field])) {
      throw new Failure('config', `${field}: "${location[field]}" is not a valid Kubernetes name`, {
        hint: 'Use lower-case letters, digits, "-" and ".".',
      });
    }
  }
  const segments = location.pathPrefix === '' ? [] : location.pathPrefix.split('/');
  if (segments.some((segment) => ['', '.', '..'].includes(segment))) {
    throw new Failure('config', `pathPrefix: "${location.pathPrefix}" contains an empty segment, "." or ".."`);
  }
  return [...segments, location.namespace, location.cluster, ''].join('/');
}

/**
 * The key of a backup: `<pathPrefix>/<namespace>/<cluster>/20261218T030000.123Z-<kind>-<8 hex>.snap`.
 * Keys of one cluster sort by time.
 * @throws {Failure} `config` as {@link clusterPrefix}
 */
export function objectKey(parts: KeyParts): string {
  return `${clusterPrefix(parts)}${stampOf(parts.time)}-${parts.kind}-${parts.clusterId.slice(0, 8)}.snap`;
}

const stampOf = (time: Date): string => time.toISOString().replace(/[-:]/g, '');

/**
 * The parts of a key; undefined for one that {@link objectKey} does not make, such as a manifest or a foreign object.
 */
export function parseObjectKey(key: string): KeyParts | undefined {
  const segments = key.split('/');
  const [, ...file] = FILE.exec(segments.pop() ?? '') ?? [];
  const cluster = segments.pop();
  const namespace = segments.pop();
  if (file.length === 0 || cluster === undefined || namespace === undefined) return undefined;
  const [year, month, day, hour, minute, second, kind, clusterId] = file as [
    ...[string, string, string, string, string, string],
    BackupKind,
    string,
  ];
  const time = new Date(`${year}-${month}-${day}T${hour}:${minute}:${second}Z`);
  const parts = { pathPrefix: segments.join('/'), namespace, cluster, time, kind, clusterId };
  return isMade(parts, key) ? parts : undefined;
}

function isMade(parts: KeyParts, key: string): boolean {
  try {
    return objectKey(parts) === key;
  } catch {
    return false;
  }
}

/**
 * Whether `found` can be a copy of the backup that was written as `original`. The prefix may differ; namespace, cluster
 * and file name are the same, as far as the copy has kept these folders.
 */
export function isSameBackup(original: string, found: string): boolean {
  return `/${original}`.endsWith(`/${found.split('/').slice(-3).join('/')}`);
}

/** Where the manifest of a backup is. It is written last: an object without one is not a backup. */
export function manifestKey(key: string): string {
  return `${key}.json`;
}

/** The key of a backup in another location of its cluster. */
export function keyBelow(prefix: string, key: string): string {
  return prefix + posix.basename(key);
}

/** What the keys of the objects of `check` begin with, below a cluster's prefix. */
export function checkPrefix(prefix: string): string {
  return `${prefix}check-`;
}

/** The key of a cluster's manifest index. Each new one gets the next number, since objects are never replaced. */
export function indexKey(prefix: string, number: number): string {
  return `${prefix}manifest-index-${String(number).padStart(10, '0')}.gz`;
}

/** The number in the key of a manifest index; undefined for any other key. */
export function indexNumber(key: string, prefix: string): number | undefined {
  const [, digits] = /manifest-index-(\d{10})\.gz$/.exec(key) ?? [];
  return digits !== undefined && key === indexKey(prefix, Number(digits)) ? Number(digits) : undefined;
}

/** The key of the record of what `prune` has deleted. Each new one gets the next number. */
export function pruneRecordKey(prefix: string, number: number): string {
  return `${prefix}pruned-${String(number).padStart(10, '0')}.json`;
}

/** The number in the key of a record of `prune`; undefined for any other key. */
export function pruneRecordNumber(key: string, prefix: string): number | undefined {
  const [, digits] = /pruned-(\d{10})\.json$/.exec(key) ?? [];
  return digits !== undefined && key === pruneRecordKey(prefix, Number(digits)) ? Number(digits) : undefined;
}

/** The key of the record that a restore begins with. `random` has eight hex digits. */
export function startedKey(prefix: string, time: Date, random: string): string {
  return `${prefix}restore-${stampOf(time)}-${random}.started`;
}

/** The key of the record that ends the restore with this first one. */
export function endedKey(started: string): string {
  return started.replace(/\.started$/, '.ended');
}

/** The key of a record of a partial restore. */
export function partialKey(prefix: string, time: Date, random: string): string {
  return `${prefix}restore-${stampOf(time)}-${random}.partial`;
}

/** The time in the key of a record of a restore; undefined for any other key. */
export function restoreTime(key: string): Date | undefined {
  const [, stamp] = /(?:^|\/)restore-(\d{8}T\d{6}\.\d{3}Z)-[0-9a-f]{8}\.(?:started|ended|partial)$/.exec(key) ?? [];
  return parseStamp(stamp);
}

function parseStamp(stamp = ''): Date | undefined {
  const time = Date.parse(stamp.replace(/^(.{4})(..)(..)T(..)(..)/, '$1-$2-$3T$4:$5:'));
  return Number.isNaN(time) ? undefined : new Date(time);
}

/** The key of a record that a backup stays until a date. `digest` has eight hex digits. */
export function periodKey(backup: string, until: Date, digest: string): string {
  return backup.replace(/[^/]+$/, `kept-$&-until-${stampOf(until)}-${digest}`);
}

/** The backup and the date in the key of a record of a period; undefined for any other key. */
export function parsePeriodKey(record: string): { key: string; until: Date } | undefined {
  const [, folder = '', name = '', stamp] =
    /^(.*\/)kept-([^/]+)-until-(\d{8}T[\d.]{10}Z)-[\da-f]{8}$/.exec(record) ?? [];
  const until = parseStamp(stamp);
  return until && parseObjectKey(folder + name) && { key: folder + name, until };
}

/** The key of the record that a backup is accepted. */
export function acceptedKey(backup: string): string {
  return backup.replace(/[^/]+$/, 'accepted-$&.json');
}

/** The key of the backup that a record accepts; undefined for any other key. */
export function acceptedBackup(record: string): string | undefined {
  const backup = record.replace(/(?<=^|\/)accepted-([^/]+)\.json$/, '$1');
  return backup !== record && parseObjectKey(backup) !== undefined ? backup : undefined;
}

/** Whether a key is that of a record of a restore, an acceptance or a period, directly below a cluster's prefix. */
export function isRecordKey(key: string, prefix: string): boolean {
  return (
    key.startsWith(prefix) &&
    !key.includes('/', prefix.length) &&
    (restoreTime(key) ?? acceptedBackup(key) ?? parsePeriodKey(key)) !== undefined
  );
}

/** The key of the note that a backup is missing from the listing. */
export function unlistedKey(prefix: string): string {
  return `${prefix}unlisted.json`;
}

/** Whether a key is that of an object of `check`. */
export function isProbeKey(key: string, prefix: string): boolean {
  const check = checkPrefix(prefix);
  return key.startsWith(check) && /^[0-9a-f]{8}(-upload)?$/.test(key.slice(check.length));
}

/**
 * Whether a key is that of a snapshot, a manifest, an index, or an object of `check`, `prune` or `restore`, directly
 * below a cluster's prefix.
 */
export function isOwnKey(key: string, prefix: string): boolean {
  if ((indexNumber(key, prefix) ?? pruneRecordNumber(key, prefix)) !== undefined) return true;
  if (isProbeKey(key, prefix) || isRecordKey(key, prefix) || key === unlistedKey(prefix)) return true;
  const parts = parseObjectKey(key.replace(/\.json$/, ''));
  return parts !== undefined && clusterPrefix(parts) === prefix;
}

/**
 * Whether a key names a snapshot that another tool saved, and so needs no manifest. Only the file name counts: a backup
 * of ours that was moved to another folder still needs its manifest.
 */
export function isForeignKey(key: string): boolean {
  const name = key.slice(key.lastIndexOf('/') + 1);
  return !isShortId(key) && parseObjectKey(`any/any/${name}`) === undefined;
}
