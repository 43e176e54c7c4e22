import { hash } from 'node:crypto';
import { posix } from 'node:path';
import { type Metadata, type Values, wasDeleted } from '../../archive/opened-backup.ts';
import { malformedSnapshot, UnknownLayout } from '../failures.ts';
import { keyAfter } from '../folders.ts';
import { EncryptedNames } from './encrypted-names.ts';
import { type EngineInput, valuesIn } from './engine.ts';
import { dataOfVersion, parseConfig, StoredMetadata } from './messages.ts';
import { isBelowAny } from './selection.ts';

/**
 * The entries of an engine, in the order in which a snapshot has them. Each comes before those that it helps to find.
 */
const NAME_KEY = 'archive/metadata';
const CONFIG = 'config';
const METADATA = 'metadata/';
const SALT = 'salt';
const VERSIONS = 'versions/';
/**
 * A copy of the key of the names, and the state of the upgrade. An upgrade that is under way shows in entries of
 * version 1.
 */
const UNUSED = ['policy/metadata', 'upgrading'];

interface KnownNames {
  readonly cipher: EncryptedNames;
  readonly isKept: (path: string) => boolean;
}

/** What a scope needs of a KV engine of version 2. */
export class VersionedEngine {
  readonly input: EngineInput;
  /** The decrypted metadata by the secrets' names; undefined if it cannot be read. */
  readonly secrets = new Map<string, Buffer | undefined>();
  /** The beginning of all its keys. */
  readonly #folder: string;
  readonly #folderEnd: string;
  readonly #settings = new Map<string, Buffer>();
  /**
   * The encrypted values of the versions that are needed, by their paths in `versions/`; undefined until they are met.
   */
  readonly #versions = new Map<string, Buffer | undefined>();
  /** In a comparison: the paths of the other versions of its secrets. */
  readonly #olderVersions = new Set<string>();
  #names: KnownNames | undefined;

  constructor(input: EngineInput) {
    this.input = input;
    this.#folder = `${input.prefix}${input.mount.backend_aware_uuid}/`;
    this.#folderEnd = keyAfter(this.#folder);
  }

  /**
   * Takes one of its entries.
   * @throws {UnknownLayout}
   */
  add(key: string, value: Buffer): void {
    if (key < this.#folder || key >= this.#folderEnd)
      throw new UnknownLayout('has a KV engine in the middle of its upgrade to version 2');
    const path = key.slice(this.#folder.length);
    if (path.startsWith(VERSIONS)) this.#addVersion(path.slice(VERSIONS.length), value);
    else if (path.startsWith(METADATA)) this.#addMetadata(path.slice(METADATA.length), key, value);
    else if ([NAME_KEY, CONFIG, SALT].includes(path)) this.#addSetting(path, key, value);
    else if (!UNUSED.includes(path)) throw new UnknownLayout('has a KV engine of version 2 with unknown entries');
  }

  /** Whether an entry is the metadata of a secret that is deleted at both times, or at neither. */
  isSameAt(key: string, value: Buffer, times: readonly [Date, Date]): boolean {
    if (!key.startsWith(METADATA, this.#folder.length)) return false;
    const plaintext = this.input.keyring.decrypt(key, value);
    if (plaintext === undefined) return false;
    const state = { deletion_time: new StoredMetadata(plaintext).latestDeletionTime };
    return wasDeleted({ time: times[0] }, state) === wasDeleted({ time: times[1] }, state);
  }

  /** In a comparison: whether an entry is a version that belongs to none of its {@link secrets}. */
  isStrayVersion(key: string): boolean {
    if (!key.startsWith(VERSIONS, this.#folder.length)) return false;
    const path = key.slice(this.#folder.length + VERSIONS.length);
    return !this.#versions.has(path) && !this.#olderVersions.has(path);
  }

  /** Its settings, as the API shows them. */
  config(): Record<string, unknown> {
    return parseConfig(this.#settings.get(CONFIG));
  }

  /** The metadata of one of its {@link secrets}; undefined if it cannot be read. */
  metadata(name: string): Metadata | undefined {
    const stored = this.secrets.get(name);
    return stored && new StoredMetadata(stored).forApi();
  }

  /** Whether the values of a version were collected, if the snapshot has them. */
  covers(name: string, version: number): boolean {
    return !this.#settings.has(SALT) || this.#versions.has(this.#pathOf(name, version));
  }

  /** The values of a version of one of its {@link secrets}; undefined if they are missing, or cannot be read. */
  read(name: string, version: number): Values | undefined {
    const stored = this.secrets.get(name);
    for (const spelling of stored === undefined ? [] : spellingsOf(name, new StoredMetadata(stored))) {
      const path = this.#pathOf(spelling, version);
      const value = this.#versions.get(path);
      const plaintext = value && this.input.keyring.decrypt(this.#folder + VERSIONS + path, value);
      if (plaintext !== undefined) return valuesIn(dataOfVersion(plaintext));
    }
    return undefined;
  }

  #addSetting(path: string, key: string, value: Buffer): void {
    const plaintext = this.input.keyring.decrypt(key, value);
    if (plaintext === undefined) throw malformedSnapshot('has a KV engine whose settings its keyring does not decrypt');
    this.#settings.set(path, plaintext);
    if (path === SALT) this.#expectVersions();
  }

  #addMetadata(path: string, key: string, value: Buffer): void {
    this.#names ??= this.#learnNames(path);
    if (!this.#names.isKept(path)) return;
    const plaintext = this.input.keyring.decrypt(key, value);
    const name = plaintext === undefined ? this.#names.cipher.decrypt(path) : listedName(plaintext);
    // The metadata repeats the name in its key, which is quicker to read.
    if (name === undefined || this.secrets.has(name) || !isBelowAny(name, this.input.selection.roots))
      throw unknownNames();
    this.secrets.set(name, plaintext && this.input.hold(plaintext));
  }

  /**
   * Sets up the cipher of the names, and tries it on the first name. That shows that names are encrypted as the reader
   * expects. Otherwise the reader would look for a secret in the wrong place.
   */
  #learnNames(first: string): KnownNames {
    const { mount, selection } = this.input;
    const archive = this.#settings.get(NAME_KEY);
    const cipher = archive && EncryptedNames.from(archive, `${mount.backend_aware_uuid}/metadata`);
    if (cipher?.decrypt(first) === undefined) throw unknownNames();
    return { cipher, isKept: selection.pathFilter((root) => cipher.encrypt(root)) };
  }

  #expectVersions(): void {
    for (const [name, stored] of this.secrets) {
      if (stored !== undefined && this.input.selection.needsValues(name))
        this.#expectVersionsOf(name, new StoredMetadata(stored));
    }
  }

  #expectVersionsOf(name: string, metadata: StoredMetadata): void {
    const { latest, versions } = metadata;
    const { kind } = this.input.selection;
    const needsAll = kind === 'secret' || kind === 'everything';
    for (const spelling of spellingsOf(name, metadata)) {
      for (const version of versions) {
        if (needsAll || version === latest) this.#versions.set(this.#pathOf(spelling, version), undefined);
        else if (kind === 'latest') this.#olderVersions.add(this.#pathOf(spelling, version));
      }
    }
  }

  #addVersion(path: string, value: Buffer): void {
    if (!this.#settings.has(SALT)) throw new UnknownLayout('has a KV engine with versions, but without their salt');
    if (this.#versions.has(path)) this.#versions.set(path, this.input.hold(value));
  }

  #pathOf(name: string, version: number): string {
    const digest = hash('sha256', `${this.#settings.get(SALT)?.toString() ?? ''}${name}|${version}`);
    return `${digest.slice(0, 3)}/${digest.slice(3)}`;
  }
}

/**
 * The listed name of a secret, and the name in its metadata. A request may spell a name with further slashes. That
 * finds the same metadata, but gives its version another path.
 */
function spellingsOf(name: string, metadata: StoredMetadata): Set<string> {
  return new Set([name, metadata.name]);
}

/** The name under which a server lists a secret. */
function listedName(metadata: Buffer): string {
  return posix.normalize(new StoredMetadata(metadata).name).replace(/^\/|\/$/g, '');
}

function unknownNames(): UnknownLayout {
  return new UnknownLayout('has a KV engine whose names are encrypted in an unknown way');
}
