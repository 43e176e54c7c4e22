import { spawn } from 'node:child_process';

/** Kills a server and its plugins. Raft has persisted every acknowledged write, so no graceful shutdown is needed. */
export function killGroup(leader: number | undefined): void {
  try {
    if (leader !== undefined) process.kill(-leader, 'SIGKILL');
  } catch {
    // All of them have ended.
  }
}

/**
 * Kills a group if this process is killed. The kernel does that too, except for a program with file capabilities, such
 * as Vault from its package. Our image has no shell, and no such program.
 * @returns ends the watch
 */
export function watchGroup(leader: number | undefined): () => void {
  if (leader === undefined) return () => undefined;
  // The pipe ends with this process.
  const shell = spawn('/bin/sh', ['-c', 'read -r line; kill -s KILL -- "-$0"', String(leader)], {
    stdio: ['pipe', 'ignore', 'ignore'],
    env: {},
    detached: true,
  }).on('error', () => undefined);
  return () => {
    if (shell.pid !== undefined) shell.kill('SIGKILL');
  };
}
