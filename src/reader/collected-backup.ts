import type { PolicySettings } from '../api/policy-settings.ts';
import type { SecretLocation } from '../api/recovered.ts';
import {
  type ListedName,
  type Metadata,
  type Mount,
  type MountStorage,
  type NamespaceState,
  type OpenedBackup,
  type TableName,
  UnreadableEntry,
  type Values,
} from '../archive/opened-backup.ts';
import { Failure } from '../base/failure.ts';
import type { Collector, Engine, KvEngine } from './collector.ts';
import { UnknownLayout } from './failures.ts';
import { compareNames, type Folders, foldersOf } from './folders.ts';
import { PlainEngine } from './kv/plain-engine.ts';
import { VersionedEngine } from './kv/versioned-engine.ts';
import { mountStorage } from './mount-storage.ts';
import type { ChildNamespace, NamespaceStorage } from './namespace-storage.ts';
import { OtherEngine } from './other-engine.ts';
import { asAuditDevice, asMount, type StoredAuditDevice } from './tables.ts';

type EnginePath = Pick<SecretLocation, 'namespace' | 'mount'>;

/** A backup that the reader has opened: what a {@link Collector} has kept of a whole snapshot, decrypted on demand. */
export class CollectedBackup implements OpenedBackup {
  readonly clusterId: string;
  readonly time: Date;
  readonly #collector: Collector;
  readonly #folders = new Map<KvEngine, Folders>();
  #namespaceFolders: Folders | undefined;
  #children: ReadonlyMap<string, ChildNamespace> | undefined;

  /** @throws {Failure} {@link UnknownLayout} or `snapshot-unproven`, as each method may */
  constructor(collector: Collector, time: Date) {
    this.#collector = collector;
    this.time = time;
    this.clusterId = this.#storage('').clusterId();
  }

  /** See {@link OpenedBackup}. */
  namespaces(parent: string): Promise<string[]> {
    return Promise.try(() => {
      this.#namespaceFolders ??= foldersOf(this.#allChildren().keys());
      return [...(this.#namespaceFolders.get(parent) ?? [])].sort(compareNames);
    });
  }

  /** See {@link OpenedBackup}. */
  namespaceState(parent: string, name: string): Promise<NamespaceState> {
    return Promise.try(() => {
      const child = this.#child(parent + name);
      if (child.tainted) throw new UnknownLayout('has a namespace that was being deleted');
      if (child.unlock_key !== '') return 'locked';
      return this.#storage(child.path).hasOwnSeal ? 'sealed' : 'open';
    });
  }

  /** See {@link OpenedBackup}. */
  mounts(namespace: string, table: TableName): Promise<[string, Mount][]> {
    return Promise.try(() =>
      Array.from(this.#storage(namespace).table(table), ([path, mount]): [string, Mount] => [
        path,
        asMount(mount, table),
      ]),
    );
  }

  /** The audit devices by their paths. A sandbox has none, so only the reader shows them. */
  auditDevices(): Promise<[string, StoredAuditDevice][]> {
    return Promise.try(() =>
      Array.from(this.#storage('').table('audit'), ([path, device]): [string, StoredAuditDevice] => [
        path,
        asAuditDevice(device),
      ]),
    );
  }

  /** See {@link OpenedBackup}. */
  policies(namespace: string, kind: 'acl' | 'password'): Promise<Map<string, string>> {
    return Promise.try(() => this.#withPolicies(namespace).policies(kind, this.time));
  }

  /** See {@link OpenedBackup}. */
  policySettings(namespace: string, name: string): Promise<PolicySettings> {
    return Promise.try(() => this.#withPolicies(namespace).policySettings(name));
  }

  unknownPolicyFields(namespace: string, name: string): string[] {
    return this.#withPolicies(namespace).unknownPolicyFields(name);
  }

  /** See {@link OpenedBackup}. */
  list(folder: SecretLocation): Promise<ListedName[]> {
    return Promise.try(() => {
      const engine = this.#engineWith(folder, 'a folder');
      const folders = this.#folders.getOrInsertComputed(engine, () => foldersOf(engine.secrets.keys()));
      return [...(folders.get(folder.name) ?? [])].sort(compareNames).map((name) => ({ name }));
    });
  }

  /** See {@link OpenedBackup}. */
  has(secret: SecretLocation): Promise<boolean> {
    return Promise.try(() => this.#engineWith(secret, 'a secret').secrets.has(secret.name));
  }

  /** See {@link OpenedBackup}. */
  config(engine: SecretLocation): Promise<Record<string, unknown>> {
    return Promise.try(() => this.#engineOfKind(engine, VersionedEngine).config());
  }

  /** See {@link OpenedBackup}. */
  metadata(secret: SecretLocation): Promise<Metadata | undefined> {
    return Promise.try(() => {
      const engine = this.#engineOfKind(secret, VersionedEngine);
      if (!engine.input.selection.covers(secret.name)) throw outsideScope('a secret');
      if (!engine.secrets.has(secret.name)) return undefined;
      return engine.metadata(secret.name) ?? unreadable(engine, secret, 'its metadata is damaged');
    });
  }

  /** See {@link OpenedBackup}. */
  readPlain(secret: SecretLocation): Promise<Values | undefined> {
    return Promise.try(() => {
      const engine = this.#engineOfKind(secret, PlainEngine);
      if (!engine.input.selection.needsValues(secret.name)) throw outsideScope('a secret');
      if (!engine.secrets.has(secret.name)) return undefined;
      return engine.read(secret.name) ?? unreadable(engine, secret, 'its values are damaged');
    });
  }

  /** See {@link OpenedBackup}. */
  readVersion(secret: SecretLocation, version: number): Promise<Values> {
    return Promise.try(() => {
      const engine = this.#engineOfKind(secret, VersionedEngine);
      if (!engine.covers(secret.name, version)) throw outsideScope('a version');
      const problem = `the values of version ${version} are missing or damaged`;
      return engine.read(secret.name, version) ?? unreadable(engine, secret, problem);
    });
  }

  /** See {@link OpenedBackup}. */
  storage(namespace: string, table: TableName, path: string): Promise<MountStorage> {
    return Promise.try(() => {
      if (table === 'mounts') {
        const { input, entries } = this.#engineOfKind({ namespace, mount: path }, OtherEngine);
        return mountStorage({ ...input, entries });
      }
      const storage = this.#storage(namespace);
      const mount = storage.table('auth').get(path);
      if (mount === undefined || !this.#collector.hasRoles) throw outsideScope('an auth method');
      return mountStorage({ ...storage.rolesOf(mount), mount });
    });
  }

  /** See {@link OpenedBackup}. */
  serverEntries(namespace: string, folder: string): Promise<MountStorage> {
    return Promise.try(() => {
      if (!this.#collector.hasServerEntries) throw outsideScope('an object of the server');
      const entries = this.#storage(namespace).plaintextsIn(folder);
      return { keys: [...entries.keys()], read: (key) => Promise.resolve(entries.get(key)) };
    });
  }

  #storage(namespace: string): NamespaceStorage {
    return this.#collector.storage(namespace === '' ? '' : prefixOf(this.#child(namespace)));
  }

  #withPolicies(namespace: string): NamespaceStorage {
    const storage = this.#storage(namespace);
    if (!this.#collector.hasPoliciesOf(storage.prefix)) throw outsideScope('a policy');
    return storage;
  }

  #child(path: string): ChildNamespace {
    const child = this.#allChildren().get(path);
    if (child === undefined) throw outsideScope('a namespace');
    return child;
  }

  /** All namespaces by their paths, as far as no seal of their own hides them. */
  #allChildren(): ReadonlyMap<string, ChildNamespace> {
    if (this.#children !== undefined) return this.#children;
    const children = new Map<string, ChildNamespace>();
    const reached = new Set([this.#collector.storage('')]);
    for (const parent of reached) {
      for (const child of parent.hasOwnSeal ? [] : parent.children()) {
        children.set(child.path, child);
        reached.add(this.#collector.storage(prefixOf(child)));
      }
    }
    if (this.#collector.namespaces.values().some((each) => !reached.has(each) && each.hasReadableTables))
      throw new UnknownLayout('has a namespace that its parent does not list');
    this.#children = children;
    return children;
  }

  #engine({ namespace, mount: path }: EnginePath): Engine {
    const storage = this.#storage(namespace);
    const mount = storage.table('mounts').get(path);
    const engine = (mount && this.#collector.engineOf(storage, mount)) ?? outsideScope('a secrets engine');
    if (engine instanceof Failure) throw engine;
    return engine;
  }

  /** The KV engine that has collected the names at a location. */
  #engineWith(location: SecretLocation, what: string): KvEngine {
    const engine = this.#engine(location);
    if (engine instanceof OtherEngine || !engine.input.selection.covers(location.name)) throw outsideScope(what);
    return engine;
  }

  #engineOfKind<T extends Engine>(location: EnginePath, kind: new (...input: never[]) => T): T {
    const engine = this.#engine(location);
    if (!(engine instanceof kind) || engine.input.selection.roots.length === 0) throw outsideScope('a secrets engine');
    return engine;
  }
}

function prefixOf({ uuid }: ChildNamespace): string {
  return `namespaces/${uuid}/`;
}

/** The failure for a request outside the scope. What was not collected must not pass for missing. */
function outsideScope(what: string): Failure {
  return new Failure('internal', `${what} was requested that is outside the scope in which the backup was opened`);
}

function unreadable({ input }: KvEngine, { namespace, mount, name }: SecretLocation, problem: string): never {
  // Vault Enterprise encrypts the entries of such an engine a second time, with its seal.
  if (input.mount.seal_wrap) throw new UnknownLayout('has an entry that may be encrypted by the seal');
  throw new UnreadableEntry(`${namespace}${mount}${name}: ${problem}`);
}
