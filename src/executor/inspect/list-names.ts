/** Lists the names at a path of a backup. It reads no value of a secret. */
import { engineOf, isKv } from '../../api/kv-engine.ts';
import { ENTRY_KINDS, type EntryState, type NameList, type Names, type TreeEntry } from '../../api/names.ts';
import type { SecretLocation } from '../../api/recovered.ts';
import { isBuiltIn } from '../../archive/lasting-entries.ts';
import {
  type Metadata,
  type NamesScope,
  type OpenedBackup,
  UnreadableEntry,
  wasDeleted,
} from '../../archive/opened-backup.ts';
import { forEachConcurrently } from '../../base/concurrently.ts';
import { folderOf } from '../../base/paths.ts';
import type { ItemKind } from '../../recovery/kinds/kind.ts';
import { kindsOf } from '../../recovery/kinds/kinds.ts';
import { listItems, mountIn, type MountInBackup } from './items.ts';

type Listed = Omit<Names, 'backup' | 'made'>;

interface Walk extends NamesScope {
  readonly backup: OpenedBackup;
}

const TABLES = ['mounts', 'auth'] as const;

/** What a backup has at the path of the scope in which it was opened. */
export function listNames(backup: OpenedBackup, scope: NamesScope): Promise<Listed> {
  return namesIn({ ...scope, backup }, '');
}

/**
 * Lists the names at the path of a walk.
 * @param namespace the part of the path that is known to be a namespace
 */
async function namesIn(walk: Walk, namespace: string): Promise<Listed> {
  const { backup, path } = walk;
  const rest = (path && `${path}/`).slice(namespace.length);
  const mount = (await mountsOf(backup, namespace)).find((each) => rest.startsWith(each.mount));
  if (mount !== undefined) {
    const folder = rest.slice(mount.mount.length);
    return isKvEngine(mount) ? namesInKv(walk, mount, folder) : namesInOther(walk, mount, folder);
  }
  const child = (await backup.namespaces(namespace)).find((name) => rest.startsWith(name));
  if (child === undefined) {
    const lists = await topOf(walk, namespace, rest);
    return rest === 'auth/' && areEmpty(lists)
      ? { lists, note: 'The backup has no auth method there besides auth/token/.' }
      : orMissing(walk, lists);
  }
  const state = await backup.namespaceState(namespace, child);
  if (state === 'open') return namesIn(walk, namespace + child);
  const failure = {
    code: state === 'sealed' ? 'server-sealed' : 'server-failed',
    message: `${path}: the namespace ${namespace}${child} is ${state} in the backup`,
    hint:
      'Choose another backup with --before or --backup, ' +
      'or restore this one into an empty server and open the namespace there.',
  };
  return { lists: [], failure };
}

function areEmpty(lists: readonly NameList[]): boolean {
  return lists.every(({ entries }) => entries.length === 0);
}

function orMissing({ path }: Walk, lists: readonly NameList[], problem = 'is not in the backup'): Listed {
  if (!areEmpty(lists)) return { lists };
  const hint =
    'Check the path: browse lists each part of it, beginning without a path. ' +
    'Write a secret as for bao kv get, without data/. ' +
    'If it was removed earlier, choose an older backup with --before.';
  return { lists, failure: { code: 'object-missing', message: `${path}: ${problem}`, hint } };
}

async function mountsOf(backup: OpenedBackup, namespace: string): Promise<MountInBackup[]> {
  const mounts: MountInBackup[] = [];
  for (const table of TABLES)
    for (const each of await backup.mounts(namespace, table)) mounts.push(mountIn(namespace, table, each));
  return mounts.sort((one, other) => (one.mount < other.mount ? -1 : 1));
}

function isKvEngine({ table, entry }: MountInBackup): boolean {
  return table === 'mounts' && isKv(entry);
}

/**
 * The namespaces, mounts and policies of a namespace whose paths have a beginning, without the mounts that every
 * namespace has.
 */
async function topOf(walk: Walk, namespace: string, beginning = ''): Promise<NameList[]> {
  const children: TreeEntry[] = [];
  for (const name of beginning === '' ? await walk.backup.namespaces(namespace) : [])
    children.push(await namespaceEntry(walk, namespace, name));
  const lists: NameList[] = [{ request: { list: `${namespace}sys/namespaces/` }, entries: children }];
  const mounts = (await mountsOf(walk.backup, namespace)).filter(({ mount }) => mount.startsWith(beginning));
  const own = mounts.filter(({ type, entry }) => type !== 'auth/token' && !isBuiltIn(entry));
  for (const table of TABLES) {
    const entries: TreeEntry[] = [];
    for (const mount of own.filter((each) => each.table === table))
      entries.push(await descend(walk, mountEntry(mount), () => contentsOf(walk, mount)));
    lists.push({ request: { namespace, table }, entries });
  }
  const system = mounts.find(({ type }) => type === 'system');
  return system === undefined ? lists : [...lists, ...(await contentsOf(walk, system))];
}

async function namespaceEntry(walk: Walk, parent: string, name: string): Promise<TreeEntry> {
  const entry = { path: parent + name, kind: ENTRY_KINDS.namespace };
  const state = await walk.backup.namespaceState(parent, name);
  return state === 'open' ? descend(walk, entry, () => topOf(walk, parent + name)) : { ...entry, state };
}

function mountEntry(mount: MountInBackup): TreeEntry {
  const { namespace, table, entry, type } = mount;
  const common = { path: namespace + mount.mount, kind: ENTRY_KINDS[table], type: entry.type };
  if (isKvEngine(mount)) return { ...common, engine: engineOf(entry) };
  return kindsOf(type).length > 0 ? common : { ...common, state: 'unlisted' };
}

/** With `--recursive`, adds what is below an entry. */
async function descend(walk: Walk, entry: TreeEntry, list: () => Promise<NameList[]>): Promise<TreeEntry> {
  if (!walk.isRecursive) return entry;
  try {
    return { ...entry, below: await list() };
  } catch (error) {
    return { ...entry, state: asState(error) };
  }
}

/** For `catch`: turns the error of an unreadable entry into its state, so that it does not hide the other entries. */
function asState(error: unknown): EntryState {
  if (error instanceof UnreadableEntry) return 'unreadable';
  throw error;
}

async function contentsOf(walk: Walk, mount: MountInBackup): Promise<NameList[]> {
  return isKvEngine(mount)
    ? [await kvFolder(walk, inEngine(mount, ''))]
    : itemLists(walk, mount, kindsOf(mount.type), '');
}

function inEngine({ namespace, mount, entry }: MountInBackup, name: string): SecretLocation {
  return { namespace, mount, engine: engineOf(entry), name, mountId: entry.uuid };
}

/**
 * Lists a folder of a KV engine, and the secret with the same name if there is one.
 * @param folder empty, or with a trailing slash
 */
async function namesInKv(walk: Walk, mount: MountInBackup, folder: string): Promise<Listed> {
  const below = await kvFolder(walk, inEngine(mount, folder));
  if (folder === '')
    return { lists: [below], ...(below.entries.length === 0 && { note: 'The engine has no secrets.' }) };
  const secret = inEngine(mount, folder.slice(0, -1));
  const entries = (await walk.backup.has(secret)) ? [await secretEntry(walk, secret)] : [];
  return orMissing(walk, [{ request: { folder: inEngine(mount, folderOf(secret.name)) }, entries }, below]);
}

async function kvFolder(walk: Walk, folder: SecretLocation): Promise<NameList> {
  const names = [...(await walk.backup.list(folder)).entries()];
  const entries = new Array<TreeEntry>(names.length);
  const at = (name: string): SecretLocation => ({ ...folder, name: folder.name + name });
  const secrets = names.filter(([, { name }]) => !name.endsWith('/'));
  await forEachConcurrently(secrets, async ([index, { name, metadata }]) => {
    entries[index] = await secretEntry(walk, at(name), metadata);
  });
  // One after the other, so that the requests to a sandbox do not multiply with each level.
  for (const [index, { name }] of names.filter(([, each]) => each.name.endsWith('/'))) {
    const entry = { path: pathOf(at(name)), kind: ENTRY_KINDS.folder };
    entries[index] = await descend(walk, entry, async () => [await kvFolder(walk, at(name))]);
  }
  return { request: { folder }, entries };
}

function pathOf({ namespace, mount, name }: SecretLocation): string {
  return namespace + mount + name;
}

async function secretEntry({ backup }: Walk, secret: SecretLocation, listed?: Metadata): Promise<TreeEntry> {
  const entry = { path: pathOf(secret), kind: ENTRY_KINDS.secret };
  if (secret.engine === 1) return entry;
  const state = await Promise.resolve(listed ?? backup.metadata(secret)).then(
    (metadata) => stateOf(backup, metadata),
    asState,
  );
  return state === undefined ? entry : { ...entry, state };
}

function stateOf(backup: OpenedBackup, metadata: Metadata | undefined): EntryState | undefined {
  if (metadata === undefined) return 'unreadable';
  const latest = metadata.versions[metadata.current_version];
  if (latest === undefined) return 'empty';
  if (latest.destroyed) return 'destroyed';
  return wasDeleted(backup, latest) ? 'deleted' : undefined;
}

/**
 * Lists the items at a path of a mount that is no KV engine. What no kind knows must not pass for missing.
 * @param folder empty, or with a trailing slash
 */
async function namesInOther(walk: Walk, mount: MountInBackup, folder: string): Promise<Listed> {
  const known = kindsOf(mount.type);
  const below = known.filter((kind) => kind.folder.startsWith(folder));
  const kinds = known.filter((kind) => below.includes(kind) || folder.startsWith(kind.folder));
  if (kinds.length === 0) {
    const lists = [{ request: { namespace: mount.namespace, table: mount.table }, entries: [mountEntry(mount)] }];
    return folder === '' ? { lists } : { lists, failure: unlisted(walk, mount, known) };
  }
  const lists = await itemLists(walk, mount, kinds, folder);
  // The folder may have more than its kinds know, such as certificates that are not revoked.
  if (below.length === 0) return orMissing(walk, lists, `is none of the ${nounsOf(kinds)} in the backup`);
  if (areEmpty(lists)) return { lists, note: `The backup has no ${nounsOf(kinds, 'disjunction')} there.` };
  return folder === '' ? { lists, note: `Only ${nounsOf(kinds)} are listed there.` } : { lists };
}

function unlisted({ path }: Walk, mount: MountInBackup, kinds: readonly ItemKind[]): Names['failure'] {
  const place = mount.namespace + mount.mount;
  const cause =
    kinds.length === 0
      ? `the contents of ${place}, of type ${mount.entry.type}, cannot be listed`
      : `only the ${nounsOf(kinds)} of ${place} can be listed`;
  const hint = 'The backup may have it. The command compare, with live, lists what only the backup has.';
  return { code: 'config', message: `${path}: ${cause}`, hint };
}

function nounsOf(kinds: readonly ItemKind[], type: Intl.ListFormatType = 'conjunction'): string {
  return new Intl.ListFormat('en-GB', { type }).format(kinds.map(({ noun: [, many] }) => many));
}

/** The items of some kinds that are at or below a folder of their mount. */
async function itemLists(
  { backup }: Walk,
  mount: MountInBackup,
  kinds: readonly ItemKind[],
  folder: string,
): Promise<NameList[]> {
  const items = await listItems(backup, mount);
  return kinds.map((kind) => {
    const prefix = mount.namespace + mount.mount;
    const names = items
      .filter((item) => item.kind === kind && `${kind.folder}${item.name}/`.startsWith(folder))
      .map(({ name }) => name);
    return {
      request: { list: prefix + (kind.listedAt ?? kind.folder) },
      entries: names.sort().map((name) => ({ path: prefix + kind.folder + name, kind: kind.noun[0] })),
    };
  });
}
