import type { RecoveredFolder } from '../../api/recovered-folder.ts';
import { Failure } from '../../base/failure.ts';
import { countSecrets, leadingNames } from '../common/names.ts';
import { secretPath } from '../common/paths.ts';
import { liveLocation, resolvePath } from '../live/mounts.ts';
import type { RecoveringUser } from '../live/permissions.ts';
import { destinationAt, findCollisions, fitTo, inPlace } from './destination.ts';
import { copyAccess, FULL_ACCESS, readFolderAccess, requireFolderAccess } from './folder-access.ts';
import type { FolderSession } from './folder-plan.ts';

/**
 * Finds out where a folder goes, and what the token may do with it. Changes nothing.
 * @param to as the user wrote it
 * @throws {Failure} `server-forbidden` if the token may see nothing of the folder, `config` if the destination cannot
 * take it
 */
export async function openFolderSession(
  { live, permissions, hasKeys }: RecoveringUser,
  found: RecoveredFolder,
  to: string | undefined,
): Promise<FolderSession> {
  const original = await liveLocation(live, found);
  const ofOriginal =
    to !== undefined && hasKeys === true ? FULL_ACCESS : await requireFolderAccess(permissions, found, original);
  if (to === undefined) return { live, permissions, access: ofOriginal, folder: found, destination: inPlace(found) };
  const destination = destinationAt(found, await resolvePath(live, secretPath(live.namespace, to)));
  const folder = fitTo(found, destination.engine);
  const collisions = findCollisions(folder, original, destination);
  if (collisions.length > 0) {
    const which = `${countSecrets(collisions.length)} would take the path of another secret of that folder`;
    throw new Failure(
      'config',
      `--to: ${destination.path} overlaps ${folder.path}, and ${which}${leadingNames(collisions, ofOriginal.maySee)}`,
      { hint: 'Choose a folder beside it, or one that the backup does not have.' },
    );
  }
  const access = copyAccess(ofOriginal, await readFolderAccess(permissions, folder, destination));
  return { live, permissions, access, folder, destination };
}
