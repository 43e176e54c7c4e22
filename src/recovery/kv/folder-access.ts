import type { RecoveredFolder } from '../../api/recovered-folder.ts';
import { Failure } from '../../base/failure.ts';
import { addressable } from '../common/odd-names.ts';
import { apiPath, inFolder, type KvPath } from '../common/paths.ts';
import type { Capability, Permissions } from '../live/permissions.ts';
import { hasSettings } from './settings.ts';

/** What the user's token may do with the secrets of a folder, by their relative names. */
export interface FolderAccess {
  readonly may: (capability: Capability, name: string) => boolean;
  /** Whether the token has a capability on the metadata of a secret that has some in the backup. */
  readonly mayOnMetadata: (capability: Capability, name: string) => boolean;
  /** Whether the token may list every folder that leads to a name. The empty name stands for the folder itself. */
  readonly maySee: (name: string) => boolean;
}

/** The access of a user who has the keys of the backups. */
export const FULL_ACCESS: FolderAccess = { may: () => true, mayOnMetadata: () => true, maySee: () => true };

/** The folders that lead to a relative name: `''`, `a/` and `a/b/` for `a/b/c`. */
export function foldersAbove(name: string): string[] {
  return ['', ...[...name.matchAll(/\/(?!$)/g)].map(({ index }) => name.slice(0, index + 1))];
}

function namesIn(folder: RecoveredFolder): string[] {
  return [
    ...folder.secrets.map(({ name }) => name),
    ...folder.deleted,
    ...folder.deletedLater,
    ...folder.shortLived,
    ...folder.unreadable,
    ...folder.older.flatMap((each) => each.names),
  ];
}

/**
 * Asks the live server for the token's capabilities on everything that a backup has in a folder, as if that were at
 * `location`.
 */
export async function readFolderAccess(
  permissions: Permissions,
  folder: RecoveredFolder,
  location: KvPath,
): Promise<FolderAccess> {
  const dataPath = (name: string): string => apiPath(inFolder(location, addressable(name)), 'data');
  const metadataPath = (name: string): string => apiPath(inFolder(location, addressable(name)), 'metadata');
  const names = namesIn(folder);
  const allow = await permissions.readAll([
    ...names.map(dataPath),
    ...names.flatMap(foldersAbove).map(metadataPath),
    ...folder.secrets.filter(({ metadata }) => hasSettings(metadata)).map(({ name }) => metadataPath(name)),
  ]);
  return {
    may: (capability, name) => allow(capability, dataPath(name)),
    mayOnMetadata: (capability, name) => allow(capability, metadataPath(name)),
    maySee: (name) => foldersAbove(name).every((above) => allow('list', metadataPath(above))),
  };
}

/**
 * {@link readFolderAccess} for the original of a folder.
 * @throws {Failure} {@link hiddenFolderFailure} if the token may neither list the folder nor read any of its secrets
 */
export async function requireFolderAccess(
  permissions: Permissions,
  folder: RecoveredFolder,
  original: KvPath,
): Promise<FolderAccess> {
  const access = await readFolderAccess(permissions, folder, original);
  if (access.maySee('') || namesIn(folder).some((name) => access.may('read', name))) return access;
  throw hiddenFolderFailure(folder.path);
}

/**
 * What a token may do at a destination with the secrets of an original. A copy gives it no value that it may not read
 * there.
 */
export function copyAccess(original: FolderAccess, destination: FolderAccess): FolderAccess {
  return {
    may: (capability, name) => original.may('read', name) && destination.may(capability, name),
    mayOnMetadata: destination.mayOnMetadata,
    maySee: original.maySee,
  };
}

/** The access error for a folder that the token may not list. It does not reveal whether a backup has the folder. */
export function hiddenFolderFailure(path: string): Failure {
  return new Failure(
    'server-forbidden',
    `${path}: your token may not list it, and the backups have no secret there that it may read`,
    {
      hint:
        'Check the path. The token needs read, create and update on the secrets, ' +
        'and list on the folder to see their names.',
    },
  );
}
