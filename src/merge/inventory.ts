/** What one snapshot has: its namespaces, and their mounts. */
import { malformedSnapshot, UnknownLayout } from '../reader/failures.ts';
import type { Keyring } from '../reader/keys.ts';
import { type ChildNamespace, NamespaceStorage } from '../reader/namespace-storage.ts';
import type { StoredMount } from '../reader/tables.ts';
import { Unpacker } from '../reader/unpacker.ts';
import { namespacePrefixOf } from './parts.ts';
import type { SnapshotSurvey } from './survey.ts';

/** A secrets engine or an auth method. */
export interface PlacedMount {
  readonly row: StoredMount;
  readonly table: 'mounts' | 'auth';
  /** Its path in the API, from the root namespace. */
  readonly path: string;
  /** The beginning of the keys of its entries. */
  readonly folder: string;
  readonly namespace: Pick<PlacedNamespace, 'storage'>;
}

/** A namespace. */
export interface PlacedNamespace {
  /** With its final slash; empty for the root namespace. */
  readonly path: string;
  readonly uuid: string;
  readonly storage: NamespaceStorage;
  /** Why nothing is known of its mounts and children. */
  readonly closed: 'OwnSeal' | 'BeingDeleted' | undefined;
  /** Whether its API is locked, and with it that of all namespaces below it. */
  readonly isLocked: boolean;
  readonly mounts: readonly PlacedMount[];
  readonly children: readonly PlacedNamespace[];
}

/** One side of a merge. */
export class SnapshotInventory {
  readonly survey: SnapshotSurvey;
  readonly keyring: Keyring;
  readonly root: PlacedNamespace;
  /** The namespaces that can be read, each before those below it. */
  readonly namespaces: readonly PlacedNamespace[];
  /** The mounts of all namespaces, by their UUIDs. */
  readonly mounts = new Map<string, PlacedMount>();
  readonly #storages = new Map<string, NamespaceStorage>();
  readonly #unpacker = new Unpacker();

  /** @throws {Failure} {@link UnknownLayout}, or `snapshot-unproven` for a table that the keyring does not decrypt */
  constructor(survey: SnapshotSurvey, keyring: Keyring) {
    this.survey = survey;
    this.keyring = keyring;
    for (const [key, value] of survey.held) {
      const prefix = namespacePrefixOf(key);
      this.#storage(prefix).entries.set(key.slice(prefix.length), value);
    }
    this.root = this.#place({ path: '', uuid: '', tainted: false, unlock_key: '' });
    this.namespaces = openNamespacesIn(this.root);
    // The identity store always has some entries.
    if (!survey.parts.has(identityFolderOf(this.root)))
      throw new UnknownLayout('has no data of secrets engines where it is expected');
  }

  /** Whether the servers log their requests. */
  get hasAuditDevice(): boolean {
    return this.root.storage.table('audit').size > 0;
  }

  /**
   * Decrypts an entry, by default one that the survey has kept.
   * @throws {Failure} `snapshot-unproven`
   */
  plaintext(key: string, value = this.survey.held.get(key)): Buffer {
    const plaintext = value && this.keyring.decrypt(key, value);
    if (plaintext !== undefined) return plaintext;
    const mount = this.mounts.values().find(({ folder }) => key.startsWith(folder));
    throw malformedSnapshot(`has an entry${mount ? ` of ${mount.path}` : ''} that its keyring does not decrypt`).with({
      hint: 'A partial restore leaves out no entry. Use another backup.',
    });
  }

  #storage(prefix: string): NamespaceStorage {
    return this.#storages.getOrInsertComputed(
      prefix,
      () => new NamespaceStorage(prefix, () => this.keyring, this.#unpacker),
    );
  }

  #place({ path, uuid, tainted, unlock_key: unlockKey }: ChildNamespace): PlacedNamespace {
    const storage = this.#storage(uuid === '' ? '' : `namespaces/${uuid}/`);
    const namespace = { path, uuid, storage, isLocked: unlockKey !== '' };
    if (tainted || storage.hasOwnSeal)
      return { ...namespace, closed: tainted ? 'BeingDeleted' : 'OwnSeal', mounts: [], children: [] };
    const mounts = (['mounts', 'auth'] as const).flatMap((table) =>
      Array.from(storage.table(table).values(), (row) => ({
        row,
        table,
        namespace,
        path: `${path}${table === 'auth' ? 'auth/' : ''}${row.path}`,
        folder: `${storage.prefix}${table === 'auth' ? 'auth' : 'logical'}/${row.uuid}/`,
      })),
    );
    for (const mount of mounts) {
      if (this.mounts.has(mount.row.uuid)) throw new UnknownLayout('has two mounts with one UUID');
      this.mounts.set(mount.row.uuid, mount);
    }
    const children = storage.children().map((child) => this.#place(child));
    return { ...namespace, closed: undefined, mounts, children };
  }
}

function openNamespacesIn(namespace: PlacedNamespace): PlacedNamespace[] {
  return namespace.closed === undefined ? [namespace, ...namespace.children.flatMap(openNamespacesIn)] : [];
}

/** The backup, and a fresh snapshot of the live data. */
export interface MergeSides<T = SnapshotInventory> {
  readonly backup: T;
  readonly live: T;
}

/** The folder of a namespace's identity store. @throws {UnknownLayout} */
export function identityFolderOf({ path, mounts }: PlacedNamespace): string {
  const store = mounts.find((mount) => mount.path === `${path}identity/`);
  if (store === undefined) throw new UnknownLayout('has a namespace without an identity store');
  return store.folder;
}

/** The whole keys of a namespace's kept entries in a folder. @param folder with the prefix of the namespace */
export function keysBelow({ storage }: Pick<PlacedNamespace, 'storage'>, folder: string): string[] {
  const relative = folder.slice(storage.prefix.length);
  return [...storage.entries.keys().filter((key) => key.startsWith(relative))].map((key) => storage.prefix + key);
}
