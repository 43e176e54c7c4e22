import { engineOf, isKv } from '../api/kv-engine.ts';
import type { VerifiedArchive } from '../archive/archive.ts';
import { isBuiltIn } from '../archive/lasting-entries.ts';
import type { ReadScope } from '../archive/opened-backup.ts';
import { asFailure, Failure } from '../base/failure.ts';
import { UnknownLayout, WrongKey } from './failures.ts';
import { keyAfter } from './folders.ts';
import { Keyring, type Keys } from './keys.ts';
import { PlainEngine } from './kv/plain-engine.ts';
import { KvSelection, type LatestScope } from './kv/selection.ts';
import { VersionedEngine } from './kv/versioned-engine.ts';
import { isComparedEntry, isCoreEntry, isLastingAuthEntry, isPolicy, NamespaceStorage } from './namespace-storage.ts';
import { OtherEngine } from './other-engine.ts';
import { requireSignedSums } from './signed-sums.ts';
import type { StoredMount } from './tables.ts';
import { Unpacker } from './unpacker.ts';

/** A KV engine of either version. */
export type KvEngine = PlainEngine | VersionedEngine;
/** A secrets engine whose entries are collected. */
export type Engine = KvEngine | OtherEngine;

/** What a scope may keep in memory. A sandbox reads more, since it has the data on disk. */
const MAX_HELD_MIB = 1_024;
/**
 * The beginning of a key: its namespace unless that is the root, and its folder if that can be large. Such a folder is
 * that of a secrets engine, whose UUID is the last group, or has logins, leases or tokens.
 */
const PLACE = /^(namespaces\/[^/]+\/)?(logical\/([^/]+)\/|auth\/|sys\/(?:expire|token\/(?:id|accessor|parent))\/)?/;

/**
 * Keeps those entries of a snapshot that a scope needs. A fault of one engine or namespace matters only if that is read
 * later.
 */
export class Collector {
  /** What is kept of each namespace, by the beginning of its keys. */
  readonly namespaces = new Map<string, NamespaceStorage>();
  /** Whether the scope has the roles of auth methods. */
  readonly hasRoles: boolean;
  readonly #hasAllPolicies: boolean;
  /** The prefixes of the namespaces in which the scope has an engine other than KV. Policies can name its IDs. */
  readonly #withOtherEngines = new Set<string>();
  readonly #scope: ReadScope | LatestScope;
  readonly #keys: Keys;
  readonly #unpacker = new Unpacker();
  /** The secrets engines of the scope, by the beginnings of their keys. */
  readonly #engines = new Map<string, Engine | Failure>();
  /** The secrets engines of the namespace that is being read, by their UUIDs. */
  #mounts: { readonly of: NamespaceStorage; readonly byId: ReadonlyMap<string, StoredMount> } | undefined;
  /** If the last entry was in a large folder: the first key after that, and its engine if the scope needs it. */
  #folderEnd: string | undefined;
  #engine: Engine | undefined;
  #isAmongRoles = false;
  #keyring: Keyring | undefined;
  #held = 0;

  constructor(scope: ReadScope | LatestScope, keys: Keys) {
    this.#scope = scope;
    this.#keys = keys;
    // Any beginning of a path may be a namespace.
    const mayBeIn = (segment: string): boolean => !('path' in scope) || scope.path.split('/').includes(segment);
    this.#hasAllPolicies = mayBeIn('sys') || scope.kind === 'names';
    this.hasRoles = mayBeIn('auth') || (scope.kind === 'names' && scope.isRecursive);
  }

  /** Whether the scope has the policies of a namespace. @param prefix the beginning of its keys */
  hasPoliciesOf(prefix: string): boolean {
    return this.#hasAllPolicies || this.#withOtherEngines.has(prefix);
  }

  /** Whether the scope has the entries of `COMPARED_KINDS`. */
  get hasServerEntries(): boolean {
    return !('path' in this.#scope);
  }

  /** Takes the next entry. */
  add(key: string, value: Buffer): void {
    const engine = this.engineAt(key);
    if (engine !== undefined) this.guarded(engine, () => engine.add(key, value));
    else if (this.#folderEnd === undefined || this.#isAmongRoles) this.#addToNamespace(key, value);
  }

  /** The secrets engine that the next entry belongs to, if the scope needs it and it has no fault. */
  engineAt(key: string): Engine | undefined {
    if (this.#folderEnd !== undefined && key < this.#folderEnd) return this.#engine;
    const [place = '', namespace = '', folder, id] = PLACE.exec(key) ?? [];
    this.#folderEnd = folder && keyAfter(place);
    this.#isAmongRoles = this.hasRoles && folder === 'auth/';
    this.#engine = id === undefined ? undefined : this.#neededEngine(this.storage(namespace), id);
    return this.#engine;
  }

  /** Runs work on an engine. If that fails, it gives up the engine, and returns undefined. */
  guarded<T>(engine: Engine, work: () => T): T | undefined {
    try {
      return work();
    } catch (error) {
      this.#engines.set(engine.input.prefix, asFailure(error));
      this.#engine = undefined;
      return undefined;
    }
  }

  /** What was collected of a mount, or why it cannot be read; undefined if it is built in and not needed. */
  engineOf(storage: NamespaceStorage, mount: StoredMount): Engine | Failure | undefined {
    // Only a comparison reads identities.
    if (isBuiltIn(mount) && (mount.path !== 'identity/' || 'path' in this.#scope)) return undefined;
    const prefix = `${storage.prefix}logical/${mount.uuid}/`;
    return this.#engines.getOrInsertComputed(prefix, () => this.#newEngine(prefix, mount, storage.prefix !== ''));
  }

  /** The tables of the namespace whose keys have a beginning. */
  storage(prefix: string): NamespaceStorage {
    return this.namespaces.getOrInsertComputed(
      prefix,
      () => new NamespaceStorage(prefix, () => this.#requireKeyring(), this.#unpacker),
    );
  }

  /**
   * Checks what only the whole snapshot shows.
   * @param key names the snapshot
   * @throws {Failure} {@link WrongKey}, {@link UnknownLayout}, or `snapshot-unproven`
   */
  end(key: string, archive: VerifiedArchive): void {
    if (this.#openKeyring() === undefined) throw new WrongKey(key, archive);
    requireSignedSums(archive, this.#keys);
    // The identity store always has some entries.
    if (this.#mounts === undefined) throw new UnknownLayout('has no data of secrets engines where it is expected');
  }

  #addToNamespace(key: string, value: Buffer): void {
    const [, namespace = ''] = PLACE.exec(key) ?? [];
    const relative = key.slice(namespace.length);
    const isCompared = this.hasServerEntries && isComparedEntry(relative);
    const isOfPolicies = isPolicy(relative) && this.hasPoliciesOf(namespace);
    if (isCoreEntry(relative) || isOfPolicies || isLastingAuthEntry(relative) || isCompared)
      this.storage(namespace).entries.set(relative, this.#hold(value));
  }

  #neededEngine(storage: NamespaceStorage, id: string): Engine | undefined {
    const mount = this.#mountsOf(storage).get(id);
    const engine = mount && this.engineOf(storage, mount);
    if (engine instanceof Failure || engine?.input.selection.roots.length === 0) return undefined;
    // The engines of a namespace come before its policies.
    if (engine instanceof OtherEngine) this.#withOtherEngines.add(storage.prefix);
    return engine;
  }

  /**
   * The secrets engines of a namespace, by their UUIDs. Nothing is collected of a namespace whose table cannot be read.
   * Reading it later fails for the same reason.
   */
  #mountsOf(storage: NamespaceStorage): ReadonlyMap<string, StoredMount> {
    if (this.#mounts?.of !== storage) {
      let mounts: StoredMount[] = [];
      try {
        mounts = [...storage.table('mounts').values()];
      } catch (error) {
        if (!(error instanceof Failure)) throw error;
      }
      this.#mounts = { of: storage, byId: new Map(mounts.map((mount) => [mount.uuid, mount])) };
    }
    return this.#mounts.byId;
  }

  #newEngine(prefix: string, mount: StoredMount, isInChild: boolean): Engine | Failure {
    const what = isKv(mount) ? 'a KV engine' : 'a secrets engine';
    if (mount.tainted) return new UnknownLayout(`has ${what} that was being disabled or moved`);
    if (isKv(mount) && !['', '1', '2'].includes(mount.options?.version ?? ''))
      return new UnknownLayout('has a KV engine of an unknown version');
    const selection = new KvSelection(this.#scope, mount.path, isInChild);
    const hold = (bytes: Buffer): Buffer => this.#hold(bytes);
    const input = { prefix, mount, selection, keyring: this.#requireKeyring(), hold };
    if (!isKv(mount)) return new OtherEngine(input);
    return engineOf(mount) === 2 ? new VersionedEngine(input) : new PlainEngine(input);
  }

  /** The keyring of the snapshot; undefined if the keys are wrong. */
  #openKeyring(): Keyring | undefined {
    return (this.#keyring ??= Keyring.open(this.storage('').entries, this.#keys));
  }

  #requireKeyring(): Keyring {
    const keyring = this.#openKeyring();
    if (keyring === undefined) throw new Failure('internal', 'the snapshot is read without its keys');
    return keyring;
  }

  #hold(bytes: Buffer): Buffer {
    this.#held += bytes.length;
    if (this.#held > MAX_HELD_MIB * 2 ** 20)
      throw new UnknownLayout(`has more than ${MAX_HELD_MIB} MiB that would have to be kept in memory`);
    return Buffer.from(bytes);
  }
}
