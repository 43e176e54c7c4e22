import { firstNames } from '../../base/first-names.ts';
import { apiPath, folderPath } from '../../recovery/kv-path.ts';
import type { Miss, RecoveredSecret, SecretLocation } from '../../api/recovered.ts';
import { listKeys, readSecret, type UnsealedSandbox } from './kv-reader.ts';
import { locate, type Absence } from './locate.ts';

/** A secret in one backup. */
export interface SecretInBackup {
  readonly secret: Omit<RecoveredSecret, 'backup' | 'made' | 'damaged'>;
}

/** Names of a folder that a hint shows. */
const SHOWN_NAMES = 200;

/**
 * Finds a secret in a sandbox, with all versions that can still be read.
 * @param path from the root namespace, as `secretPath` returns it
 */
export async function findSecret(sandbox: UnsealedSandbox, path: string): Promise<SecretInBackup | Absence> {
  const located = await locate(sandbox, path);
  if (!('location' in located)) return located;
  const { location } = located;
  const found = location.name === '' ? undefined : await readSecret(sandbox, location);
  if (found === undefined || found.versions.length === 0)
    return { miss: await explainMiss(sandbox, location, path) };
  return { secret: { path, ...location, ...found } };
}

async function explainMiss(
  sandbox: UnsealedSandbox,
  location: SecretLocation,
  path: string,
): Promise<Partial<Miss>> {
  const readPath = apiPath(location, 'data');
  const listPath = folderPath(location);
  const names = await listKeys(sandbox, listPath);
  if (names.length === 0) return { readPath, location };
  const hint = `Name one of its secrets: ${firstNames(names, SHOWN_NAMES)}. For all of them, add --recursive.`;
  return {
    readPath,
    listPath,
    location,
    failure: { code: 'config', message: `${path}: is a folder, not a secret`, hint },
  };
}
