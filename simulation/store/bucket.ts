import { createHash } from 'node:crypto';
import type { Clock } from '../../src/kube/clock.ts';
import type { ObjectInfo, ObjectVersion } from '../../src/stores/store.ts';

/** A version of an object; without a body, a delete marker. */
export interface Version extends ObjectVersion {
  readonly body: Buffer | undefined;
}

/** A version that is no delete marker. */
export type StoredVersion = Version & { readonly body: Buffer };

/** How a bucket was created. */
export interface BucketOptions {
  /** Whether it keeps deleted and overwritten objects. */
  readonly isVersioned?: boolean;
  /** Days for which no version can be removed. As in S3, a deletion still adds a delete marker. Implies versions. */
  readonly lockDays?: number;
}

/** A change of what a bucket shows. */
export interface BucketChange {
  readonly key: string;
  /** The object that is gone or replaced. */
  readonly before: StoredVersion | undefined;
  readonly now: StoredVersion | undefined;
}

/** A rule that deletes objects by their age. */
export interface LifecycleRule {
  readonly days: number;
  /** Smaller objects stay. */
  readonly minBytes?: number;
}

/** An upload that was begun. */
export interface BegunUpload {
  readonly key: string;
  readonly begun: Date;
}

const DAY = 86_400_000;

/** The objects of one bucket, and what is wrong with it. {@link MemoryStore} is its client. */
export class Bucket {
  /** Whether it refuses connections. */
  isDown = false;
  /** Whether the store has no bucket of this name. */
  isMissing = false;
  /** Whether it refuses new objects. */
  isFull = false;
  /** Whether a client that may not list learns that a key is missing, as on MinIO. AWS denies access instead. */
  showsMissingKeys = false;
  /** Milliseconds until a listing shows a change. */
  listingLag = 0;
  /**
   * A listing ends without notice after this many keys, deleted ones included, if it meets two deleted keys before its
   * page is full. Otherwise the same holds for its next page. SeaweedFS with versions does so after 1,002 keys: a page,
   * and two more.
   */
  listingEndsAfter = Infinity;
  /** The start times of unfinished uploads, by their keys. Of several uploads of a key, that of the first. */
  readonly uploads = new Map<string, Date>();
  readonly options: BucketOptions;
  readonly #clock: Pick<Clock, 'now'>;
  /** All that happened to each key, oldest first. Without versions, only listings that lag see the past. */
  readonly #histories = new Map<string, Version[]>();
  /** The uploads of each key, oldest first. They count only while {@link uploads} has the key. */
  readonly #begun = new Map<string, readonly BegunUpload[]>();
  readonly #listeners: ((change: BucketChange) => void)[] = [];
  #versions = 0;

  /** @param clock in milliseconds since the epoch */
  constructor(clock: Pick<Clock, 'now'>, options: BucketOptions = {}) {
    this.#clock = clock;
    this.options = options;
  }

  /** Whether it keeps versions. */
  get isVersioned(): boolean {
    return this.options.isVersioned === true || this.options.lockDays !== undefined;
  }

  /** The time by its clock. */
  now(): Date {
    return new Date(this.#clock.now());
  }

  /** Calls `listener` after each change. */
  onChange(listener: (change: BucketChange) => void): void {
    this.#listeners.push(listener);
  }

  /** The object of a key; undefined if there is none. */
  get(key: string): StoredVersion | undefined {
    const version = this.#histories.get(key)?.at(-1);
    return hasBody(version) ? version : undefined;
  }

  /** All objects below a prefix, in order of their keys, whatever a listing shows. */
  objects(prefix = ''): StoredVersion[] {
    return this.#keysBelow(prefix).flatMap((key) => this.get(key) ?? []);
  }

  /** What a listing shows. */
  listing(prefix: string): ObjectInfo[] {
    const shownUntil = this.listingLag === 0 ? Infinity : this.#clock.now() - this.listingLag;
    const entries = this.#keysBelow(prefix)
      .flatMap((key) => this.#histories.get(key)?.findLast(({ modified }) => modified.getTime() <= shownUntil) ?? [])
      .filter((version) => this.isVersioned || hasBody(version));
    return listedOf(entries, this.listingEndsAfter).map(({ key, bytes, modified }) => ({
      key,
      bytes,
      modified,
    }));
  }

  /** The versions and delete markers of each key below a prefix, oldest first. */
  histories(prefix: string): Map<string, readonly Version[]> {
    const keys = this.#keysBelow(prefix).filter((key) => this.isVersioned || this.get(key) !== undefined);
    const kept = this.isVersioned ? 0 : -1;
    return new Map(keys.map((key) => [key, this.#histories.get(key)?.slice(kept) ?? []]));
  }

  /** Stores an object, also over an existing one. */
  put(key: string, body: Buffer, modified = this.now()): void {
    this.#add({ key, id: this.#nextId(), bytes: body.length, modified, etag: md5(body), body });
  }

  /** Stores the object of an upload. As in S3, its ETag differs from that of the same bytes from {@link put}. */
  putParts(key: string, body: Buffer, parts: number): void {
    const etag = `${md5(body)}-${parts}`;
    this.#add({ key, id: this.#nextId(), bytes: body.length, modified: this.now(), etag, body });
  }

  /** Begins an upload, beside any others of the key. */
  beginUpload(key: string): BegunUpload {
    const upload = { key, begun: this.now() };
    this.#setUploads(key, [...this.uploadsOf(key), upload]);
    return upload;
  }

  /** The unfinished uploads of a key, oldest first. */
  uploadsOf(key: string): readonly BegunUpload[] {
    const begun = this.uploads.get(key);
    if (begun === undefined) return [];
    if (this.#begun.get(key)?.[0]?.begun !== begun) this.#begun.set(key, [{ key, begun }]);
    return this.#begun.get(key) ?? [];
  }

  /** Forgets an upload, if it is still there. */
  endUpload(upload: BegunUpload): void {
    const others = this.uploadsOf(upload.key).filter((each) => each !== upload);
    this.#setUploads(upload.key, others);
  }

  /** Deletes an object, if there is one. As on MinIO, no other key gets a marker. */
  delete(key: string, modified = this.now()): void {
    if (this.get(key) === undefined) return;
    this.#add({ key, id: this.#nextId(), bytes: 0, modified, body: undefined });
  }

  /** Applies a lifecycle rule once, as the store does each night. */
  expire({ days, minBytes = 0 }: LifecycleRule): void {
    const limit = this.#clock.now() - days * DAY;
    for (const { key, bytes, modified } of this.objects()) {
      if (modified.getTime() <= limit && bytes >= minBytes) this.delete(key);
    }
  }

  /** Copies all objects as `rclone sync` does: they get the time of their arrival, and small ones arrive first. */
  copyTo(other: Bucket): void {
    const objects = this.objects().sort((a, b) => a.bytes - b.bytes);
    const begun = this.#clock.now() - objects.length * 10;
    objects.forEach(({ key, body }, index) => other.put(key, body, new Date(begun + index * 10)));
  }

  #setUploads(key: string, uploads: readonly BegunUpload[]): void {
    this.#begun.set(key, uploads);
    if (uploads[0] === undefined) this.uploads.delete(key);
    else this.uploads.set(key, uploads[0].begun);
  }

  #add(version: Version): void {
    const { key } = version;
    const before = this.get(key);
    this.#histories.set(key, [...(this.#histories.get(key) ?? []), version]);
    for (const listener of this.#listeners) listener({ key, before, now: this.get(key) });
  }

  #nextId(): string {
    this.#versions += 1;
    return String(this.#versions);
  }

  #keysBelow(prefix: string): string[] {
    return [...this.#histories.keys()].filter((key) => key.startsWith(prefix)).sort();
  }
}

/** The objects on all pages of a listing that looks at `limit` entries for each page. */
function listedOf(entries: readonly Version[], limit: number): StoredVersion[] {
  const seen = entries.slice(0, limit);
  const found = seen.filter(hasBody);
  const pageSize = Math.max(1, limit - 2);
  const last = found[pageSize - 1];
  // A page is marked as truncated only if it is full, and another entry was seen after it.
  if (last === undefined || last === seen.at(-1)) return found;
  return [...found.slice(0, pageSize), ...listedOf(entries.slice(seen.indexOf(last) + 1), limit)];
}

function md5(body: Buffer): string {
  return createHash('md5').update(body).digest('hex');
}

function hasBody(version: Version | undefined): version is StoredVersion {
  return version?.body !== undefined;
}
