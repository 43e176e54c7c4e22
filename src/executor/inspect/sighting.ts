/** What one backup has at the path of a secret or an item. */
import { engineOf, isKv } from '../../api/kv-engine.ts';
import type { Miss, SecretLocation } from '../../api/recovered.ts';
import { type OpenedBackup, UnreadableEntry, type Values, wasDeleted } from '../../archive/opened-backup.ts';
import { asFolder } from '../../recovery/common/paths.ts';
import { kindsOf, pathInMount } from '../../recovery/kinds/kinds.ts';
import { folderRefusal } from '../../recovery/views/changes/failures.ts';
import { isNamed, listItems } from './items.ts';
import { findMount, type InMount } from './locate.ts';

/** A version of a secret in KV version 2, or else the only values that a backup has. */
export interface Version {
  /** The values of the version; undefined if they are destroyed or damaged. */
  readonly values: Values | undefined;
  readonly number?: number;
  /** When it was written, and when it was deleted if that was before the backup. In RFC 3339. */
  readonly written?: string;
  readonly deleted?: string | undefined;
  readonly isDestroyed?: boolean;
}

/** What is at a path. */
export interface PathSighting {
  /** The versions, oldest first; none if the backup has no such secret or item. */
  readonly versions: readonly Version[];
  /** The UUID of the mount that serves the path. */
  readonly mountId?: string | undefined;
  /** When a secret of KV version 2 was created. */
  readonly created?: string | undefined;
  /** The path in its KV engine, or else its API path. */
  readonly location?: SecretLocation;
  readonly readPath?: string | undefined;
  /** The path of its mount, if it comes back only with that. */
  readonly onlyWithMount?: string | undefined;
  readonly isFolder?: boolean;
  /** Why the path cannot be followed. Set if no secret or item can be there. */
  readonly refusal?: Miss['failure'] | undefined;
}

/**
 * Looks at a path in a backup that was opened with it as the scope.
 * @returns `closed` if its namespace is sealed or locked
 * @throws {UnreadableEntry}
 */
export async function sight(
  backup: OpenedBackup,
  path: string,
): Promise<PathSighting | { readonly closed: Miss['failure'] }> {
  const found = await findMount(backup, path);
  if ('closed' in found) return found;
  if ('miss' in found) {
    const { readPath, failure } = found.miss;
    return { versions: [], readPath, refusal: failure && folderRefusal(path) };
  }
  const { entry } = found.mount;
  const look = isKv(entry) ? sightSecret : sightItem;
  return { mountId: entry.uuid, ...(await look(backup, found, path)) };
}

async function sightSecret(
  backup: OpenedBackup,
  { mount: { namespace, mount, entry }, rest: name }: InMount,
  path: string,
): Promise<PathSighting> {
  if (name === '') return { versions: [], refusal: folderRefusal(path) };
  const location = { namespace, mount, engine: engineOf(entry), name, mountId: entry.uuid };
  const secret = await (location.engine === 1 ? readPlain : readVersioned)(backup, location);
  const isFolder = secret.versions.length === 0 && (await backup.list(asFolder(location))).length > 0;
  return { ...secret, location, isFolder };
}

async function readPlain(backup: OpenedBackup, secret: SecretLocation): Promise<PathSighting> {
  const values = await backup.readPlain(secret);
  return { versions: values === undefined ? [] : [{ values }] };
}

async function readVersioned(backup: OpenedBackup, secret: SecretLocation): Promise<PathSighting> {
  const metadata = await backup.metadata(secret);
  const versions: Version[] = [];
  for (const [key, state] of Object.entries(metadata?.versions ?? {})) {
    const number = Number(key);
    versions.push({
      values: state.destroyed ? undefined : await backup.readVersion(secret, number, state).catch(ifDamaged),
      number,
      written: state.created_time,
      deleted: wasDeleted(backup, state) ? state.deletion_time : undefined,
      isDestroyed: state.destroyed,
    });
  }
  return { versions, created: metadata?.created_time };
}

/** For `catch`: ignores a damaged version, since another backup may have its values. */
function ifDamaged(error: unknown): undefined {
  if (error instanceof UnreadableEntry) return undefined;
  throw error;
}

async function sightItem(backup: OpenedBackup, { mount, rest }: InMount, path: string): Promise<PathSighting> {
  const place = mount.namespace + mount.mount;
  const readPath = place + rest;
  const kinds = kindsOf(mount.type);
  const items = await listItems(backup, mount);
  const item = items.find((each) => isNamed(each, rest));
  if (item !== undefined) {
    const onlyWithMount = item.kind.onlyWithMount === undefined ? undefined : place;
    return { versions: [{ values: item.fields }], readPath: place + pathInMount(item), onlyWithMount };
  }
  if (kinds.some(({ folder }) => rest === '' || folder.startsWith(`${rest}/`)))
    return { versions: [], refusal: folderRefusal(path) };
  if (kinds.some(({ folder }) => rest.startsWith(folder))) {
    const isFolder = items.some((each) => pathInMount(each).startsWith(`${rest}/`));
    return { versions: [], readPath, isFolder };
  }
  const known = [...new Set(kinds.map(({ folder }) => place + folder))];
  const refusal = {
    code: 'config',
    message: `${path}: cannot be followed through the backups: ${place} is of type ${mount.entry.type}`,
    hint:
      known.length === 0
        ? 'compare shows whether that mount differs between two backups. ' +
          'If another one had this path earlier, add --before.'
        : `In that mount, changes follows what is below ${known.join(' and ')}.`,
  };
  return { versions: [], readPath, refusal };
}
