import { lstatSync, type Stats } from 'node:fs';
import { type FileHandle, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { TOOL_COMMANDS } from '../../printed/tools.ts';

/**
 * Gives what root has just created to the owner and group of the folder that it is in. A run by hand must not lock out
 * the user of the timer.
 */
export async function inheritOwner(created: FileHandle, path: string): Promise<void> {
  if (process.getuid?.() !== 0) return;
  const { uid, gid, mode } = await stat(dirname(path));
  const own = await created.stat();
  // A file server may refuse that to root, or have no owners at all.
  if (uid !== own.uid || gid !== own.gid) await created.chown(uid, gid).catch(() => undefined);
  // The group's permission to write, and the setgid bit.
  const shared = own.isDirectory() ? mode & 0o2020 : 0;
  if (shared !== 0) await created.chmod(own.mode | shared).catch(() => undefined);
}

/**
 * The fix for a path that this process may not use because another user has created it inside the process's own folder.
 * @param root the bucket: what is above it may rightly belong to others
 */
export function hintOnOwner(path: string, root: string): string | undefined {
  const self = process.getuid?.();
  let foreign: { readonly path: string; readonly uid: number } | undefined;
  for (let at = path; at.length >= root.length && at !== dirname(at); at = dirname(at)) {
    const { uid } = ownerOf(at) ?? {};
    if (uid === undefined) continue;
    if (uid !== self) foreign = { path: at, uid };
    else if (foreign === undefined) return undefined;
    else
      return (
        `${foreign.path} belongs to user ${foreign.uid}, as after a run by that user, ` +
        `and this process is user ${self}. ` +
        `As root, run: ${TOOL_COMMANDS.changeOwner({ owner: String(self), path: at })}`
      );
  }
  return undefined;
}

function ownerOf(path: string): Stats | undefined {
  try {
    return lstatSync(path);
  } catch {
    return undefined;
  }
}
