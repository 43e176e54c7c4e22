import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from '@jest/globals';
import { pinnedNode } from '../../scripts/pinned-node.ts';
import { EXECUTOR } from '../bundles.ts';
import { type CommandResult, ExecutorContainer } from '../sandbox/executor-container.ts';
import { OwnServer, type OwnServerOptions } from '../sandbox/own-servers.ts';
import { Folder } from '../servers/folder.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';

/** The executor, for a script. */
export const EXECUTOR_IN_SHELL = `${pinnedNode()} ${EXECUTOR}`;
/** The request that sends a snapshot to a live server. A sandbox gets it by force. */
export const UPLOAD = 'POST /v1/sys/storage/raft/snapshot HTTP';

/** Servers with a folder for their backups. */
export interface Site extends AsyncDisposable {
  readonly servers: readonly [OwnServer, ...OwnServer[]];
  readonly shell: (script: string) => Promise<string>;
  readonly execute: (...args: readonly string[]) => Promise<CommandResult>;
  /** Runs a script in which `backup-executor` has the settings of `execute`, as a user would type it. */
  readonly type: (script: string, env?: Readonly<Record<string, string>>) => Promise<CommandResult>;
  /** As `execute`, with a script at one moment: see `interrupt.ts`. */
  readonly interrupted: (when: string, script: string, ...args: readonly string[]) => Promise<CommandResult>;
  /** Makes a backup, and returns its key. */
  readonly backUp: () => Promise<string>;
}

/**
 * Starts a machine for all tests of a file, and returns what starts a site on it.
 * @param more further folders that the machine sees
 */
export function sites(
  more = (): string[] => [],
): (options: OwnServerOptions & { readonly members?: number }) => Promise<Site> {
  const folder = shared(() => Folder.start());
  const machine = shared(() =>
    ExecutorContainer.startOn('debianServer', ['bao', 'vault'], [folder().address, ...more()]),
  );
  return async ({ members = 1, ...options }) => {
    await using resources = new AsyncDisposableStack();
    const first = resources.use(await OwnServer.start(machine(), folder().address, options));
    const servers: [OwnServer, ...OwnServer[]] = [first];
    if (members > 1) await first.shell('bao operator raft autopilot set-config -server-stabilization-time=1s');
    for (let index = 1; index < members; index += 1) {
      const own = { ...options, port: options.port + 2 * index, id: `member-${index}` };
      servers.push(resources.use(await OwnServer.startEmpty(machine(), folder().address, own)));
      await servers[index]?.shell(`bao operator raft join ${first.address}`);
    }
    await until('all vote', () => first.shell(`bao operator raft list-peers | grep -c true | grep ${members}`));
    const keys = join(folder().address, `${options.port}.keys`);
    const envOf = async () => {
      await writeFile(keys, first.keys.join('\n'));
      return {
        PATH: '/openbao:/usr/bin',
        BAO_ADDR: first.address,
        BAO_TOKEN: first.token,
        BACKUP_PROVIDER: 'file',
        BACKUP_BUCKET: folder().address,
        BACKUP_CLUSTER: `bao-${options.port}`,
        BACKUP_HEALTH_SILENCE: '30s',
        ...(options.seal === undefined ? { REHEARSAL_UNSEAL_KEYS_FILE: keys } : { REHEARSAL_SEAL_FILE: first.file }),
      };
    };
    const addresses = `--address=${servers.map(({ address }) => address).join()}`;
    const execute: Site['execute'] = async (...args) =>
      machine().execute(args[0] === 'rehearse' ? args : [...args, addresses], await envOf());
    const kept = resources.move();
    return {
      servers,
      shell: (script) => first.shell(script),
      execute,
      type: async (script, env) => {
        const own = { ...(await envOf()), VAULT_ADDR: first.address, VAULT_TOKEN: first.token, ...env };
        return machine().run(['bash', '-c', `backup-executor() { ${EXECUTOR_IN_SHELL} "$@"; }\n${script}`], own);
      },
      interrupted: async (WHEN, THEN, ...args) => {
        const node = [pinnedNode(), '--import', join(import.meta.dirname, 'interrupt.ts')];
        return machine().run([...node, EXECUTOR, ...args, addresses], { ...(await envOf()), WHEN, THEN });
      },
      backUp: async () => {
        const { output } = await execute('backup');
        return /default\/\S+\.snap/.exec(output)?.[0] ?? output;
      },
      [Symbol.asyncDispose]: () => kept.disposeAsync(),
    };
  };
}

/** The expectation for a run. */
export function ended(exitCode: number, text: RegExp): Record<string, unknown> {
  return { exitCode, output: expect.stringMatching(text) };
}
