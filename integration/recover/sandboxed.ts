/** Both programs, with an executor that runs where it can start a sandbox. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pinnedNode } from '../../scripts/pinned-node.ts';
import { sh } from '../../src/base/shell.ts';
import type { ClusterBackups } from '../../src/kubectl/commands/recover-search.ts';
import { EXECUTOR } from '../bundles.ts';
import type { OracleServer } from '../reader/oracle-server.ts';
import type { ExecutorContainer } from '../sandbox/executor-container.ts';
import type { Folder } from '../servers/folder.ts';
import { runPlugin } from './plugin.ts';
import { backUp, type Programs } from './programs.ts';

/** What {@link backUpFor} returns. */
export interface SandboxedPrograms extends Omit<Programs, 'executor'> {
  /** Runs a command line, by default against the server that was backed up. */
  readonly executor: (line: string, live?: OracleServer) => Promise<{ exit: number; output: string }>;
}

/** Makes the first backup in an empty store. @param machine sees `folder` */
export async function backUpFor(
  machine: ExecutorContainer,
  server: OracleServer,
  folder: Folder,
): Promise<SandboxedPrograms> {
  const { bucket, key } = await backUp(server, folder);
  const keys = join(folder.address, `${server.kind.program}-keys`);
  await writeFile(keys, server.access.keys.join('\n'));
  const env = {
    PATH: '/openbao:/usr/bin',
    BACKUP_PROVIDER: 'file',
    BACKUP_BUCKET: bucket,
    BACKUP_CLUSTER: 'bao',
    BACKUP_HEALTH_SILENCE: '30s',
    REHEARSAL_UNSEAL_KEYS_FILE: keys,
  };
  const source: ClusterBackups = {
    runExecutor: async ([command, ...args]) => {
      const script = sh`${pinnedNode()} ${EXECUTOR} ${command} --output=json ${args} 2>/dev/null`;
      return JSON.parse((await machine.run(['sh', '-c', script], env)).output) as Record<string, unknown>;
    },
  };
  return {
    bucket,
    key,
    executor: async (line, { access: { container, token } } = server) => {
      const live = { BAO_ADDR: container.addressForContainers(), BAO_TOKEN: token };
      const { exitCode, output } = await machine.execute(line.split(' '), { ...env, ...live });
      return { exit: exitCode, output };
    },
    plugin: (path, { token = server.access.token, ...run }) =>
      runPlugin({ address: server.access.container.address, token }, source, path, run),
  };
}
