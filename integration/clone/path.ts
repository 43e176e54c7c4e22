import { mkdir, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../scripts/run.ts';

/** Creates a folder with links to some programs of this machine, as the PATH of one that has no others. */
export async function pathWith(folder: string, ...programs: readonly string[]): Promise<string> {
  await mkdir(folder, { recursive: true });
  for (const name of programs) await symlink(await run('bash', ['-c', 'type -P "$0"', name]), join(folder, name));
  return folder;
}
