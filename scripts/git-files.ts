import { run } from './run.ts';

/** The paths that a command of Git prints in a repository, without the quotes that Git puts around unusual ones. */
export async function gitFiles(
  root: string,
  command: 'diff' | 'ls-files',
  ...args: readonly string[]
): Promise<string[]> {
  const listed = await run('git', ['-C', root, command, '-z', ...args]);
  return listed.split('\0').filter((file) => file !== '');
}
