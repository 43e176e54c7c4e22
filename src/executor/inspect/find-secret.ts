import { firstNames } from '../../base/first-names.ts';
import { apiPath, asFolder, folderPath } from '../../recovery/kv-path.ts';
import { changedSettings } from '../../recovery/kv-settings.ts';
import type { Miss, RecoveredSecret, RecoveredVersion, SecretLocation } from '../../api/recovered.ts';
import { wasDeleted, type Metadata, type OpenedBackup } from '../../archive/opened-backup.ts';
import { locate, type Absence } from './locate.ts';

/** A secret in one backup. */
export interface SecretInBackup {
  readonly secret: Omit<RecoveredSecret, 'backup' | 'made' | 'damaged'>;
}

/** Names of a folder that a hint shows. */
const SHOWN_NAMES = 200;

/**
 * Finds a secret in a backup, with all versions that can still be read.
 * @param path from the root namespace, as `secretPath` returns it
 */
export async function findSecret(backup: OpenedBackup, path: string): Promise<SecretInBackup | Absence> {
  const located = await locate(backup, path);
  if (!('location' in located)) return located;
  const { location } = located;
  const found = location.name === '' ? undefined : await readSecret(backup, location);
  if (found === undefined || found.versions.length === 0)
    return { miss: await explainMiss(backup, location, path) };
  return { secret: { path, ...location, ...found } };
}

/** All versions of a secret that still have their data, and its settings. */
async function readSecret(
  backup: OpenedBackup,
  secret: SecretLocation,
): Promise<
  Pick<RecoveredSecret, 'versions' | 'created' | 'metadata' | 'mountRequiresCas' | 'destroyedVersion'>
> {
  if (secret.engine === 1) {
    const data = await backup.readPlain(secret);
    return { metadata: {}, versions: data === undefined ? [] : [{ deleted: false, data }] };
  }
  const stored = await backup.metadata(secret);
  if (stored === undefined) return { metadata: {}, versions: [] };
  const config = await backup.config(secret);
  const latest = stored.current_version;
  return {
    versions: await readVersions(backup, secret, stored),
    created: stored.created_time,
    metadata: changedSettings(stored),
    ...(config.cas_required === true && { mountRequiresCas: true }),
    ...(stored.versions[latest]?.destroyed && { destroyedVersion: latest }),
  };
}

async function readVersions(
  backup: OpenedBackup,
  secret: SecretLocation,
  stored: Metadata,
): Promise<RecoveredVersion[]> {
  const versions: RecoveredVersion[] = [];
  for (const [number, state] of Object.entries(stored.versions)) {
    if (state.destroyed) continue;
    const version = Number(number);
    const data = await backup.readVersion(secret, version, state);
    versions.unshift({ version, time: state.created_time, deleted: wasDeleted(backup, state), data });
  }
  return versions;
}

async function explainMiss(
  backup: OpenedBackup,
  location: SecretLocation,
  path: string,
): Promise<Partial<Miss>> {
  const readPath = apiPath(location, 'data');
  const listPath = folderPath(location);
  const names = (await backup.list(asFolder(location))).map(({ name }) => name);
  if (names.length === 0) return { readPath, location };
  const hint = `Name one of its secrets: ${firstNames(names, SHOWN_NAMES)}. For all of them, add --recursive.`;
  return {
    readPath,
    listPath,
    location,
    failure: { code: 'config', message: `${path}: is a folder, not a secret`, hint },
  };
}
