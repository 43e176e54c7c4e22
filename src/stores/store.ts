import type { StoreCredentials } from '../api/credentials.ts';
import type { Protection } from '../api/protection.ts';
import type { Provider } from '../api/target.ts';
import type { Failure } from '../base/failure.ts';

/**
 * Stores backups. There is one implementation for each {@link Provider}, and one suite of tests for all of them
 * (`integration/stores/contract.test.ts`).
 *
 * For every method:
 * - Keys are complete: the store adds no prefix.
 * - Errors are a `Failure` with a `store-…`, `bucket-missing`, `object-…` or `config` code, and name the object or
 *   bucket.
 * - Transient network faults are retried internally, within limits. A call ends soon after its signal is aborted, and
 *   rejects with the signal's reason.
 *
 * A new provider has a folder with four files: `store.ts` implements this interface with the `Requests` of `common/`,
 * which retry and explain errors; `failure.ts` defines what the provider's errors mean; `upload.ts` has the steps of an
 * upload, for the `PartUpload` of `common/`; `credentials.ts` finds the login. `api/target-fields.ts` lists the fields
 * that it supports.
 */
export interface ObjectStore extends AsyncDisposable {
  readonly provider: Provider;
  /** For messages: `s3://bucket at https://…`. */
  readonly location: string;
  /** How many parts are really sent at the same time, and why if that differs from the target. */
  readonly parallel: { readonly parts: number; readonly because?: string };
  /** The versions of the bucket's objects. Only S3 has them. */
  readonly versions?: Versions;
  /** Why what is stored does not end up where the user has set it up. Only a folder can tell. */
  findMisplacement?(): Promise<Failure | undefined>;
  /** For people: why this store would one day list only a part of a folder. Known after the first requests. */
  readonly listingLimit?: string | undefined;
  /** Whether {@link head} finds each folder as an empty object. Known after the first request. */
  readonly showsFolders?: boolean;
  /** Of a view of a bucket's past: the bucket as it is now. */
  readonly live?: ObjectStore;

  /**
   * Begins an object that is invisible until {@link Upload.commit}. An existing object is never replaced: the call or
   * the commit fails with `object-exists`.
   */
  begin(key: string, signal: AbortSignal): Promise<Upload>;

  /** Writes a small object in one request, only if there is none with this key (`object-exists`). */
  putNew(key: string, body: Buffer, signal: AbortSignal): Promise<void>;

  /** An object's size and time; undefined if there is none. */
  head(key: string, signal: AbortSignal): Promise<ObjectInfo | undefined>;

  /** Reads an object from its first to its last byte; fails with `store-failed` if bytes are missing. */
  read(key: string, signal: AbortSignal): Promise<ObjectBody>;

  /** All objects whose key begins with `prefix`, in order of their keys, however many there are. */
  list(prefix: string, signal: AbortSignal): AsyncIterable<ObjectInfo>;

  /** Deletes one object. It is no error if it does not exist. */
  delete(key: string, signal: AbortSignal): Promise<void>;

  /**
   * Aborts uploads below `prefix` that began before `before` and were never committed, as far as the store lists them.
   * An upload whose key exists as an object is left unchanged.
   * @param only accepts the keys that the caller owns: a prefix can be shared with other programs
   */
  abortStaleUploads(prefix: string, before: Date, signal: AbortSignal, only: KeyFilter): Promise<StaleUploads>;

  /** What keeps deleted and overwritten objects. Absent where the store cannot report it, as for a folder. */
  protection?(signal: AbortSignal): Promise<Protection>;

  /** Closes all connections. Disposing of the store does the same. */
  close(): void;
}

/** Selects objects or uploads by their keys. */
export type KeyFilter = (key: string) => boolean;

/** What {@link ObjectStore.abortStaleUploads} found, by the keys of the uploads. */
export interface StaleUploads {
  readonly ended: readonly string[];
  /** Left unchanged: the store still lists the upload, but its object exists. */
  readonly finished: readonly string[];
}

/** An object that is being written. Exactly one of {@link commit} and {@link abort} ends it. */
export interface Upload {
  /**
   * Takes the next bytes. The chunk is copied, so the caller may reuse it at once. Resolves when there is room for
   * more: awaiting it limits the memory.
   */
  write(chunk: Uint8Array): Promise<void>;

  /**
   * Prepares for an object of so many bytes. Call it before the first part is full.
   * @throws {Failure} `store-failed` if the store is known to lack the room
   */
  expect?(size: { readonly least: number; readonly likely: number }): Promise<void>;

  /**
   * Makes the object visible and verifies that the store has what was written. If not, the object is deleted again, and
   * this fails with `store-unproven`.
   */
  commit(): Promise<StoredObject>;

  /**
   * Aborts the upload: nothing becomes visible and what was sent is deleted. Never rejects; may be called after a
   * failure. Resolves to what went wrong if parts may be left over.
   */
  abort(): Promise<Failure | undefined>;
}

/** What {@link Upload.commit} made, and how that is known. */
export interface StoredObject {
  readonly key: string;
  readonly bytes: number;
  /** Parts as sent to the store. */
  readonly parts: number;
  /** How the stored bytes were verified, e.g. `crc32 of the whole object, checked by the store`. */
  readonly provenBy: string;
}

/** One object in a list. */
export interface ObjectInfo {
  readonly key: string;
  readonly bytes: number;
  /** When it was stored, by the store's clock. */
  readonly modified: Date;
  /** Set by {@link ObjectStore.list} for an object in a storage class that has to be restored before it can be read. */
  readonly archived?: true;
}

/** An object that is being read. Leaving the loop over `chunks` early ends the request. */
export interface ObjectBody {
  readonly bytes: number;
  readonly chunks: AsyncIterable<Buffer>;
}

/** One version of an object, or the marker that a deletion has left. */
export interface ObjectVersion extends ObjectInfo {
  readonly id: string;
  /** Differs between versions with other content. Absent for a delete marker. */
  readonly etag?: string;
}

/** The versions and delete markers of each key, oldest first. */
export type Histories = ReadonlyMap<string, readonly ObjectVersion[]>;

/** Reads the versions that a bucket keeps of deleted and overwritten objects. */
export interface Versions {
  /** Whether responses so far have shown that the bucket has versions; undefined before the first that could. */
  readonly isSeen: boolean | undefined;
  /** Whether the bucket keeps versions, or once did. */
  isEnabled(signal: AbortSignal): Promise<boolean>;
  /** The histories of all keys that begin with `prefix`. */
  list(prefix: string, signal: AbortSignal): Promise<Histories>;
  /** Like {@link ObjectStore.read}. */
  read(version: ObjectVersion, signal: AbortSignal): Promise<ObjectBody>;
}

/** What a store needs in addition to its target. */
export interface StoreAccess {
  /** Keys and values of the credentials Secret; empty without one. */
  readonly credentials: StoreCredentials;
  /** Milliseconds without data after which a request counts as failed, and is retried within limits. */
  readonly timeout: number;
  /** Milliseconds before the first retry of a request, doubled for each further one. The default is 500. */
  readonly retryDelay?: number;
  /** Called every few seconds while a slow network delivers a request. One part can take minutes there. */
  readonly onDelivered?: (() => void) | undefined;
  /** Opens a read-only view of the bucket as it was just before this time. */
  readonly asOf?: Date | undefined;
}

/**
 * Whether objects of a storage class have to be restored in the store before they can be read. Google's ARCHIVE is read
 * at once.
 */
export function isArchiveClass(name: string | undefined): boolean {
  return name === 'GLACIER' || name === 'DEEP_ARCHIVE';
}

/** Whether a version is a delete marker. */
export const isMarker = ({ etag }: ObjectVersion): boolean => etag === undefined;

/**
 * The object that a key had just before a time; undefined if there was none. We never overwrite an object, so a version
 * that directly follows another is ignored.
 * @param history oldest first
 */
export function versionAt(history: readonly ObjectVersion[], time: Date): ObjectVersion | undefined {
  const past = history.filter(({ modified }) => modified < time);
  return past[past.findLastIndex(isMarker) + 1];
}
