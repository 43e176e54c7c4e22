import * as z from 'zod';
import type { EngineSettings, FolderSecret, RecoveredFolder } from '../../api/recovered-folder.ts';
import type { SecretLocation } from '../../api/recovered.ts';
import { Failure } from '../../base/failure.ts';
import { apiPath, folderPath, type KvPath } from '../../recovery/kv-path.ts';
import { changedSettings } from '../../recovery/kv-settings.ts';
import {
  UnreadableEntry,
  wasDeleted,
  type Metadata,
  type OpenedBackup,
} from '../../archive/opened-backup.ts';
import { locate, type Absence, type DeletedVersions, type Located } from './locate.ts';
import { walkFolder } from './walk-folder.ts';

/** A folder in one backup. */
export interface FolderInBackup extends FolderPast {
  readonly folder: Omit<RecoveredFolder, 'backup' | 'made' | 'damaged' | 'older' | 'unchecked'>;
}

/** What a backup records of earlier changes in a folder, also if all its secrets are deleted. */
export interface FolderPast {
  readonly changes: FolderChanges;
  readonly deletedVersions: DeletedVersions;
  /** When these versions were deleted. */
  readonly deletionTimes: ReadonlyMap<string, number>;
}

/** Times in milliseconds that the counts in manifests do not show: a creation hides the removal of another secret. */
export interface FolderChanges {
  /** When its secrets were created. */
  readonly created: number[];
  /** When their latest versions were deleted. */
  readonly deleted: number[];
  /** When their destroyed latest versions were written. OpenBao does not record when a version is destroyed. */
  readonly destroyed: number[];
}

/** Names and values of one run, in characters of JSON. Encryption and the report need several times that in memory. */
const MAX_SIZE = 64 * 2 ** 20;

interface Collected {
  readonly secrets: FolderSecret[];
  readonly deleted: string[];
  readonly deletedVersions: Map<string, number>;
  readonly deletionTimes: Map<string, number>;
  readonly changes: FolderChanges;
}

/**
 * Reads the latest version of every secret below a path. A folder whose secrets were all deleted is a miss.
 * @param path from the root namespace, as `secretPath` returns it
 * @throws {Failure} `config` if the values are too large for one run
 */
export async function readFolder(
  backup: OpenedBackup,
  path: string,
  maxSize = MAX_SIZE,
): Promise<FolderInBackup | Absence | (Absence & FolderPast)> {
  const located = await locate(backup, path);
  if (!('location' in located)) return located;
  const { location } = located;
  const found: Collected = {
    secrets: [],
    deleted: [],
    deletedVersions: new Map(),
    deletionTimes: new Map(),
    changes: { created: [], deleted: [], destroyed: [] },
  };
  let size = 0;
  const unreadable = await walkFolder(backup, location, async (secret, name, metadata) => {
    if (size > maxSize) return;
    const latest = await readLatest(backup, { secret, name }, metadata, found);
    if (latest === undefined) found.deleted.push(name);
    else found.secrets.push({ name, ...latest });
    size += name.length + JSON.stringify(latest ?? '').length;
  });
  if (size > maxSize) {
    throw new Failure('config', `${path}/: has more than ${maxSize / 2 ** 20} MiB of secrets`, {
      hint: 'Recover its folders one at a time.',
    });
  }
  const hasNamesake = await isSecret(backup, location);
  const { changes, deletedVersions, deletionTimes } = found;
  if (found.secrets.length + unreadable.length === 0)
    return { ...missAt(path, location, hasNamesake), changes, deletedVersions, deletionTimes };
  const folder = {
    ...location,
    path: `${path}/`,
    settings: await readSettings(backup, located),
    secrets: found.secrets.toSorted((one, other) => (one.name < other.name ? -1 : 1)),
    deleted: found.deleted.toSorted(),
    unreadable,
    hasNamesake,
  };
  return { folder, changes, deletedVersions, deletionTimes };
}

/** @returns undefined if the latest version was deleted or destroyed */
async function readLatest(
  backup: OpenedBackup,
  { secret, name }: { readonly secret: KvPath; readonly name: string },
  listed: Metadata | undefined,
  { changes, deletedVersions, deletionTimes }: Collected,
): Promise<Omit<FolderSecret, 'name'> | undefined> {
  if (secret.engine === 1) return { metadata: {}, data: required(await backup.readPlain(secret)) };
  const stored = required(listed ?? (await backup.metadata(secret)));
  const version = stored.current_version;
  const latest = stored.versions[version];
  if (stored.created_time !== undefined) changes.created.push(Date.parse(stored.created_time));
  if (latest === undefined) return undefined;
  if (latest.destroyed) {
    changes.destroyed.push(Date.parse(latest.created_time));
    return undefined;
  }
  if (wasDeleted(backup, latest)) {
    changes.deleted.push(Date.parse(latest.deletion_time));
    deletedVersions.set(name, Date.parse(latest.created_time));
    deletionTimes.set(name, Date.parse(latest.deletion_time));
    return undefined;
  }
  const data = await backup.readVersion(secret, version, latest);
  const times = {
    time: latest.created_time,
    created: stored.created_time,
    expires: latest.deletion_time || undefined,
  };
  return { version, ...times, metadata: changedSettings(stored), data };
}

function required<T>(value: T | undefined): T {
  if (value === undefined) throw new UnreadableEntry('the backup does not have a secret that it lists');
  return value;
}

async function isSecret(backup: OpenedBackup, location: KvPath): Promise<boolean> {
  if (location.name === '') return false;
  try {
    return (
      (await (location.engine === 1 ? backup.readPlain(location) : backup.metadata(location))) !== undefined
    );
  } catch (error) {
    if (error instanceof UnreadableEntry) return true;
    throw error;
  }
}

function missAt(
  path: string,
  location: SecretLocation,
  isOneSecret: boolean,
): Extract<Absence, { miss: unknown }> {
  const miss = { location, readPath: apiPath(location, 'data'), listPath: folderPath(location) };
  if (!isOneSecret) return { miss };
  const message = `${path}: is a secret, not a folder`;
  return { miss: { ...miss, failure: { code: 'config', message, hint: 'Remove --recursive.' } } };
}

/** `sys/mounts` returns a TTL in seconds, but takes it as text. */
const ttlSchema = z.number().transform((seconds) => `${seconds}s`);
const enableSchema = z.object({
  type: z.string(),
  description: z.string().optional(),
  options: z.record(z.string(), z.string()).nullish(),
  local: z.boolean().optional(),
  seal_wrap: z.boolean().optional(),
  external_entropy_access: z.boolean().optional(),
  config: z.looseObject({ default_lease_ttl: ttlSchema, max_lease_ttl: ttlSchema }).partial().optional(),
});

async function readSettings(backup: OpenedBackup, { location, entry }: Located): Promise<EngineSettings> {
  return {
    enable: enableSchema.parse(entry),
    config: location.engine === 2 ? changedSettings(await backup.config(location)) : {},
  };
}
