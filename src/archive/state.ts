import { digestOf } from '../base/digest.ts';
import { listsAuditDevices } from './audit-tables.ts';
import { Census, type EngineContents, type StateContents, type StoredIds } from './census.ts';
import { hasAt } from './key-patterns.ts';
import type { Listable } from './lasting.ts';
import { bytesField, varintAt, varintSize, writeVarint } from './protobuf.ts';
import { sealKeyId } from './seal.ts';

export type { EngineContents, StateContents };

/** Where an entry of `state.bin` is in some bytes. */
interface Entry {
  readonly key: Buffer;
  /** Index of the first byte after its key. */
  readonly keyEnd: number;
  /** Index of the first byte after it. */
  readonly end: number;
}

/** Tag of the first field of each entry: its key, which is not encrypted. */
const KEY_TAG = 0x0a;
const VALUE_FIELD = 2;
/** Tag of the field with an entry's value. */
export const VALUE_TAG = 0x12;
/** The longest key: a longer one means that the format is unknown. Also the limit for the one value that is read. */
const MAX_FIELD_BYTES = 65_536;
const PAGE_BYTES = 4_096;
/** The root key, encrypted by the seal. */
const ROOT_KEY = Buffer.from('core/hsm/barrier-unseal-keys');
/** The combined unseal keys of a Shamir seal, encrypted. */
const UNSEAL_KEY = Buffer.from('core/shamir-kek');

/** The contents of `state.bin`. All fields are absent if its format is unknown. */
export interface StateSummary {
  readonly contents?: StateContents | undefined;
  /** Totals of the user data that the server never removes by itself. `mounts` are the engines that have some. */
  readonly lasting?: StateContents;
  /** Secrets engines that have stored something, in all namespaces, without cubbyholes. */
  readonly engines?: readonly EngineContents[];
  readonly ids?: StoredIds;
  /** The mappings of external keys, like one engine for each namespace that has any. */
  readonly externalKeys?: readonly Listable[];
  /** Namespaces with a seal of their own. */
  readonly sealableNamespaces?: number;
  readonly hasStaticRoles?: true;
  /** Set if an engine manages users of another system, such as a database. */
  readonly reachesOutside?: true;
  /** The seal key that encrypts the stored root key, if the seal names it. */
  readonly rootKeyId?: string;
  /** With a Shamir seal: digests of the root key and of the unseal keys, each as it is stored, which is encrypted. */
  readonly storedKeys?: { readonly root: string; readonly unseal: string };
  readonly hasAuditDevices?: boolean;
  /** The least size of the database that a restore makes of it. */
  readonly databaseBytes?: number;
}

/** Reads the entries of `state.bin`: length-prefixed protobuf messages. Values are encrypted and skipped. */
export class StateReader {
  readonly #onKey: (key: Buffer) => void;
  readonly #census = new Census();
  #kept = Buffer.alloc(0);
  #skip = 0;
  #rootKeyId: string | undefined;
  readonly #digests: { root?: string; unseal?: string } = {};
  #hasAuditDevices = false;
  #databaseBytes = 0;
  #isKnown = true;

  /** @param onKey is called with each key, which it may change without changing its length */
  constructor(onKey: (key: Buffer) => void = () => undefined) {
    this.#onKey = onKey;
  }

  /** Totals of what was read; undefined if the format is unknown, or the last entry is incomplete. */
  get contents(): StateContents | undefined {
    const isComplete = this.#isKnown && this.#skip === 0 && this.#kept.length === 0;
    return isComplete ? this.#census.contents : undefined;
  }

  /** The bytes that the last entry of the processed ones still lacks; Infinity if the format is unknown. */
  get restOfEntry(): number {
    return this.#isKnown ? this.#skip : Infinity;
  }

  /** Everything that was read. */
  get summary(): StateSummary {
    const { contents } = this;
    if (contents === undefined) return {};
    const { lasting, engines, externalKeys, ids, sealableNamespaces } = this.#census;
    const rootKeyId = this.#rootKeyId;
    const { root, unseal } = this.#digests;
    return {
      contents,
      lasting,
      engines,
      ...(externalKeys.length > 0 && { externalKeys }),
      ids,
      sealableNamespaces,
      ...(this.#census.hasStaticRoles && { hasStaticRoles: true }),
      ...(this.#census.reachesOutside && { reachesOutside: true }),
      ...(rootKeyId !== undefined && { rootKeyId }),
      ...(root && unseal && { storedKeys: { root, unseal } }),
      hasAuditDevices: this.#hasAuditDevices,
      databaseBytes: this.#databaseBytes,
    };
  }

  /** Takes the next bytes. Returns those that are processed; the rest comes with the next call. */
  write(chunk: Buffer): Buffer {
    if (!this.#isKnown) return chunk;
    const bytes = this.#kept.length > 0 ? Buffer.concat([this.#kept, chunk]) : chunk;
    let at = Math.min(this.#skip, bytes.length);
    this.#skip -= at;
    while (at < bytes.length) {
      const entry = entryAt(bytes, at);
      if (entry === undefined) break;
      if (entry === 'unknown') {
        this.#isKnown = false;
        return bytes;
      }
      if (isStoredKey(entry)) {
        if (entry.end > bytes.length) break;
        this.#addStoredKey(entry.key, valueOfEntry(bytes, entry));
      }
      if (listsAuditDevices(entry.key, entry.end - entry.keyEnd)) this.#hasAuditDevices = true;
      this.#census.add(entry.key, entry.end - entry.keyEnd);
      this.#databaseBytes += leastStoredSize(entry.end - at);
      this.#onKey(entry.key);
      at = Math.min(entry.end, bytes.length);
      this.#skip = entry.end - at;
    }
    this.#kept = Buffer.from(bytes.subarray(at));
    return bytes.subarray(0, at);
  }

  #addStoredKey(key: Buffer, value: Buffer): void {
    const isRoot = key.equals(ROOT_KEY);
    if (isRoot) this.#rootKeyId = sealKeyId(value);
    this.#digests[isRoot ? 'root' : 'unseal'] = digestOf(value);
  }
}

/**
 * The fewest bytes that an entry takes in the database after a restore. A restore fills the pages only by half, unless
 * two entries take more than that.
 */
function leastStoredSize(entryBytes: number): number {
  return entryBytes < PAGE_BYTES / 4 ? 2 * entryBytes : entryBytes;
}

function isStoredKey({ key, keyEnd, end }: Entry): boolean {
  return (isKey(key, ROOT_KEY) || isKey(key, UNSEAL_KEY)) && end - keyEnd <= MAX_FIELD_BYTES;
}

const isKey = (key: Buffer, wanted: Buffer): boolean => key.length === wanted.length && hasAt(key, wanted);

/** The entry that begins at an index; undefined if its key is not complete yet. */
export function entryAt(bytes: Buffer, at: number): Entry | 'unknown' | undefined {
  const length = varintAt(bytes, at);
  if (length === undefined || length.end >= bytes.length) return undefined;
  if (bytes[length.end] !== KEY_TAG || length.value > Number.MAX_SAFE_INTEGER) return 'unknown';
  const keyLength = varintAt(bytes, length.end + 1);
  if (keyLength === undefined) return undefined;
  const keyEnd = keyLength.end + keyLength.value;
  const end = length.end + length.value;
  if (keyLength.value > MAX_FIELD_BYTES || keyEnd > end) return 'unknown';
  return keyEnd > bytes.length ? undefined : { key: bytes.subarray(keyLength.end, keyEnd), keyEnd, end };
}

/** The value of an entry that is complete in some bytes. */
export function valueOfEntry(bytes: Buffer, { keyEnd, end }: Entry): Buffer {
  return bytesField(bytes.subarray(keyEnd, end), VALUE_FIELD);
}

/** The number of bytes that a length-delimited field takes. As a server writes it, an empty field takes none. */
const fieldSize = (bytes: number): number => (bytes === 0 ? 0 : 1 + varintSize(bytes) + bytes);

/** The number of bytes that an entry takes in `state.bin`. @param key has one character for each byte */
export function entrySize(key: string, value: Buffer): number {
  const size = fieldSize(key.length) + fieldSize(value.length);
  return varintSize(size) + size;
}

/** An entry as it stands in `state.bin`. @param key has one character for each byte */
export function encodeEntry(key: string, value: Buffer): Buffer {
  const entry = Buffer.allocUnsafe(entrySize(key, value));
  const start = writeVarint(entry, fieldSize(key.length) + fieldSize(value.length), 0);
  const keyAt = writeVarint(entry, key.length, entry.writeUInt8(KEY_TAG, start));
  const keyEnd = keyAt + entry.write(key, keyAt, 'latin1');
  if (value.length > 0) entry.set(value, writeVarint(entry, value.length, entry.writeUInt8(VALUE_TAG, keyEnd)));
  return entry;
}
