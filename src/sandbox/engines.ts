import * as z from 'zod';
import { programName } from '../api/product.ts';
import type { TableName } from '../archive/opened-backup.ts';
import type { StateSummary } from '../archive/state.ts';
import { Failure } from '../base/failure.ts';
import { words } from '../base/words.ts';
import type { OpenBaoNode } from '../openbao/node.ts';
import { Refused } from '../openbao/refusal.ts';
import { requestSandbox, type SandboxLogin } from './login.ts';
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
  readonly plugin_version: string;
}

/** A namespace, as its parent lists it. */
export interface ListedNamespace {
  /** From the root namespace. */
  readonly path: string;
  /** It is being created or deleted. */
  readonly isTainted: boolean;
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
  /** Those that have no mounts at all. */
  readonly deadNamespaces: readonly ListedNamespace[];
}

const mountSchema = z.looseObject({
  type: z.string(),
  uuid: z.string().optional(),
  accessor: z.string().optional(),
  plugin_version: z.string().optional(),
  options: z.record(z.string(), z.string()).nullish(),
});
const mountsSchema = z.object({ data: z.record(z.string(), mountSchema) });
const listSchema = z.object({
  data: z.object({
    keys: z.array(z.string()),
    key_info: z.record(z.string(), z.object({ tainted: z.boolean().optional() })).optional(),
  }),
});

/**
 * The rows of a table by their paths, as the API shows them.
 * @param mayBeDead takes a namespace without the table for one without mounts, which is otherwise an error
 */
export async function readMountRows(
  sandbox: SandboxLogin,
  namespace: string,
  table: TableName,
  { mayBeDead = false } = {},
): Promise<[path: string, row: z.output<typeof mountSchema>][]> {
  const response = await requestSandbox(sandbox, 'GET', `${namespace}sys/${table}`);
  return response === undefined && mayBeDead ? [] : Object.entries(mountsSchema.parse(response).data);
}

async function readTable(sandbox: SandboxAccess, namespace: string, table: TableName): Promise<MountInSandbox[]> {
  const rows = await readMountRows(sandbox, namespace, table, { mayBeDead: namespace !== '' });
  return rows.map(([path, { type, uuid = '', accessor = '', plugin_version = '' }]) => ({
    namespace,
    table,
    path: `${namespace}${table === 'auth' ? 'auth/' : ''}${path}`,
    type,
    uuid,
    accessor,
    plugin_version,
  }));
}

async function readTables(sandbox: SandboxAccess, namespace: string): Promise<MountInSandbox[]> {
  return (await Promise.all([readTable(sandbox, namespace, 'mounts'), readTable(sandbox, namespace, 'auth')])).flat();
}

async function listNamespaces({ node, token, signal }: SandboxAccess, parent: string): Promise<ListedNamespace[]> {
  // Servers without namespaces reject this request.
  const list = await node
    .request('GET', `${parent}sys/namespaces`, { query: { list: 'true' }, token, signal })
    .catch(() => undefined);
  const { keys = [], key_info: details } = listSchema.safeParse(list).data?.data ?? {};
  return keys.sort().map((name) => ({ path: parent + name, isTainted: details?.[name]?.tainted === true }));
}

/** For `catch` after reading a namespace: one that is sealed or locked responds with 503. */
function ignoreClosed(error: unknown): undefined {
  if (!(error instanceof Refused) || error.httpStatus !== 503) throw error;
  return undefined;
}

/** Reads the mounts of all namespaces. */
export async function readMountedEngines(sandbox: SandboxAccess): Promise<MountedEngines> {
  const tables = [await readTables(sandbox, '')];
  const namespaces = [''];
  const closedNamespaces: string[] = [];
  const deadNamespaces: ListedNamespace[] = [];
  for (const parent of namespaces) {
    for (const listed of await listNamespaces(sandbox, parent)) {
      const own = await readTables(sandbox, listed.path).catch(ignoreClosed);
      if (own === undefined) closedNamespaces.push(listed.path);
      else if (own.length === 0) deadNamespaces.push(listed);
      else namespaces.push(listed.path);
      tables.push(own ?? []);
    }
    sandbox.signal.throwIfAborted();
  }
  const mounts = tables.flat();
  const types = new Map(mounts.map(({ uuid, type }) => [uuid, type]));
  return { types, mounts, namespaces, closedNamespaces, deadNamespaces };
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
