import type { SecretLocation } from '../../api/recovered.ts';
import type { EngineSettings, FolderSecret, RecoveredFolder } from '../../api/recovered-folder.ts';
import { type Metadata, type OpenedBackup, UnreadableEntry, wasDeleted } from '../../archive/opened-backup.ts';
import { Failure } from '../../base/failure.ts';
import { whyFileOnly, whyUnaddressable } from '../../recovery/common/odd-names.ts';
import { apiPath, folderPath, type KvPath } from '../../recovery/common/paths.ts';
import { changedSettings } from '../../recovery/kv/settings.ts';
import { enableRequest } from './enable-request.ts';
import { type DeletedVersion, type Deletions, locate, type Located, type NotInBackup } from './locate.ts';
import { walkFolder } from './walk-folder.ts';

/** A folder in one backup. */
export interface FolderInBackup {
  readonly folder: SecretLocation &
    Pick<RecoveredFolder, 'path' | 'settings' | 'secrets' | 'fileOnly' | 'deleted' | 'unreadable' | 'hasNamesake'>;
  readonly deletions: Deletions;
}

/** Names and values of one run, in characters of JSON. Encryption and the report need several times that in memory. */
const MAX_SIZE = 64 * 2 ** 20;

/**
 * Reads the latest version of every secret below a path. A folder whose secrets were all deleted is a miss.
 * @param path from the root namespace, as `secretPath` returns it
 * @throws {Failure} `config` if the values are too large for one run
 */
export async function readFolder(
  backup: OpenedBackup,
  path: string,
  maxSize = MAX_SIZE,
): Promise<FolderInBackup | NotInBackup> {
  const located = await locate(backup, path);
  if (!('location' in located)) return located;
  const { location } = located;
  const secrets: FolderSecret[] = [];
  const fileOnly: FolderSecret[] = [];
  const deleted: string[] = [];
  const deletions = new Map<string, DeletedVersion>();
  let size = 0;
  const unreadable = await walkFolder(backup, location, async (secret, name, metadata) => {
    if (size > maxSize) return;
    const latest = await readLatest(backup, secret, metadata);
    size += name.length + JSON.stringify(latest ?? '').length;
    if (latest !== undefined && 'data' in latest) {
      (whyFileOnly(secret.engine, name, latest.data) ? fileOnly : secrets).push({ name, ...latest });
      return;
    }
    deleted.push(name);
    // The live server is asked about the secrets in `deletions`.
    if (latest !== undefined && !whyUnaddressable(name)) deletions.set(name, latest);
  });
  if (size > maxSize) {
    throw new Failure('config', `${path}/: has more than ${maxSize / 2 ** 20} MiB of secrets`, {
      hint: 'Recover its folders one at a time.',
    });
  }
  const hasNamesake = await isSecret(backup, location);
  if (secrets.length + fileOnly.length + unreadable.length === 0)
    return { ...missAt(path, location, hasNamesake), deletions };
  const folder = {
    ...location,
    path: `${path}/`,
    settings: await readSettings(backup, located),
    secrets: secrets.toSorted(byName),
    fileOnly: fileOnly.toSorted(byName),
    deleted: deleted.toSorted(),
    unreadable: [...unreadable, ...fileOnly.map(({ name }) => name)].toSorted(),
    hasNamesake,
  };
  return { folder, deletions };
}

const byName = (one: FolderSecret, other: FolderSecret): number => (one.name < other.name ? -1 : 1);

/**
 * Reads the latest version of a secret, or only its times if it was deleted.
 * @returns undefined if the latest version was destroyed
 */
async function readLatest(
  backup: OpenedBackup,
  secret: KvPath,
  listed: Metadata | undefined,
): Promise<Omit<FolderSecret, 'name'> | DeletedVersion | undefined> {
  if (secret.engine === 1) return { metadata: {}, data: required(await backup.readPlain(secret)) };
  const stored = required(listed ?? (await backup.metadata(secret)));
  const version = stored.current_version;
  const latest = stored.versions[version];
  if (latest === undefined || latest.destroyed) return undefined;
  if (wasDeleted(backup, latest))
    return { written: Date.parse(latest.created_time), deleted: Date.parse(latest.deletion_time) };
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
    return (await (location.engine === 1 ? backup.readPlain(location) : backup.metadata(location))) !== undefined;
  } catch (error) {
    if (error instanceof UnreadableEntry) return true;
    throw error;
  }
}

function missAt(path: string, location: SecretLocation, isOneSecret: boolean): Extract<NotInBackup, { miss: unknown }> {
  const miss = { location, readPath: apiPath(location, 'data'), listPath: folderPath(location) };
  if (!isOneSecret) return { miss };
  const message = `${path}: is a secret, not a folder`;
  return { miss: { ...miss, failure: { code: 'config', message, hint: 'Remove --recursive.' } } };
}

async function readSettings(backup: OpenedBackup, { location, entry }: Located): Promise<EngineSettings> {
  return {
    enable: enableRequest(entry),
    config: location.engine === 2 ? changedSettings(await backup.config(location)) : {},
  };
}
