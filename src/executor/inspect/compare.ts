import { createHash } from 'node:crypto';
import { PARTS, type Compared, type Part } from '../../api/difference.ts';
import { apiPath, engineOf, isKv, type KvPath } from '../../recovery/kv-path.ts';
import {
  listKeys,
  namespaceState,
  readMetadata,
  readMounts,
  requestSandbox,
  wasDeleted,
  type Metadata,
  type UnsealedSandbox,
} from './kv-reader.ts';
import { walkFolder } from './walk-folder.ts';

/** The names in a sandbox, each with a short text that changes with what it stands for. */
export interface Contents extends Readonly<Record<Part, Map<string, string>>> {
  readonly clusterId: string;
  /** Namespaces that cannot be read, with the reason. */
  readonly skipped: Map<string, string>;
  /** Secrets and folders that OpenBao lists but does not return. */
  readonly unreadable: Set<string>;
}

/** Every namespace has these secrets engines. */
const BUILT_IN_ENGINES: ReadonlySet<string> = new Set(['sys/', 'identity/', 'cubbyhole/']);

/** Lists everything in a sandbox, in all its namespaces. Values are read only to see whether they have changed. */
export async function contentsOf(sandbox: UnsealedSandbox): Promise<Contents> {
  const parts = Object.fromEntries(PARTS.map((part) => [part, new Map()])) as Record<
    Part,
    Map<string, string>
  >;
  const found = {
    ...parts,
    clusterId: sandbox.clusterId,
    skipped: new Map<string, string>(),
    unreadable: new Set<string>(),
  };
  await addNamespace(sandbox, '', found);
  return found;
}

async function addNamespace(sandbox: UnsealedSandbox, namespace: string, found: Contents): Promise<void> {
  // The UUID shows a mount that was disabled and enabled again, which has lost its data.
  for (const [path, { type, uuid }] of await readMounts(sandbox, namespace, 'auth')) {
    if (path !== 'token/') found['auth methods'].set(namespace + path, `${type} ${uuid}`);
  }
  for (const name of await listKeys(sandbox, `${namespace}sys/policies/acl`)) {
    if (name !== 'root')
      found.policies.set(namespace + name, await digestAt(sandbox, `${namespace}sys/policies/acl/${name}`));
  }
  await addEngines(sandbox, namespace, found);
  for (const name of await listKeys(sandbox, `${namespace}sys/namespaces`)) {
    found.namespaces.set(namespace + name, '');
    const state = await namespaceState(sandbox, namespace, name.slice(0, -1));
    if (state === 'open') await addNamespace(sandbox, namespace + name, found);
    else found.skipped.set(namespace + name, state);
  }
}

async function addEngines(sandbox: UnsealedSandbox, namespace: string, found: Contents): Promise<void> {
  for (const [mount, entry] of await readMounts(sandbox, namespace, 'mounts')) {
    if (BUILT_IN_ENGINES.has(mount)) continue;
    const engine = engineOf(entry);
    found['secrets engines'].set(namespace + mount, `${entry.type} ${engine} ${entry.uuid}`);
    if (isKv(entry)) await addSecrets(sandbox, { namespace, mount, engine, name: '' }, found);
  }
}

async function addSecrets(sandbox: UnsealedSandbox, engine: KvPath, found: Contents): Promise<void> {
  const prefix = engine.namespace + engine.mount;
  const unreadable = await walkFolder(sandbox, engine, async (secret, name, metadata) => {
    const state = await (secret.engine === 2
      ? latestVersion(sandbox, secret, metadata)
      : digestAt(sandbox, apiPath(secret, 'data')));
    if (state !== undefined) found.secrets.set(prefix + name, state);
  });
  for (const name of unreadable) found.unreadable.add(prefix + name);
}

/** The version that readers get; undefined if it was deleted. */
async function latestVersion(
  sandbox: UnsealedSandbox,
  secret: KvPath,
  listed: Metadata | undefined,
): Promise<string | undefined> {
  const metadata = listed ?? (await readMetadata(sandbox, secret));
  const latest = metadata?.versions[metadata.current_version];
  if (latest === undefined || latest.destroyed || wasDeleted(sandbox, latest.deletion_time)) return undefined;
  // A secret that was deleted with all its versions begins at 1 again.
  return `${metadata?.current_version} ${latest.created_time}`;
}

async function digestAt(sandbox: UnsealedSandbox, path: string): Promise<string> {
  const response = (await requestSandbox(sandbox, 'GET', path, { exact: true })) as
    { readonly data?: unknown } | undefined;
  return createHash('sha256')
    .update(JSON.stringify(response?.data ?? ''))
    .digest('hex');
}

/** What was added, removed and changed from one backup to a later one. What cannot be read in one of them is left out of both. */
export function compareContents(
  older: Contents,
  newer: Contents,
): Pick<Compared, 'clusters' | 'parts' | 'skipped' | 'unreadable'> {
  const skipped = [...new Map([...older.skipped, ...newer.skipped])].map(([namespace, reason]) => ({
    namespace,
    reason,
  }));
  const isCompared = (name: string): boolean =>
    !skipped.some(({ namespace }) => name !== namespace && name.startsWith(namespace));
  const unreadable = [...older.unreadable.union(newer.unreadable)].toSorted();
  const isReadable = (name: string): boolean =>
    !unreadable.some((path) => name === path || (path.endsWith('/') && name.startsWith(path)));
  const parts = PARTS.map((part) => {
    const [before, after] = [older[part], newer[part]];
    const names = [...new Set([...before.keys(), ...after.keys()])]
      .filter((name) => isCompared(name) && (part !== 'secrets' || isReadable(name)))
      .toSorted();
    return [
      part,
      {
        added: names.filter((name) => !before.has(name)),
        removed: names.filter((name) => !after.has(name)),
        changed: names.filter(
          (name) => before.has(name) && after.has(name) && before.get(name) !== after.get(name),
        ),
      },
    ];
  });
  const [from, to] = [older.clusterId, newer.clusterId];
  return {
    ...(from !== to && { clusters: { from, to } }),
    parts: Object.fromEntries(parts) as Compared['parts'],
    skipped,
    unreadable,
  };
}
