/** Lists all names in a backup, for a comparison. */
import { hash } from 'node:crypto';
import { type DifferencePart, OTHER_ENGINES, SERVER_OBJECTS, SSH_AND_TOTP_KEYS } from '../../api/difference.ts';
import { engineOf, isKv } from '../../api/kv-engine.ts';
import { beforePlaceholder, PRIVATE_KEYS } from '../../archive/engine-storage.ts';
import { isBuiltIn } from '../../archive/lasting-entries.ts';
import {
  type Metadata,
  type MountStorage,
  type OpenedBackup,
  UnreadableEntry,
  type Values,
  wasDeleted,
} from '../../archive/opened-backup.ts';
import { withoutFields } from '../../recovery/common/fields.ts';
import type { KvPath } from '../../recovery/common/paths.ts';
import { kindsOf, pathInMount } from '../../recovery/kinds/kinds.ts';
import { transitKey } from '../../recovery/kinds/transit/key.ts';
import { changedSettings } from '../../recovery/kv/settings.ts';
import { namespaceIdOf } from './all-mounts.ts';
import { readIdentityNames } from './identities.ts';
import { itemsIn, itemSourceOf, mountIn, type MountInBackup } from './items.ts';
import { readServerObjects } from './server-objects.ts';
import { walkFolder } from './walk-folder.ts';

/** The categories of a comparison that are lists of names. The others are derived from the histories of secrets. */
export type ListedPart = Exclude<DifferencePart, 'metadata of secrets' | 'versions of secrets'>;

/** The names in a backup, each with a short text that changes with what it stands for. */
export interface Contents extends Readonly<Record<ListedPart, Map<string, string>>> {
  /** The secrets of KV version 2, also deleted ones. */
  readonly histories: Map<string, SecretHistory>;
  /** The items of engines and auth methods, by the categories of `Compared.items`. */
  readonly items: Map<string, Map<string, string>>;
  readonly clusterId: string;
  /** The UUIDs of the secrets engines, by their paths. */
  readonly engineIds: Map<string, string>;
  /** All mounts, by their paths from the root namespace. */
  readonly mounts: Map<string, MountInBackup>;
  /** See {@link namespaceIdOf}. */
  readonly namespaceIds: Map<string, string | undefined>;
  /** The fields of transit keys, by their paths. */
  readonly transitKeys: Map<string, Values>;
  /** The paths of the keys that `recover` refuses, such as external ones. */
  readonly unrecoverable: Set<string>;
  /** The keys of the entries of each engine that no kind knows, by its path. */
  readonly storedKeys: Map<string, ReadonlySet<string>>;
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
  const found = {
    namespaces: new Map<string, string>(),
    'secrets engines': new Map<string, string>(),
    'auth methods': new Map<string, string>(),
    policies: new Map<string, string>(),
    secrets: new Map<string, string>(),
    'password policies': new Map<string, string>(),
    histories: new Map<string, SecretHistory>(),
    items: new Map<string, Map<string, string>>(),
    clusterId: backup.clusterId,
    engineIds: new Map<string, string>(),
    mounts: new Map<string, MountInBackup>(),
    namespaceIds: new Map<string, string | undefined>(),
    transitKeys: new Map<string, Values>(),
    unrecoverable: new Set<string>(),
    storedKeys: new Map<string, ReadonlySet<string>>(),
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
    await addMount(backup, mountIn(namespace, 'auth', [path, entry]), found);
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
  found.namespaceIds.set(namespace, await namespaceIdOf(backup, namespace));
}

async function addEngines(backup: OpenedBackup, namespace: string, found: Contents): Promise<void> {
  for (const [mount, entry] of await backup.mounts(namespace, 'mounts')) {
    await addMount(backup, mountIn(namespace, 'mounts', [mount, entry]), found);
    if (isBuiltIn(entry)) continue;
    const engine = engineOf(entry);
    found['secrets engines'].set(namespace + mount, `${entry.type} ${engine} ${entry.uuid}`);
    if (entry.uuid !== undefined) found.engineIds.set(namespace + mount, entry.uuid);
    if (isKv(entry)) await addSecrets(backup, { namespace, mount, engine, name: '' }, found);
  }
}

/** Adds a mount, with all in it that is neither a KV secret nor a policy. */
async function addMount(backup: OpenedBackup, mount: MountInBackup, found: Contents): Promise<void> {
  const prefix = mount.namespace + mount.mount;
  found.mounts.set(prefix, mount);
  try {
    if (mount.type === 'identity') {
      for (const { category, path, id } of await readIdentityNames(backup, mount.namespace))
        addItem(found, category, path, id);
      for (const path of await readServerObjects(backup, mount.namespace)) addItem(found, SERVER_OBJECTS, path, '');
    } else if (!isBuiltIn(mount.entry) && !isKv(mount.entry)) await addItems(backup, mount, found);
  } catch (error) {
    if (!(error instanceof UnreadableEntry)) throw error;
    found.unreadable.add(prefix);
  }
}

function addItem({ items }: Contents, category: string, path: string, value: unknown): void {
  items.set(category, (items.get(category) ?? new Map<string, string>()).set(path, jsonHash(value)));
}

async function addItems(backup: OpenedBackup, mount: MountInBackup, found: Contents): Promise<void> {
  const prefix = mount.namespace + mount.mount;
  if (kindsOf(mount.type).length > 0) return addKnownItems(backup, mount, found);
  if (mount.table === 'auth') return;
  const digests = await digestsOf(await backup.storage(mount.namespace, 'mounts', mount.path));
  addItem(found, OTHER_ENGINES, prefix, digests);
  found.storedKeys.set(prefix, new Set(digests.map(([key]) => key)));
  const patterns = Object.entries(PRIVATE_KEYS).flatMap(([type, keys]) =>
    type === mount.type ? Object.keys(keys) : [],
  );
  for (const [key, digest] of digests)
    if (patterns.some((each) => key.startsWith(beforePlaceholder(each))))
      addItem(found, SSH_AND_TOTP_KEYS, prefix + key, digest);
}

async function addKnownItems(backup: OpenedBackup, mount: MountInBackup, found: Contents): Promise<void> {
  const source = await itemSourceOf(backup, mount);
  for (const item of await itemsIn(source, mount)) {
    const { kind, name, fields } = item;
    const path = mount.namespace + mount.mount + pathInMount(item);
    addItem(found, kind.noun[1], path, fields);
    if (kind === transitKey) found.transitKeys.set(path, fields);
    if (kind.hasPrivateKeys !== true) continue;
    await kind.read(source, name).catch((error: unknown) => {
      if (!(error instanceof UnreadableEntry)) throw error;
      found.unrecoverable.add(path);
    });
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
