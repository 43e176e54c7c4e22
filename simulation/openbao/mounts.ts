import { uuid } from '../machine/identifiers.ts';
import { type Call, DONE, type Fields, refusal, type Response } from './messages.ts';
import { below, type Entries } from './storage.ts';

/** A secrets engine or an auth method. */
export interface Mount {
  /** With a slash at its end. */
  readonly path: string;
  readonly type: string;
  readonly uuid: string;
  readonly accessor: string;
  readonly description: string;
  readonly options: Readonly<Record<string, string>> | null;
}

/** A table of mounts. `local-mounts` has only the cubbyhole. */
export type Table = 'mounts' | 'local-mounts' | 'auth';

/** The mounts of a table. */
export function mountsIn(entries: Entries, table: Table): Mount[] {
  return below(entries, `core/${table}/`).map(([, mount]) => mount as Mount);
}

/** The mount that a path is in. */
export function mountAt(entries: Entries, table: Table, path: string): Mount | undefined {
  return mountsIn(entries, table).find((mount) => `${path}/`.startsWith(mount.path));
}

/** The mounts of a table by their paths, as `sys/mounts` shows them. */
export function byPath(entries: Entries, table: Table): Fields {
  return Object.fromEntries(mountsIn(entries, table).map(({ path, ...mount }) => [path, mount]));
}

/** The prefix of the keys of a mount. */
export function folderOf(table: Table, mount: Mount): string {
  return `${table === 'auth' ? 'auth' : 'logical'}/${mount.uuid}/`;
}

/** Adds a mount, from the body of a request to `sys/mounts` or `sys/auth`. */
export function addMount(
  { storage, random }: Pick<Call, 'storage' | 'random'>,
  table: Table,
  path: string,
  body: Fields,
): Mount {
  const { type = '', description = '', options = null } = body as Partial<Mount>;
  const id = uuid(random);
  const kind = type === 'kv-v2' ? { type: 'kv', options: { version: '2' } } : { type, options };
  const mount = { path: `${path}/`, uuid: id, accessor: `${type}_${id.slice(0, 8)}`, description, ...kind };
  storage.put(`core/${table}/${id}`, mount);
  return mount;
}

/**
 * Enables or disables a mount.
 * @param setUp writes what a new one begins with
 */
export function changeMount(call: Call, table: Table, path: string, setUp?: (mount: Mount) => void): Response {
  const mount = mountAt(call.storage.entries, table, path);
  if (call.method !== 'DELETE') {
    if (mount !== undefined) return refusal(400, `path is already in use at ${mount.path}`);
    const added = addMount(call, table, path, call.body);
    setUp?.(added);
  } else if (mount !== undefined) {
    call.storage.deleteBelow(folderOf(table, mount));
    call.storage.delete(`core/${table}/${mount.uuid}`);
  }
  return DONE;
}
