import { engineOf, isKv } from '../../api/kv-engine.ts';
import type { ListedMount, Miss, SecretLocation } from '../../api/recovered.ts';
import { isBuiltIn } from '../../archive/lasting-entries.ts';
import type { Mount, MountTables } from '../../archive/opened-backup.ts';
import { kindsOf } from '../../recovery/kinds/kinds.ts';
import { mountIn, type MountInBackup } from './items.ts';

/** A backup does not have what is searched. A miss has a failure if its cause is more specific than "not found". */
export type NotInBackup =
  | {
      readonly miss: Partial<Miss>;
      readonly deletions?: Deletions;
      readonly mountId?: string | undefined;
      readonly unrecoverable?: ListedMount & { readonly path: string };
    }
  /** The namespace of the path is sealed or locked, so the backup may have what is searched. */
  | { readonly closed: Required<Miss['failure']> };

/** When a deleted version was written and deleted, in milliseconds since 1970. A backup still has its values. */
export interface DeletedVersion {
  readonly written: number;
  readonly deleted: number;
}

/** The deleted latest versions in a folder, by relative names. */
export type Deletions = ReadonlyMap<string, DeletedVersion>;

/** The KV engine that serves a path. */
export interface Located {
  readonly location: SecretLocation;
  readonly entry: Mount;
}

/** A path, split at the end of its mount. */
export interface InMount {
  readonly mount: MountInBackup;
  /** The path below the mount, without a trailing slash; empty for the mount itself. */
  readonly rest: string;
}

/** What a path is, by the type of a mount that every namespace has. */
const BUILT_IN: Readonly<Record<string, string>> = {
  system: 'is a setting of OpenBao',
  identity: 'is part of the identities',
};

/**
 * Finds the KV engine of a path in a backup.
 * @param path from the root namespace, as `secretPath` returns it
 */
export async function locate(backup: MountTables, path: string): Promise<Located | NotInBackup> {
  const found = await findMount(backup, path);
  if (!('mount' in found)) return found;
  const { namespace, mount, entry } = found.mount;
  if (!isKv(entry)) return cannotRecover(path, found);
  const location = { namespace, mount, engine: engineOf(entry), name: found.rest, mountId: entry.uuid };
  return { entry, location };
}

/**
 * Finds the secrets engine, the auth method or the `sys/` that serves a path in a backup.
 * @param path from the root namespace, as `secretPath` returns it
 * @param namespace the part of the path that is known to be a namespace
 */
export async function findMount(backup: MountTables, path: string, namespace = ''): Promise<InMount | NotInBackup> {
  // `sys/policy/` is the older name of `sys/policies/acl/`.
  const folder = `${path.slice(namespace.length)}/`.replace(/^sys\/policy\//, 'sys/policies/acl/');
  const table = folder.startsWith('auth/') ? 'auth' : 'mounts';
  const mounts = (await backup.mounts(namespace, table)).map((each) => mountIn(namespace, table, each));
  const mount = mounts.find((each) => folder.startsWith(each.mount));
  if (mount !== undefined) return { mount, rest: folder.slice(mount.mount.length, -1) };
  if (mounts.some((each) => each.mount.startsWith(folder))) return aboveMounts(path, { isNamespace: false });
  return table === 'auth' ? { miss: { readPath: path } } : findInChild(backup, path, namespace);
}

async function findInChild(backup: MountTables, path: string, parent: string): Promise<InMount | NotInBackup> {
  const [name = '', ...others] = path.slice(parent.length).split('/');
  if (!(await backup.namespaces(parent)).includes(`${name}/`)) return { miss: {} };
  if (others.length === 0) return aboveMounts(path, { isNamespace: true });
  const state = await backup.namespaceState(parent, `${name}/`);
  if (state === 'open') return findMount(backup, path, `${parent}${name}/`);
  const message = `${path}: the namespace ${parent}${name}/ is ${state} in the backup`;
  const action = state === 'sealed' ? 'unseal the namespace with its own keys' : 'unlock the namespace';
  const hint = `Restore the backup into an empty server, ${action}, and read the secret there.`;
  return { closed: { code: state === 'sealed' ? 'server-sealed' : 'server-failed', message, hint } };
}

/** The miss for a path of which nothing can be recovered. It says what can. */
export function cannotRecover(path: string, within: InMount): NotInBackup {
  const { namespace, mount, type, table, entry } = within.mount;
  const what =
    table === 'auth'
      ? `is part of an auth method of type ${entry.type}`
      : (BUILT_IN[type] ?? `${namespace}${mount} is a secrets engine of type ${entry.type}`);
  const can = kindsOf(type).map(({ noun, folder }) => `${noun[1]} (${mount}${folder})`);
  const hint =
    can.length === 0 ? 'Nothing of it can be recovered.' : `Only these can be recovered there: ${can.join(', ')}.`;
  // An older backup may have had a KV engine at the path of another engine, or of a namespace.
  const isFinal = namespace === '' && (table === 'auth' || isBuiltIn(entry));
  const unrecoverable = { namespace, mount, type, mountId: entry.uuid, path: namespace + mount + within.rest };
  return {
    unrecoverable,
    miss: { readPath: path, isFinal, failure: { code: 'config', message: `${path}: ${what}`, hint } },
  };
}

/** The miss for a path above mounts. @param isNamespace otherwise it is only the beginning of their paths */
function aboveMounts(path: string, { isNamespace }: { readonly isNamespace: boolean }): NotInBackup {
  const what = isNamespace ? 'is a namespace' : 'is only the beginning of the path of a secrets engine';
  const hint = 'Name one secrets engine, or a path in it. The command browse lists what the backup has there.';
  const unrecoverable = { namespace: `${path}/`, mount: '', type: 'namespace', path: `${path}/` };
  return {
    miss: { failure: { code: 'config', message: `${path}: ${what}`, hint } },
    ...(isNamespace && { unrecoverable }),
  };
}
