/** The real executor and the plugin's code, on one server with a Shamir seal. */
import { expect } from '@jest/globals';
import type { ClusterBackups } from '../../src/kubectl/commands/recover-search.ts';
import { type Run, runExecutor } from '../executor/program.ts';
import type { OracleServer } from '../reader/oracle-server.ts';
import type { Folder } from '../servers/folder.ts';
import { until } from '../servers/until.ts';
import { type PluginResult, type PluginRun, runPlugin } from './plugin.ts';

/** Matches a run by its exit code and its output. */
export const ends = (exit: number, pattern: RegExp | string): Record<string, unknown> => ({
  exit,
  output: expect.stringMatching(pattern),
});

/** Short ways to arrange and read a server. */
export interface Helpers {
  readonly put: (path: string, v: string) => Promise<unknown>;
  readonly read: (path: string) => Promise<Record<string, unknown> | undefined>;
  readonly enable: (mount: string, version: 1 | 2, namespace?: string) => Promise<void>;
  readonly remove: (path: string) => Promise<unknown>;
  /** The value of a secret in either version of the engine. */
  readonly valueAt: (path: string) => Promise<unknown>;
  /** Enables an engine of version 2, with secrets whose values are their names. */
  readonly fill: (mount: string, names: readonly string[]) => Promise<void>;
  readonly tokenWith: (name: string, paths: Record<string, string[]>, namespace?: string) => Promise<string>;
}

/** Both programs, with one store. */
export interface Programs {
  /** Runs a command line, with further variables. */
  readonly executor: (
    line: string,
    env?: object,
  ) => Promise<{ exit: Run['exitCode']; output: string; report: Run['report'] }>;
  /** Runs `recover`, by default with the root token. */
  readonly plugin: (path: string, run: PluginRun & { readonly token?: string }) => Promise<PluginResult>;
  /** The folder of the store. */
  readonly bucket: string;
  /** The key of the first backup. */
  readonly key: string;
}

/** The {@link Helpers} for a server. */
export function helpersFor(server: () => OracleServer): Helpers {
  const put = (path: string, v: string) => server().write(path, { data: { v } });
  const read = (path: string) => server().request<Record<string, unknown> | undefined>('GET', path);
  const enable = async (mount: string, version: 1 | 2, namespace = ''): Promise<void> => {
    await server().write(`${namespace}sys/mounts/${mount}`, { type: 'kv', options: { version } });
    await until('the engine is ready', () => read(`${namespace}${mount}/config`).then(() => true));
  };
  return {
    put,
    read,
    enable,
    remove: (path: string) => server().request('DELETE', path),
    valueAt: async (path: string): Promise<unknown> => {
      const found = await read(path);
      return ((found?.data ?? found) as { v?: unknown } | undefined)?.v;
    },
    fill: async (mount: string, names: readonly string[]): Promise<void> => {
      await enable(mount, 2);
      for (const name of names) await put(`${mount}/data/${name}`, name);
    },
    tokenWith: async (name: string, paths: Record<string, string[]>, namespace = ''): Promise<string> => {
      const rules = Object.entries(paths).map(([glob, capabilities]) => [glob, { capabilities }] as const);
      const policy = JSON.stringify({ path: Object.fromEntries(rules) });
      await server().write(`${namespace}sys/policies/acl/${name}`, { policy });
      const made = await server().write<{ auth: { client_token: string } }>(`${namespace}auth/token/create`, {
        policies: [name],
      });
      return made.auth.client_token;
    },
  };
}

/** Makes the first backup in an empty store, and returns both programs. */
export async function backUp(server: OracleServer, folder: Folder): Promise<Programs> {
  const { container, token: root, keys } = server.access;
  const env = {
    BACKUP_PROVIDER: 'file',
    BACKUP_BUCKET: await folder.newBucket(),
    BACKUP_CLUSTER: 'bao',
    BAO_ADDR: container.address,
    BAO_TOKEN: root,
    BACKUP_HEALTH_SILENCE: '30s',
    REHEARSAL_UNSEAL_KEYS_FILE: '{keys}',
  };
  const run = (args: readonly string[], more = {}) =>
    runExecutor({ args, env: { ...env, ...more }, files: { keys: keys.join('\n') } });
  const executor = async (line: string, more = {}) => {
    const { exitCode, stdout, stderr, report } = await run(line.split(' '), more);
    return { exit: exitCode, output: stderr + stdout, report };
  };
  const source: ClusterBackups = {
    runExecutor: async ([command, ...args]) => {
      // Only the plugin writes: the executor's pod cannot reach the server.
      expect(args.filter((flag) => flag.startsWith('--to'))).toEqual([]);
      return JSON.parse((await run([command, '--output=json', ...args])).stdout) as Record<string, unknown>;
    },
  };
  const plugin = (path: string, { token = root, ...options }: PluginRun & { readonly token?: string }) =>
    runPlugin({ address: container.address, token }, source, path, options);
  const first = await executor('backup');
  expect(first).toMatchObject({ exit: 0 });
  return { executor, plugin, bucket: env.BACKUP_BUCKET, key: first.report?.backup?.key ?? '' };
}
