import * as z from 'zod';
import { programName } from '../api/product.ts';
import type { StateSummary } from '../archive/state.ts';
import { Failure } from '../base/failure.ts';
import { words } from '../base/words.ts';
import type { OpenBaoNode } from '../openbao/node.ts';
import { requestSandbox } from './login.ts';
import { PROGRAM_SETTING } from './server.ts';

/** Access to an open sandbox. */
export interface SandboxAccess {
  readonly node: Pick<OpenBaoNode, 'request' | 'health'>;
  readonly token: string;
  readonly signal: AbortSignal;
}

/** A secrets engine or an auth method, as a sandbox lists it. That does not show that it runs. */
export interface MountInSandbox {
  readonly namespace: string;
  readonly table: 'mounts' | 'auth';
  /** From the root namespace, such as `team/auth/jwt/`. */
  readonly path: string;
  readonly type: string;
  readonly uuid: string;
  readonly accessor: string;
  /** Whether the listing shows that its plugin is not built in. */
  readonly isExternal: boolean;
}

/** What a sandbox has mounted. */
export interface MountedEngines {
  /** The types of the mounts, by the IDs under which they store their entries. */
  readonly types: ReadonlyMap<string, string>;
  readonly mounts: readonly MountInSandbox[];
  /** Paths of the namespaces that can be read. That of the root namespace is empty. */
  readonly namespaces: readonly string[];
  /** Paths of those that cannot, because they are sealed or locked. */
  readonly closedNamespaces: readonly string[];
}

const mountSchema = z.object({
  uuid: z.string(),
  type: z.string(),
  accessor: z.string().default(''),
  plugin_version: z.string().default(''),
});
const mountsSchema = z.object({ data: z.record(z.string(), mountSchema) });
const listSchema = z.object({ data: z.object({ keys: z.array(z.string()) }) });

async function readTable(
  sandbox: SandboxAccess,
  namespace: string,
  table: MountInSandbox['table'],
): Promise<MountInSandbox[]> {
  const { data } = mountsSchema.parse(await requestSandbox(sandbox, 'GET', `${namespace}sys/${table}`));
  return Object.entries(data).map(([path, { plugin_version: version, ...mount }]) => ({
    ...mount,
    namespace,
    table,
    path: `${namespace}${table === 'auth' ? 'auth/' : ''}${path}`,
    isExternal: mount.type === 'plugin' || (version !== '' && !version.includes('+builtin')),
  }));
}

async function readTables(sandbox: SandboxAccess, namespace: string): Promise<MountInSandbox[]> {
  return (await Promise.all([readTable(sandbox, namespace, 'mounts'), readTable(sandbox, namespace, 'auth')])).flat();
}

/** Reads the mounts of all namespaces. */
export async function readMountedEngines(sandbox: SandboxAccess): Promise<MountedEngines> {
  const { node, token, signal } = sandbox;
  const tables = [await readTables(sandbox, '')];
  const namespaces = [''];
  const closedNamespaces: string[] = [];
  for (const parent of namespaces) {
    // Servers without namespaces reject this request.
    const list = await node
      .request('GET', `${parent}sys/namespaces`, { query: { list: 'true' }, token, signal })
      .catch(() => undefined);
    for (const name of listSchema.safeParse(list).data?.data.keys.sort() ?? []) {
      const own = await readTables(sandbox, parent + name).catch(() => undefined);
      (own === undefined ? closedNamespaces : namespaces).push(parent + name);
      tables.push(own ?? []);
    }
    signal.throwIfAborted();
  }
  const mounts = tables.flat();
  return { types: new Map(mounts.map(({ uuid, type }) => [uuid, type])), mounts, namespaces, closedNamespaces };
}

/**
 * A program that does not understand the backup's mount table starts with an empty one, and logs no error.
 * @throws {Failure} `rehearsal-failed` if the sandbox has mounted none of the engines in the backup's root namespace
 */
export async function requireAnyEngine(sandbox: SandboxAccess, { engines = [] }: StateSummary): Promise<void> {
  const wanted = engines.filter(({ namespace }) => namespace === undefined);
  const mounted = new Set((await readTable(sandbox, '', 'mounts')).map(({ uuid }) => uuid));
  if (wanted.length === 0 || wanted.some(({ id }) => mounted.has(id))) return;
  const { product, version } = await sandbox.node.health(sandbox.signal);
  throw enginesMissing(programName(product, version), wanted.length, wanted.length);
}

/** The failure for a program that does not see engines of a backup. */
export function enginesMissing(program: string, missing: number, total: number): Failure {
  return new Failure(
    'rehearsal-failed',
    `${program} unsealed the backup, but does not see ${missing} of its ${total} secrets engines`,
    {
      hint: words`Use the product and version that made the backup: set ${PROGRAM_SETTING}.`,
    },
  );
}
