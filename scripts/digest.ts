import { createHash } from 'node:crypto';
import { glob, readFile } from 'node:fs/promises';
import { join } from 'node:path';

/**
 * A short digest of `seed` and of the names and contents of the matching files. It does not depend on the folder's
 * path, so cached builds survive a move.
 */
export async function digestFiles(folder: string, pattern: string, seed = ''): Promise<string> {
  const hash = createHash('sha256').update(seed);
  const files = await Array.fromAsync(glob(pattern, { cwd: folder }));
  for (const file of files.sort()) hash.update(file).update(await readFile(join(folder, file)));
  return hash.digest('hex').slice(0, 12);
}
