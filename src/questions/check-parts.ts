/** What every rehearsal asks: a server lists a mount or a policy even if it cannot use it. */
import { isExternalMount } from '../api/external-mount.ts';
import type { PartFault, PartKind } from '../api/faults.ts';
import { forEachConcurrently } from '../base/concurrently.ts';
import { printable } from '../base/layout.ts';
import { isRefusedFor } from '../openbao/refusal.ts';
import type { ListedNamespace, MountedEngines, MountInSandbox } from '../sandbox/engines.ts';
import { rawFolderOf, requestSandbox, type SandboxLogin } from '../sandbox/login.ts';
import { type Answer, askSandbox, reasonGiven, stringsIn } from './ask.ts';

/** Why a part that does not answer is no fault. */
export type Excuse = 'ExternalPlugin' | 'NoData' | 'BeingRemoved' | 'UnfinishedNamespace';

/** A part of a backup. It works if it has neither a problem nor an excuse. */
export interface CheckedPart extends Omit<PartFault, 'problem'> {
  readonly problem?: string | undefined;
  readonly excuse?: Excuse;
  /** Of an ACL policy. */
  readonly policy?: { readonly namespace: string; readonly name: string; readonly text: string };
  readonly mount?: MountInSandbox;
}

type Outcome = Pick<CheckedPart, 'problem' | 'excuse'>;

/** The mounts that are the server itself. */
const OF_THE_SERVER = /^(ns_)?(system|token|cubbyhole|identity)$/;
const CATALOG = 'sys/plugins/catalog';

/**
 * Asks each mount, and reads each policy, the plugin catalog and the database connections.
 * @param plugins names of the backup's external plugins
 */
export async function checkParts(
  sandbox: SandboxLogin,
  { mounts, namespaces, deadNamespaces }: MountedEngines,
  plugins: readonly string[],
): Promise<CheckedPart[]> {
  const catalog = await askSandbox(sandbox, 'GET', CATALOG);
  const parts: CheckedPart[][] = [[{ kind: 'catalog', name: CATALOG, ...outcomeOf(catalog) }]];
  parts.push(deadNamespaces.map(deadNamespace));
  await forEachConcurrently(mounts, async (mount) => {
    const outcome = OF_THE_SERVER.test(mount.type) ? {} : await askMount(sandbox, mount, plugins);
    const kind = mount.table === 'auth' ? 'auth method' : 'secrets engine';
    parts.push([{ kind, name: mount.path, mount, ...outcome }]);
    if (mount.type === 'database' && isWorking(outcome)) parts.push(await checkConnections(sandbox, mount, plugins));
  });
  await forEachConcurrently(namespaces, async (namespace) => {
    parts.push(...(await checkPolicies(sandbox, namespace)));
  });
  return parts.flat().sort((one, other) => (one.kind + one.name < other.kind + other.name ? -1 : 1));
}

/** Whether a part has answered. */
export function isWorking({ problem, excuse }: Outcome): boolean {
  return (problem ?? excuse) === undefined;
}

/** The parts that do not work, and have no excuse. */
export function faultsAmong(parts: readonly CheckedPart[]): PartFault[] {
  return parts.flatMap(({ kind, name, problem }) =>
    problem === undefined ? [] : { kind, name: printable(name), problem: printable(problem) },
  );
}

function deadNamespace({ path, isTainted }: ListedNamespace): CheckedPart {
  const outcome: Outcome = isTainted
    ? { excuse: 'UnfinishedNamespace' }
    : { problem: 'the server lists it, but has none of its mounts, not even sys/' };
  return { kind: 'namespace', name: path, ...outcome };
}

function outcomeOf({ refused }: Answer): Outcome {
  return { problem: refused && reasonGiven(refused) };
}

/**
 * Finds out whether the plugin of a mount runs, by asking for help: every plugin gives help, and changes nothing for
 * it. The help of a whole mount takes long, so this asks for that of one path. Only a plugin that runs can say that it
 * lacks this path.
 */
export async function askMount(
  sandbox: SandboxLogin,
  mount: MountInSandbox,
  plugins: readonly string[],
): Promise<Outcome> {
  const { refused } = await askSandbox(sandbox, 'HELP', `${mount.path}config`);
  if (refused === undefined || isRefusedFor(refused, 'unsupported-path')) return {};
  if (isRefusedFor(refused, 'mount-tainted')) return { excuse: 'BeingRemoved' };
  if (isExternalMount(mount, plugins)) return { excuse: 'ExternalPlugin' };
  const folder = await rawFolderOf((method, path) => requestSandbox(sandbox, method, path), mount);
  const stored = await askSandbox(sandbox, 'LIST', folder);
  if (stored.refused === undefined && stringsIn(stored.data?.keys).length === 0) return { excuse: 'NoData' };
  const isDead = isRefusedFor(refused, 'mount-without-plugin');
  return { problem: isDead ? `its plugin ${mount.type} does not run` : reasonGiven(refused) };
}

/**
 * Checks the connections of a database engine. A connection can be read without its plugin, so the catalog is asked for
 * the plugin.
 */
function checkConnections(
  sandbox: SandboxLogin,
  { path }: MountInSandbox,
  plugins: readonly string[],
): Promise<CheckedPart[]> {
  return checkFolder(sandbox, 'database connection', `${path}config/`, async (_name, { data }) => {
    const plugin = data?.plugin_name;
    if (typeof plugin !== 'string') return {};
    if (plugins.includes(plugin)) return { excuse: 'ExternalPlugin' };
    const entry = await askSandbox(sandbox, 'GET', `${CATALOG}/database/${plugin}`);
    return entry.data === undefined ? { problem: `its plugin ${plugin} is not in the catalog` } : {};
  });
}

function checkPolicies(sandbox: SandboxLogin, namespace: string): Promise<CheckedPart[][]> {
  return Promise.all([
    checkFolder(sandbox, 'policy', `${namespace}sys/policies/acl/`, (name, { data }) => ({
      name: namespace + name,
      policy: { namespace, name, text: typeof data?.policy === 'string' ? data.policy : '' },
    })),
    checkFolder(sandbox, 'password policy', `${namespace}sys/policies/password/`, (name) => ({
      name: namespace + name,
    })),
  ]);
}

/** Reads each item of a folder. One that is listed and not there, such as a policy that has expired, is left out. */
async function checkFolder(
  sandbox: SandboxLogin,
  kind: PartKind,
  folder: string,
  detailsOf: (name: string, answer: Answer) => Partial<CheckedPart> | Promise<Partial<CheckedPart>>,
): Promise<CheckedPart[]> {
  const list = await askSandbox(sandbox, 'LIST', folder);
  // An old Vault refuses to list what it does not know.
  if ((list.refused?.httpStatus ?? 0) >= 500) return [{ kind, name: folder, ...outcomeOf(list) }];
  const parts: CheckedPart[] = [];
  await forEachConcurrently(stringsIn(list.data?.keys), async (name) => {
    const answer = await askSandbox(sandbox, 'GET', folder + name);
    if ((answer.data ?? answer.refused) === undefined) return;
    parts.push({ kind, name: folder + name, ...outcomeOf(answer), ...(await detailsOf(name, answer)) });
  });
  return parts;
}
