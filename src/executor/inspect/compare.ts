import { hash } from 'node:crypto';
import { type Compared, type DifferencePart, OTHER_ENGINES, PARTS } from '../../api/difference.ts';
import { engineOf, isKv } from '../../api/kv-engine.ts';
import { isBuiltIn } from '../../archive/lasting-entries.ts';
import {
  type Metadata,
  type MountStorage,
  type OpenedBackup,
  UnreadableEntry,
  wasDeleted,
} from '../../archive/opened-backup.ts';
import { withoutFields } from '../../recovery/common/fields.ts';
import type { KvPath } from '../../recovery/common/paths.ts';
import { ITEM_KINDS, kindsOf, pathInMount } from '../../recovery/kinds/kinds.ts';
import { changedSettings } from '../../recovery/kv/settings.ts';
import { listItems, mountIn, type MountInBackup } from './items.ts';
import { walkFolder } from './walk-folder.ts';

/** The names in a backup, each with a short text that changes with what it stands for. */
export interface Contents extends Readonly<Record<DifferencePart | 'password policies', Map<string, string>>> {
  /** The secrets of KV version 2, also deleted ones. */
  readonly histories: Map<string, SecretHistory>;
  /** The items of engines and auth methods, by the categories of {@link Compared.items}. */
  readonly items: Map<string, Map<string, string>>;
  readonly clusterId: string;
  /** The UUIDs of the secrets engines, by their paths. */
  readonly engineIds: Map<string, string>;
  /** Namespaces that cannot be read, with the reason. */
  readonly skipped: Map<string, string>;
  /** Secrets and folders that OpenBao lists but does not return. */
  readonly unreadable: Set<string>;
}

/** What a secret has besides its latest values. */
interface SecretHistory {
  readonly settings: string;
  /** When each version that is not destroyed was written, by its number. */
  readonly versions: ReadonlyMap<string, string>;
  readonly latest: string;
}

/** Lists everything in a backup, in all its namespaces. Values are read only to see whether they have changed. */
export async function contentsOf(backup: OpenedBackup): Promise<Contents> {
  const parts = Object.fromEntries(PARTS.map((part) => [part, new Map()])) as Record<
    DifferencePart,
    Map<string, string>
  >;
  const found = {
    ...parts,
    'password policies': new Map<string, string>(),
    histories: new Map<string, SecretHistory>(),
    items: new Map<string, Map<string, string>>(),
    clusterId: backup.clusterId,
    engineIds: new Map<string, string>(),
    skipped: new Map<string, string>(),
    unreadable: new Set<string>(),
  };
  await addNamespace(backup, '', found);
  return found;
}

async function addNamespace(backup: OpenedBackup, namespace: string, found: Contents): Promise<void> {
  // The UUID shows a mount that was disabled and enabled again, which has lost its data.
  for (const [path, entry] of await backup.mounts(namespace, 'auth')) {
    if (path === 'token/') continue;
    found['auth methods'].set(namespace + path, `${entry.type} ${entry.uuid}`);
    await addItems(backup, mountIn(namespace, 'auth', [path, entry]), found);
  }
  for (const [name, text] of await backup.policies(namespace, 'acl')) {
    // Whether its writes need check-and-set changes nothing that it grants.
    const settings = withoutFields(await backup.policySettings(namespace, name), ['cas_required']);
    found.policies.set(namespace + name, jsonHash([text, settings]));
  }
  for (const [name, text] of await backup.policies(namespace, 'password'))
    found['password policies'].set(namespace + name, jsonHash(text));
  await addEngines(backup, namespace, found);
  for (const name of await backup.namespaces(namespace)) {
    found.namespaces.set(namespace + name, '');
    const state = await backup.namespaceState(namespace, name);
    if (state === 'open') await addNamespace(backup, namespace + name, found);
    else found.skipped.set(namespace + name, state);
  }
}

async function addEngines(backup: OpenedBackup, namespace: string, found: Contents): Promise<void> {
  for (const [mount, entry] of await backup.mounts(namespace, 'mounts')) {
    if (isBuiltIn(entry)) continue;
    const engine = engineOf(entry);
    found['secrets engines'].set(namespace + mount, `${entry.type} ${engine} ${entry.uuid}`);
    if (entry.uuid !== undefined) found.engineIds.set(namespace + mount, entry.uuid);
    if (isKv(entry)) await addSecrets(backup, { namespace, mount, engine, name: '' }, found);
    else await addItems(backup, mountIn(namespace, 'mounts', [mount, entry]), found);
  }
}

async function addItems(backup: OpenedBackup, mount: MountInBackup, found: Contents): Promise<void> {
  const prefix = mount.namespace + mount.mount;
  const add = (category: string, name: string, value: unknown): void => {
    found.items.set(category, (found.items.get(category) ?? new Map<string, string>()).set(name, jsonHash(value)));
  };
  try {
    for (const item of await listItems(backup, mount)) add(item.kind.noun[1], prefix + pathInMount(item), item.fields);
    if (mount.table === 'mounts' && kindsOf(mount.type).length === 0)
      add(OTHER_ENGINES, prefix, await digestsOf(await backup.storage(mount.namespace, 'mounts', mount.path)));
  } catch (error) {
    if (!(error instanceof UnreadableEntry)) throw error;
    found.unreadable.add(prefix);
  }
}

async function digestsOf(storage: MountStorage): Promise<[key: string, digest: string][]> {
  const digests: [string, string][] = [];
  for (const key of storage.keys.toSorted()) digests.push([key, hash('sha256', (await storage.read(key)) ?? '')]);
  return digests;
}

async function addSecrets(backup: OpenedBackup, engine: KvPath, found: Contents): Promise<void> {
  const prefix = engine.namespace + engine.mount;
  const unreadable = await walkFolder(backup, engine, async (secret, name, listed) => {
    const metadata = secret.engine === 2 ? (listed ?? (await backup.metadata(secret))) : undefined;
    if (metadata !== undefined) found.histories.set(prefix + name, historyOf(metadata));
    const values = await (secret.engine === 2
      ? latestValues(backup, secret, metadata)
      : backup.readPlain(secret).then((data) => data ?? ''));
    if (values !== undefined) found.secrets.set(prefix + name, jsonHash(values));
  });
  for (const name of unreadable) found.unreadable.add(prefix + name);
}

function historyOf(metadata: Metadata): SecretHistory {
  const kept = Object.entries(metadata.versions).filter(([, { destroyed }]) => !destroyed);
  return {
    settings: JSON.stringify(changedSettings(metadata)),
    versions: new Map(kept.map(([number, { created_time: time }]) => [number, time])),
    latest: String(metadata.current_version),
  };
}

/**
 * Reads the latest values of a secret; undefined if they were deleted or destroyed. A recovered secret has these values
 * under another number and time.
 */
async function latestValues(backup: OpenedBackup, secret: KvPath, metadata: Metadata | undefined): Promise<unknown> {
  const latest = metadata?.versions[metadata.current_version];
  if (metadata === undefined || latest === undefined) return undefined;
  if (latest.destroyed || wasDeleted(backup, latest)) return undefined;
  return await backup.readVersion(secret, metadata.current_version, latest);
}

function jsonHash(value: unknown): string {
  return hash('sha256', JSON.stringify(value ?? ''));
}

/**
 * What was added, removed and changed from one backup to a later one. What cannot be read in one of them is left out of
 * both.
 */
export function compareContents(older: Contents, newer: Contents): Omit<Compared, 'from' | 'to'> {
  const skipped = [...new Map([...older.skipped, ...newer.skipped])].map(([namespace, reason]) => ({
    namespace,
    reason,
  }));
  const isCompared = (name: string): boolean =>
    !skipped.some(({ namespace }) => name !== namespace && name.startsWith(namespace));
  const unreadable = [...older.unreadable.union(newer.unreadable)].toSorted();
  const isReadable = (name: string): boolean =>
    isCompared(name) && !unreadable.some((path) => name === path || (path.endsWith('/') && name.startsWith(path)));
  const parts = PARTS.map((part) => [
    part,
    differenceOf(older[part], newer[part], part === 'secrets' ? isReadable : isCompared),
  ]);
  const histories = [...older.histories.keys()].filter(isReadable).toSorted();
  const hasOtherSettings = (name: string): boolean =>
    newer.histories.has(name) && newer.histories.get(name)?.settings !== older.histories.get(name)?.settings;
  const engines = [...new Set([...older.engineIds.keys(), ...newer.engineIds.keys()])].filter(isCompared);
  const [from, to] = [older.clusterId, newer.clusterId];
  return {
    ...(from !== to && { clusters: { from, to } }),
    parts: Object.fromEntries(parts) as Compared['parts'],
    moreParts: {
      'password policies': differenceOf(older['password policies'], newer['password policies'], isCompared),
      'metadata of secrets': { added: [], removed: [], changed: histories.filter(hasOtherSettings) },
      'versions of secrets': {
        added: [],
        removed: histories.flatMap((name) => lostVersions(name, older, newer)),
        changed: [],
      },
    },
    items: compareItems(older, newer, isReadable),
    engineIds: Object.fromEntries(
      engines.toSorted().map((path) => [path, { from: older.engineIds.get(path), to: newer.engineIds.get(path) }]),
    ),
    skipped,
    unreadable,
  };
}

/**
 * Compares the items of two backups, by category. Among other engines, only changes count: an engine that only one
 * backup has is listed as a secrets engine already.
 */
function compareItems(older: Contents, newer: Contents, isCompared: (name: string) => boolean): Compared['items'] {
  const none = new Map<string, string>();
  const differences = [...ITEM_KINDS.map(({ noun }) => noun[1]), OTHER_ENGINES].map((category) => {
    const all = differenceOf(older.items.get(category) ?? none, newer.items.get(category) ?? none, isCompared);
    return [category, category === OTHER_ENGINES ? { ...all, added: [], removed: [] } : all] as const;
  });
  // The reader leaves out unchanged items, so an empty category would depend on how the backups were opened.
  return Object.fromEntries(differences.filter(([, names]) => Object.values(names).flat().length > 0));
}

function differenceOf(
  before: ReadonlyMap<string, string>,
  after: ReadonlyMap<string, string>,
  isCompared: (name: string) => boolean,
): Compared['parts'][DifferencePart] {
  const names = [...new Set([...before.keys(), ...after.keys()])].filter(isCompared).toSorted();
  return {
    added: names.filter((name) => !before.has(name)),
    removed: names.filter((name) => !after.has(name)),
    changed: names.filter((name) => before.has(name) && after.has(name) && before.get(name) !== after.get(name)),
  };
}

/**
 * The versions of a secret that only the older backup has, as one entry. A secret that is listed as removed needs none.
 */
function lostVersions(name: string, older: Contents, newer: Contents): string[] {
  const [before, after] = [older.histories.get(name), newer.histories.get(name)];
  const values = older.secrets.get(name);
  if (before === undefined || (values !== undefined && after === undefined)) return [];
  const isBack = values !== undefined && values === newer.secrets.get(name);
  const lost = [...before.versions]
    .filter(([number, time]) => after?.versions.get(number) !== time && !(isBack && number === before.latest))
    .map(([number]) => number);
  return lost.length === 0 ? [] : [`${name}: ${lost.join(', ')}`];
}
