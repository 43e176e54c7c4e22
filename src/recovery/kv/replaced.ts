import type { Found, RecoveredFolder } from '../../api/recovered-folder.ts';
import { asFailure } from '../../base/failure.ts';
import { warning, type Words } from '../../base/words.ts';
import { findLost, type FolderSession } from './folder-plan.ts';

/** Looks for the same folder in one other backup. */
export type SearchIn = (backup: string) => Promise<Found>;

/** How many missing secrets a pre-restore backup has. */
export type ReplacedSecrets = number | 'unknown';

/**
 * Opens the pre-restore backup that the search has named. That takes a sandbox, so call it only if there is nothing to
 * write.
 * @param open makes a session like the given one, for a folder with further names
 */
export async function checkReplaced(
  { live, folder }: FolderSession,
  searchIn: SearchIn,
  open: (folder: RecoveredFolder) => Promise<FolderSession>,
  log: (line: Words) => void,
): Promise<ReplacedSecrets> {
  if (folder.replaced === undefined) return 0;
  log(`checking whether the pre-restore backup ${folder.replaced} has more`);
  try {
    const found = await searchIn(folder.replaced);
    if (!('folder' in found)) return 'miss' in found && found.miss.failure.code === 'object-missing' ? 0 : 'unknown';
    const { backup, made, secrets } = found.folder;
    const known = new Set(folder.secrets.map(({ name }) => name));
    const names = secrets.map(({ name }) => name).filter((name) => !known.has(name));
    return (await findLost(await open({ ...folder, older: [{ backup, made, names }] }), names)).length;
  } catch (error) {
    const { code } = asFailure(error);
    if (code === 'interrupted' || live.signal.aborted) throw error;
    // The message could have names that the token may not list.
    log(warning(`${folder.replaced} could not be checked (${code})`));
    return 'unknown';
  }
}
