/** Entities, groups and local aliases are each packed into 256 buckets, by the hash of their IDs. */
import { STORED } from '../../archive/engine-storage.ts';
import { bytesField, encodeField, parseFields, type ProtobufField } from '../../archive/protobuf.ts';
import { UnknownLayout } from '../../reader/failures.ts';
import { identityFolderOf, keysBelow, type PlacedNamespace, type SnapshotInventory } from '../inventory.ts';
import { packFrames, unpackFrames } from './snappy.ts';

/** The folder of each family in an identity store, by the type of its messages. */
const FOLDERS = STORED.identity.buckets;

/** Field numbers. A bucket has its key and its items, an item its ID and an `Any`, and that a type and a message. */
const NAME = 1;
const CONTENT = 2;

/** One item of a bucket. */
export interface PackedItem {
  readonly id: string;
  /** The key of its bucket, relative to the identity store. */
  readonly bucket: string;
  readonly message: Buffer;
}

/** The buckets of one family in one namespace. */
export class IdentityBuckets {
  /** The items of all buckets, by their IDs. */
  readonly items = new Map<string, PackedItem>();
  /** The keys of the buckets that were read. */
  readonly keys: string[] = [];
  readonly #folder: string;
  readonly #type: string;
  readonly #changed = new Set<string>();

  /**
   * @param side undefined for buckets without items
   * @throws {UnknownLayout}
   */
  constructor(side: SnapshotInventory | undefined, namespace: PlacedNamespace, family: keyof typeof FOLDERS) {
    this.#folder = identityFolderOf(namespace);
    this.#type = typeOf(family);
    if (side === undefined) return;
    this.keys.push(...keysBelow(namespace, this.#folder + FOLDERS[family]));
    for (const key of this.keys) {
      for (const item of itemsInBucket(family, key.slice(this.#folder.length), side.plaintext(key))) {
        if (this.items.has(item.id)) throw unknownIdentities();
        this.items.set(item.id, item);
      }
    }
  }

  /** Adds an item, or replaces the one with its ID. */
  put(item: PackedItem): void {
    this.items.set(item.id, item);
    this.#changed.add(item.bucket);
  }

  /** Deletes an item, if it is there. */
  remove(id: string): void {
    const item = this.items.get(id);
    if (item !== undefined) this.#changed.add(item.bucket);
    this.items.delete(id);
  }

  /** The keys and plaintexts of the buckets that have changed. */
  changedEntries(): [key: string, plaintext: Buffer][] {
    const byBucket = Map.groupBy(this.items.values(), ({ bucket }) => bucket);
    return [...this.#changed].map((bucket) => {
      const items = byBucket.get(bucket) ?? [];
      const packed = items.map(({ id, message }) => encodePair(id, [encodePair(this.#type, [message])]));
      return [this.#folder + bucket, packFrames(encodePair(bucket, packed))];
    });
  }
}

/**
 * The items of one bucket.
 * @param bucket its key, relative to the identity store
 * @throws {UnknownLayout}
 */
export function itemsInBucket(family: keyof typeof FOLDERS, bucket: string, plaintext: Buffer): PackedItem[] {
  const content = requirePair(unpackFrames(plaintext));
  if (textField(content, NAME) !== bucket) throw unknownIdentities();
  return repeatedField(content, CONTENT).map((item) => {
    const any = requirePair(bytesField(requirePair(item), CONTENT));
    if (textField(any, NAME) !== typeOf(family)) throw unknownIdentities();
    return { id: textField(item, NAME), bucket, message: bytesField(any, CONTENT) };
  });
}

function typeOf(family: keyof typeof FOLDERS): string {
  return `type.googleapis.com/identity.${family}`;
}

function encodePair(name: string, contents: readonly Buffer[]): Buffer {
  return Buffer.concat([encodeField(NAME, name), ...contents.map((content) => encodeField(CONTENT, content))]);
}

/**
 * Refuses a message that is missing, or has a field beyond `NAME` and `CONTENT`. Such a field would be lost when its
 * bucket is written again.
 */
function requirePair(message: Buffer | undefined): Buffer {
  if (message === undefined || identityFields(message).some(({ number }) => number > CONTENT))
    throw unknownIdentities();
  return message;
}

/** The fields of a message in a bucket. @throws {UnknownLayout} */
export function identityFields(message: Buffer): ProtobufField[] {
  const fields = parseFields(message);
  if (fields === undefined) throw unknownIdentities();
  return fields;
}

/** All length-delimited fields with a number. @throws {UnknownLayout} */
export function repeatedField(message: Buffer, wanted: number): Buffer[] {
  return identityFields(message).flatMap(({ number, value }) =>
    number === wanted && typeof value !== 'number' ? [value] : [],
  );
}

/** The text in a field; empty if it is missing. */
export function textField(message: Buffer, number: number): string {
  return bytesField(message, number).toString();
}

function unknownIdentities(): UnknownLayout {
  return new UnknownLayout('has identities in an unknown format');
}
