import { apiPath, engineOf, folderPath } from '../../recovery/kv-path.ts';
import type { Miss, RecoveredSecret, SecretLocation } from '../../api/recovered.ts';
import { isKv, listKeys, namespaceState, readMounts, readSecret, type UnsealedSandbox } from './kv-reader.ts';

/** What one backup has at a path. A miss has a failure if its cause is more specific than "not found". */
export type Lookup =
  | { readonly secret: Omit<RecoveredSecret, 'backup' | 'made' | 'damaged'> }
  | { readonly miss: Partial<Miss> }
  /** Its namespace is sealed or locked, so the backup may have it. */
  | { readonly closed: Required<Miss['failure']> };

/** Names of a folder that a hint shows. */
const SHOWN_NAMES = 200;

/**
 * Finds a secret in a sandbox, with all versions that can still be read.
 * @param path from the root namespace, as `secretPath` returns it
 * @param namespace the part of the path that is known to be a namespace
 */
export async function findSecret(sandbox: UnsealedSandbox, path: string, namespace = ''): Promise<Lookup> {
  const rest = path.slice(namespace.length);
  const mounts = await readMounts(sandbox, namespace, 'mounts');
  const match = mounts.find(([mount]) => `${rest}/`.startsWith(mount));
  if (match === undefined) return findInChild(sandbox, path, namespace);
  const [mount, entry] = match;
  if (!isKv(entry)) {
    const message = `${path}: ${namespace}${mount} is a secrets engine of type ${entry.type}`;
    const hint = 'Only secrets in engines of type kv can be recovered.';
    return { miss: { readPath: path, failure: { code: 'config', message, hint } } };
  }
  const location = {
    namespace,
    mount,
    engine: engineOf(entry),
    name: rest.slice(mount.length),
    mountId: entry.uuid,
  };
  const found = location.name === '' ? undefined : await readSecret(sandbox, location);
  if (found === undefined || found.versions.length === 0)
    return { miss: await explainMiss(sandbox, location, path) };
  return { secret: { path, ...location, ...found } };
}

async function findInChild(sandbox: UnsealedSandbox, path: string, parent: string): Promise<Lookup> {
  const [name = '', ...others] = path.slice(parent.length).split('/');
  const state = others.length === 0 ? 'missing' : await namespaceState(sandbox, parent, name);
  if (state === 'missing') return { miss: {} };
  if (state === 'open') return findSecret(sandbox, path, `${parent}${name}/`);
  const message = `${path}: the namespace ${parent}${name}/ is ${state} in the backup`;
  const action = state === 'sealed' ? 'unseal the namespace with its own keys' : 'unlock the namespace';
  const hint = `Restore the backup into an empty server, ${action}, and read the secret there.`;
  return { closed: { code: state === 'sealed' ? 'server-sealed' : 'server-failed', message, hint } };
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
  const more = names.length > SHOWN_NAMES ? ` and ${names.length - SHOWN_NAMES} more` : '';
  const hint = `Name one of its secrets: ${names.slice(0, SHOWN_NAMES).join(', ')}${more}.`;
  return {
    readPath,
    listPath,
    location,
    failure: { code: 'config', message: `${path}: is a folder, not a secret`, hint },
  };
}
