import type { Miss, RecoveredSecret, RecoveredVersion, SecretLocation } from '../../api/recovered.ts';
import { type Metadata, type OpenedBackup, UnreadableEntry, wasDeleted } from '../../archive/opened-backup.ts';
import { firstNames } from '../../base/first-names.ts';
import { printableName } from '../../recovery/common/names.ts';
import { apiPath, asFolder, folderPath } from '../../recovery/common/paths.ts';
import { changedSettings } from '../../recovery/kv/settings.ts';
import { locate, type NotInBackup } from './locate.ts';

/** A secret in one backup. */
export interface SecretInBackup {
  readonly secret: Omit<RecoveredSecret, 'backup' | 'made' | 'damaged'>;
  /** The number of its latest version, even if that has no values; 0 in KV version 1. */
  readonly latest: number;
  /** When the versions were written that its metadata lists, by their numbers. */
  readonly written: ReadonlyMap<number, string>;
}

/** Names of a folder that a hint shows. */
const SHOWN_NAMES = 200;

/**
 * Finds a secret in a backup, with all versions that can still be read. That may be none.
 * @param path from the root namespace, as `secretPath` returns it
 */
export async function findSecret(backup: OpenedBackup, path: string): Promise<SecretInBackup | NotInBackup> {
  const located = await locate(backup, path);
  if (!('location' in located)) return located;
  const { location } = located;
  const read = location.engine === 1 ? readPlain : readVersioned;
  const found = location.name === '' ? undefined : await read(backup, { path, ...location });
  return found ?? { miss: await explainMiss(backup, location, path) };
}

type Place = SecretLocation & { readonly path: string };

async function readPlain(backup: OpenedBackup, place: Place): Promise<SecretInBackup | undefined> {
  const data = await backup.readPlain(place);
  if (data === undefined) return undefined;
  const secret = { ...place, metadata: {}, versions: [{ deleted: false, data }] };
  return { secret, latest: 0, written: new Map() };
}

async function readVersioned(backup: OpenedBackup, place: Place): Promise<SecretInBackup | undefined> {
  const stored = await backup.metadata(place);
  if (stored === undefined || stored.current_version === 0) return undefined;
  const config = await backup.config(place);
  const latest = stored.current_version;
  const secret = {
    ...place,
    ...(await readVersions(backup, place, stored)),
    created: stored.created_time,
    metadata: changedSettings(stored),
    ...(config.cas_required === true && { mountRequiresCas: true }),
    ...(stored.versions[latest]?.destroyed && { destroyedVersion: latest }),
  };
  const times = Object.entries(stored.versions).map(([number, state]) => [Number(number), state.created_time] as const);
  return { secret, latest, written: new Map(times) };
}

async function readVersions(
  backup: OpenedBackup,
  secret: SecretLocation,
  stored: Metadata,
): Promise<Pick<RecoveredSecret, 'versions' | 'unreadableVersions'>> {
  const versions: RecoveredVersion[] = [];
  const unreadable: number[] = [];
  for (const [number, state] of Object.entries(stored.versions).toReversed()) {
    if (state.destroyed) continue;
    const version = Number(number);
    try {
      const data = await backup.readVersion(secret, version, state);
      versions.push({ version, time: state.created_time, deleted: wasDeleted(backup, state), data });
    } catch (error) {
      if (!(error instanceof UnreadableEntry)) throw error;
      unreadable.push(version);
    }
  }
  return { versions, ...(unreadable.length > 0 && { unreadableVersions: unreadable }) };
}

async function explainMiss(backup: OpenedBackup, location: SecretLocation, path: string): Promise<Partial<Miss>> {
  const readPath = apiPath(location, 'data');
  const listPath = folderPath(location);
  const names = (await backup.list(asFolder(location))).map(({ name }) => printableName(name));
  if (names.length === 0) return { readPath, location };
  const hint =
    `Name one of its secrets: ${firstNames(names, SHOWN_NAMES)}. For all of them, add --recursive. ` +
    'The command browse lists the folder in one backup.';
  return {
    readPath,
    listPath,
    location,
    failure: { code: 'config', message: `${path}: is a folder, not a secret`, hint },
  };
}
