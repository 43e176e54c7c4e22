import type { Miss, SecretLocation } from '../../api/recovered.ts';
import { engineOf, isKv } from '../../api/kv-engine.ts';
import type { Mount, MountTables } from '../../archive/opened-backup.ts';

/** A backup does not have what is searched. A miss has a failure if its cause is more specific than "not found". */
export type Absence =
  | { readonly miss: Partial<Miss>; readonly deletions?: Deletions }
  /** Its namespace is sealed or locked, so the backup may have it. */
  | { readonly closed: Required<Miss['failure']> };

/** When a deleted version was written and deleted, in milliseconds. A backup still has its values. */
export interface Deletion {
  readonly written: number;
  readonly deleted: number;
}

/** The deleted latest versions in a folder, by relative names. */
export type Deletions = ReadonlyMap<string, Deletion>;

/** The KV engine that serves a path. */
export interface Located {
  readonly location: SecretLocation;
  readonly entry: Mount;
}

/** Paths that no KV engine and no namespace can have, with what they are. */
const BUILT_IN = [
  ['auth/', 'part of an auth method'],
  ['sys/policies/', 'a policy'],
  ['sys/policy/', 'a policy'],
  ['sys/', 'a setting of OpenBao'],
  ['identity/', 'part of the identities'],
] as const;

/**
 * Finds the KV engine of a path in a backup.
 * @param path from the root namespace, as `secretPath` returns it
 * @param namespace the part of the path that is known to be a namespace
 */
export async function locate(backup: MountTables, path: string, namespace = ''): Promise<Located | Absence> {
  const rest = path.slice(namespace.length);
  const builtIn = BUILT_IN.find(([prefix]) => `${rest}/`.startsWith(prefix))?.[1];
  if (builtIn !== undefined) return { miss: { ...notKv(path, `is ${builtIn}`), isFinal: namespace === '' } };
  const mounts = await backup.mounts(namespace, 'mounts');
  const match = mounts.find(([mount]) => `${rest}/`.startsWith(mount));
  if (match === undefined) {
    const isAbove = mounts.some(([mount]) => mount.startsWith(`${rest}/`));
    return isAbove ? aboveEngines(path) : locateInChild(backup, path, namespace);
  }
  const [mount, entry] = match;
  if (!isKv(entry))
    return { miss: notKv(path, `${namespace}${mount} is a secrets engine of type ${entry.type}`) };
  const name = rest.slice(mount.length);
  return { entry, location: { namespace, mount, engine: engineOf(entry), name, mountId: entry.uuid } };
}

async function locateInChild(backup: MountTables, path: string, parent: string): Promise<Located | Absence> {
  const [name = '', ...others] = path.slice(parent.length).split('/');
  if (!(await backup.namespaces(parent)).includes(`${name}/`)) return { miss: {} };
  if (others.length === 0) return aboveEngines(path);
  const state = await backup.namespaceState(parent, `${name}/`);
  if (state === 'open') return locate(backup, path, `${parent}${name}/`);
  const message = `${path}: the namespace ${parent}${name}/ is ${state} in the backup`;
  const action = state === 'sealed' ? 'unseal the namespace with its own keys' : 'unlock the namespace';
  const hint = `Restore the backup into an empty server, ${action}, and read the secret there.`;
  return { closed: { code: state === 'sealed' ? 'server-sealed' : 'server-failed', message, hint } };
}

function notKv(path: string, what: string): Partial<Miss> {
  const hint =
    'Only engines of type kv can be recovered, so it was not looked for. To read it, restore a backup into a second, isolated server: ' +
    'see docs/outage/restore.md#isolate-a-second-cluster. To get it back, restore a whole backup, which undoes all later changes.';
  return { readPath: path, failure: { code: 'config', message: `${path}: ${what}`, hint } };
}

function aboveEngines(path: string): Absence {
  const message = `${path}: is a namespace, or only the beginning of the path of a secrets engine`;
  const hint = 'Name one secrets engine, or a path in it. bao secrets list shows those of a namespace.';
  return { miss: { failure: { code: 'config', message, hint } } };
}
