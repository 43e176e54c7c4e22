import { join } from 'node:path';
import { readRevision } from '../app-images.ts';
import { ProgramFailure, run } from '../run.ts';

const ROOT = join(import.meta.dirname, '../..');

/** The state of the working tree. */
export interface Checkout {
  /** Empty outside of a repository. */
  readonly commit: string;
  /** Whether the tree is exactly that commit: no changed and no untracked files. */
  readonly clean: boolean;
}

/** Reads the state of this working tree. */
export async function readCheckout(): Promise<Checkout> {
  const commit = await readRevision();
  if (commit === '') return { commit, clean: false };
  // The option overrides a status.showUntrackedFiles that would hide untracked files.
  const changes = await run('git', ['-C', ROOT, 'status', '--porcelain', '--untracked-files=normal']);
  return { commit, clean: changes === '' };
}

/**
 * The web address of this repository: that of the GitHub workflow that runs, else that of the remote `origin`, if any.
 */
export async function readRepositoryUrl(env: NodeJS.ProcessEnv): Promise<string | undefined> {
  const { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: repository } = env;
  if (server && repository) return `${server}/${repository}`;
  try {
    return webUrlOf(await run('git', ['-C', ROOT, 'remote', 'get-url', 'origin']));
  } catch (error) {
    if (error instanceof ProgramFailure) return undefined;
    throw error;
  }
}

/** The web address of a Git remote, without credentials; undefined for a local one. */
export function webUrlOf(remote: string): string | undefined {
  const url = URL.parse(remote.replace(/^([\w.-]+@[\w.-]+):/, 'ssh://$1/'));
  if (url === null || !['https:', 'ssh:'].includes(url.protocol)) return undefined;
  // The port of SSH is not that of the web server.
  const host = url.protocol === 'ssh:' ? url.hostname : url.host;
  return `https://${host}${url.pathname.replace(/(\.git)?\/?$/, '')}`;
}
