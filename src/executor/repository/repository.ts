import type * as z from 'zod';
import type { Protection } from '../../api/protection.ts';
import type { Target } from '../../api/target.ts';
import type { VerifiedArchive } from '../../archive/archive.ts';
import { type BackupLocation, clusterPrefix, isOwnKey, manifestKey } from '../../archive/keys.ts';
import { type BackupManifest, requireDescribed } from '../../archive/manifest.ts';
import { verifyStream } from '../../archive/verify-stream.ts';
import { asFailure, type Failure } from '../../base/failure.ts';
import { parseJson } from '../../base/json.ts';
import type { OnBytes } from '../../base/long-step.ts';
import { openStore } from '../../stores/open.ts';
import type { ObjectStore, StaleUploads, StoreAccess, Upload } from '../../stores/store.ts';
import { type Catalogue, readCatalogue } from './catalogue.ts';
import { deleteLeftovers, type FolderChanges, type ListedFolder, readChanges, writePruneRecord } from './changes.ts';
import { type Listing, listObjects, objectsBelow, snapshotKeyOf } from './listing.ts';
import { type Fate, fatesIn } from './lost-backups.ts';
import { ManifestIndex } from './manifest-index.ts';
import { readManifest, requireStart, writeManifest } from './manifest-io.ts';
import { isFaultOfObject } from './object-faults.ts';
import { type PermissionTests, permissionTests } from './permissions.ts';
import { type Sidecar, sidecarKey } from './sidecars.ts';
import { ignoreRefusal, readObjectText } from './small-objects.ts';
import { findObjectShadowingPrefix, listUntilShown, type StoreFolder } from './unlisted.ts';
import { noteUnlisted, readUnlistedNote, requireWholeListing } from './unlisted-note.ts';

/**
 * How much of a snapshot {@link Repository.check} reads. `full` reads all of it, and `start` only its start.
 * `start-once` skips even the start if the snapshot has passed before and is unchanged.
 */
export type CheckDepth = 'full' | 'start' | 'start-once';

/** The time for the rest of a deletion once its snapshot is gone. A stop signal does not interrupt that. */
const FINISH_TIMEOUT_MS = 20_000;

/** How slow a store may be, and whether it still makes progress. */
export interface StorePace {
  /** The milliseconds that the store may take to list a new object. */
  readonly listingWait: number;
  /** When the store last acknowledged bytes of a slow request, in the milliseconds of `performance.now()`. */
  readonly lastDelivery?: number;
}

/**
 * The backups of one cluster in one target. The repository owns the store, and operations read, write and delete only
 * through it. It shares no state with other repositories, so one process can have several.
 */
export class Repository implements AsyncDisposable {
  readonly #store: ObjectStore;
  readonly #locate: () => BackupLocation;
  readonly #pace: StorePace;
  #cache: ManifestIndex | undefined;
  #listing: Listing | undefined;
  /** Set by {@link keepListing}. */
  #kept: { listing?: Listing; catalogue?: Catalogue } | undefined;

  /**
   * Creates a repository on an open store.
   * @param locate is called only when the location is needed, since a backup that is named by its key can be read
   *   without one
   */
  constructor(store: ObjectStore, locate: () => BackupLocation, pace: StorePace) {
    this.#pace = pace;
    this.#store = store;
    this.#locate = locate;
  }

  /**
   * Opens the repository in a target. No request is sent yet.
   * @throws {Failure} `config`
   */
  static async open(
    target: Target,
    access: StoreAccess & Pick<StorePace, 'listingWait'>,
    locate: () => BackupLocation,
  ): Promise<Repository> {
    const pace = { listingWait: access.listingWait, lastDelivery: 0 };
    const onDelivered = (): void => void (pace.lastDelivery = performance.now());
    return new Repository(await openStore(target, { ...access, onDelivered }), locate, pace);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#store[Symbol.asyncDispose]();
  }

  /**
   * Returns the repository of another cluster in the same target. It uses the connections of this repository, so do not
   * dispose of it.
   */
  at(location: BackupLocation): Repository {
    return new Repository(this.#store, () => location, this.#pace);
  }

  /** The repository in its present state, which differs from this one only under `--as-of`. Do not dispose of it. */
  get live(): Repository {
    return this.#store.live === undefined ? this : new Repository(this.#store.live, this.#locate, this.#pace);
  }

  /** The location of the store, for messages: `s3://bucket at https://…`. */
  get url(): string {
    return this.#store.location;
  }

  /** A note on why fewer parts are uploaded at a time than the target asks for, if that is so. */
  get uploadNote(): string | undefined {
    return this.#store.parallel.because;
  }

  /** See {@link ObjectStore.findMisplacement}. */
  async findMisplacement(): Promise<Failure | undefined> {
    return this.#store.findMisplacement?.();
  }

  /** See {@link StorePace.lastDelivery}. */
  get lastDelivery(): number {
    return this.#pace.lastDelivery ?? 0;
  }

  /** Where the backups are in the bucket. */
  get location(): BackupLocation {
    return this.#locate();
  }

  /** The prefix that the keys of all these backups begin with. */
  get prefix(): string {
    return clusterPrefix(this.location);
  }

  get #folder(): StoreFolder {
    return { store: this.#store, prefix: this.prefix, listingWait: this.#pace.listingWait };
  }

  get #index(): ManifestIndex {
    return (this.#cache ??= new ManifestIndex(this.#store, this.prefix));
  }

  /**
   * Begins the upload of a snapshot. The snapshot is no backup until {@link writeManifest} has written its manifest.
   */
  begin(key: string, signal: AbortSignal): Promise<Upload> {
    return this.#store.begin(key, signal);
  }

  /** Writes the manifest of a stored snapshot, which makes the snapshot a backup. */
  writeManifest(manifest: BackupManifest): Promise<void> {
    return writeManifest(this.#store, manifest);
  }

  /** Reads the manifest of a backup from the store, never from the index. Returns undefined if there is none. */
  readManifest(key: string, signal: AbortSignal): Promise<BackupManifest | undefined> {
    return readManifest((name) => readObjectText(this.#store, name, signal), key, signal);
  }

  /** Lists the objects below any prefix of the target, for a search that needs no manifests. */
  objectsBelow(prefix: string, signal: AbortSignal): AsyncIterable<{ readonly key: string; readonly modified: Date }> {
    return objectsBelow(this.#store, prefix, signal);
  }

  /** Reads the text of a manifest or sidecar from the store, never from the index. */
  readText(key: string, signal: AbortSignal): Promise<string> {
    return readObjectText(this.#store, key, signal);
  }

  /** Whether an object exists at this moment. */
  async exists(key: string, signal: AbortSignal): Promise<boolean> {
    return (await this.#store.head(key, signal)) !== undefined;
  }

  /** Returns when the store received an object, or undefined if the object does not exist at this moment. */
  async storedAt(key: string, signal: AbortSignal): Promise<Date | undefined> {
    return (await this.#store.head(key, signal))?.modified;
  }

  /** Reads the bytes of a snapshot without verifying them. */
  async read(key: string, signal: AbortSignal): Promise<AsyncIterable<Buffer>> {
    return (await this.#store.read(key, signal)).chunks;
  }

  /** Reads a snapshot to its end and verifies it. */
  async verify(
    key: string,
    options: { readonly progress?: OnBytes; readonly signal: AbortSignal },
  ): Promise<VerifiedArchive> {
    return verifyStream(await this.read(key, options.signal), options.progress);
  }

  /**
   * Checks a listed backup against its manifest.
   * @returns why the backup failed the check, or undefined if it passed
   * @throws {Failure} if the store itself fails
   */
  async check(manifest: BackupManifest, depth: CheckDepth, signal: AbortSignal): Promise<Failure | undefined> {
    const { key, raft } = manifest;
    const position = `${raft.index}/${raft.term}`;
    if (depth === 'start-once' && this.#index.get(key) === position) return undefined;
    try {
      if (depth === 'full') requireDescribed(manifest, await this.verify(key, { signal }));
      else await requireStart(await this.read(key, signal), manifest);
      this.#index.set(key, position);
      return undefined;
    } catch (error) {
      if (!(await this.isFaultOfObject(error, key, signal))) throw error;
      this.#index.revoke(key);
      return asFailure(error);
    }
  }

  /**
   * Lists the backups. Manifests come from the index where it has them, but the newest is always read from the store.
   * @param stored the key of a backup that was just stored, which the listing has to show
   * @throws {Unlisted} if the listing lacks that backup
   * @throws {Failure} `store-failed` if it lacks one that an earlier run has noted
   */
  async list(signal: AbortSignal, stored?: string): Promise<Catalogue> {
    if (this.#kept === undefined || stored !== undefined) return this.#readCatalogue(signal, stored);
    return (this.#kept.catalogue ??= await this.#readCatalogue(signal));
  }

  /** Lists our objects in the cluster's folder, and reads none. */
  async listObjects(signal: AbortSignal): Promise<Listing> {
    const listing = this.#kept?.listing ?? (await listObjects(this.#store, this.prefix, signal));
    if (this.#kept !== undefined) this.#kept.listing = listing;
    return listing;
  }

  /** Makes all later listings repeat the first. This is only for a run that neither writes nor deletes. */
  keepListing(): void {
    this.#kept ??= {};
  }

  async #readCatalogue(signal: AbortSignal, stored?: string): Promise<Catalogue> {
    // A listing that reaches the backup just stored needs no other proof.
    const noted = stored === undefined ? readUnlistedNote(this.#folder, signal) : Promise.resolve(undefined);
    // The note is read beside the listing, whose error says more.
    const [listing] = await Promise.all([this.#list(signal, stored), noted.catch(() => undefined)]);
    await requireWholeListing(this.#folder, listing, await noted, signal);
    const newest = listing.manifests.slice(-1).map(({ key }) => key);
    await this.#index.confirm(newest, signal);
    const catalogue = await readCatalogue(listing, {
      manifest: (key) => readManifest(this.#index.read, key, signal),
      json: (key, schema) => this.readJson(key, schema, signal),
      exists: (key) => this.exists(key, signal),
      isFaultOfObject: (error, key) => this.isFaultOfObject(error, key, signal),
    });
    return listing.objects.size > 0
      ? catalogue
      : { ...catalogue, shadowingObject: await this.findObjectShadowingPrefix(signal) };
  }

  /** Returns the key of an object that may hide the whole folder from listings, if there is one. */
  findObjectShadowingPrefix(signal: AbortSignal): Promise<string | undefined> {
    return findObjectShadowingPrefix(this.#folder, signal);
  }

  async #list(signal: AbortSignal, stored?: string): Promise<Listing> {
    this.#listing = await (stored === undefined
      ? this.listObjects(signal)
      : listUntilShown(this.#folder, stored, signal));
    await this.#index.update(this.#listing, signal);
    return this.#listing;
  }

  /**
   * Checks that a backup is still listed at the end of its run. In a bucket with delete markers, any change can make
   * the store end a listing earlier than before.
   * @throws {Unlisted} if the listing lacks the backup
   */
  async requireStillListed(key: string, signal: AbortSignal): Promise<void> {
    if (this.#store.versions?.isSeen === true) await listUntilShown(this.#folder, key, signal);
  }

  /** Notes that the store does not list a backup, so that no later run trusts its listing. Never rejects. */
  noteUnlisted(key: string, signal: AbortSignal): Promise<void> {
    return noteUnlisted(this.#folder, key, signal);
  }

  /**
   * Confirms the manifests of backups that are about to be used or deleted. Those that came from the index are read
   * again from the store.
   * @returns false if the index was wrong. The index is then discarded, and the caller has to list again.
   */
  async confirm(keys: readonly string[], signal: AbortSignal): Promise<boolean> {
    const isConfirmed = await this.#index.confirm(keys.map(manifestKey), signal);
    if (!isConfirmed) this.#kept &&= {};
    return isConfirmed;
  }

  /** Whether {@link saveIndex} is worth its requests. */
  get isIndexOutdated(): boolean {
    return this.#index.isOutdated;
  }

  /** Whether later runs would be misled without {@link saveIndex}. */
  get isIndexWrong(): boolean {
    return this.#index.isWrong;
  }

  /** Stores what this run has read as a new index, for later runs. */
  saveIndex(signal: AbortSignal): Promise<void> {
    return this.#index.save(signal);
  }

  /**
   * Deletes a backup, the snapshot first and its manifest last. A mark announces that, so what an interrupted deletion
   * leaves is neither a backup nor a loss, and a later run deletes it.
   */
  async delete(key: string, signal: AbortSignal): Promise<void> {
    const mark = { key, kind: 'deleting' } as const;
    // A full store takes no mark, and still needs the deletion.
    await this.addSidecar(mark, '{}', signal).catch(() => signal.throwIfAborted());
    await this.#store.delete(key, signal);
    this.#index.forget(key);
    const finishing = AbortSignal.timeout(FINISH_TIMEOUT_MS);
    await this.deleteManifest(key, finishing);
    await this.removeSidecar(mark, finishing);
  }

  /** Deletes the manifest of a snapshot that no longer exists. */
  async deleteManifest(key: string, signal: AbortSignal): Promise<void> {
    await this.#store.delete(manifestKey(key), signal);
    this.#index.forget(manifestKey(key));
  }

  /**
   * Reads the JSON in a sidecar or record. Returns undefined if the last listing lacks the object, or if the object is
   * archived or invalid.
   */
  async readJson<T>(key: string, schema: z.ZodType<T>, signal: AbortSignal): Promise<T | undefined> {
    if (this.#listing?.objects.has(key) !== true) return undefined;
    try {
      return schema.safeParse(parseJson(await this.#index.read(key, signal))).data;
    } catch (error) {
      if (await this.isFaultOfObject(error, key, signal)) return undefined;
      throw error;
    }
  }

  /** Writes a small object that does not exist yet. */
  add(key: string, text: string, signal: AbortSignal): Promise<void> {
    return this.#store.putNew(key, Buffer.from(`${text}\n`), signal);
  }

  /** Removes a small object, unless the credentials may not delete. */
  remove(key: string, signal: AbortSignal): Promise<void> {
    return this.#store.delete(key, signal).catch(ignoreRefusal);
  }

  /** Writes a sidecar, unless it exists or the credentials may not write. */
  addSidecar(sidecar: Sidecar, text: string, signal: AbortSignal): Promise<void> {
    return this.add(sidecarKey(sidecar), text, signal).catch(ignoreRefusal);
  }

  /** Writes a sidecar in place of an existing one. */
  async replaceSidecar(sidecar: Sidecar, text: string, signal: AbortSignal): Promise<void> {
    const key = sidecarKey(sidecar);
    if (await this.exists(key, signal)) await this.#store.delete(key, signal);
    await this.add(key, text, signal);
  }

  /** Removes a sidecar, unless the credentials may not delete. */
  removeSidecar(sidecar: Sidecar, signal: AbortSignal): Promise<void> {
    return this.remove(sidecarKey(sidecar), signal);
  }

  /** Removes all sidecars of a backup that the last listing shows, unless the credentials may not delete. */
  async removeSidecarsOf(key: string, signal: AbortSignal): Promise<void> {
    const own = [...this.#listed.listing.sidecars].filter((sidecar) => snapshotKeyOf(sidecar) === key);
    for (const sidecar of own) await this.remove(sidecar, signal);
  }

  /** Aborts our own uploads that began before a time and were never completed. */
  abortStaleUploads(before: Date, signal: AbortSignal): Promise<StaleUploads> {
    const { prefix } = this;
    return this.#store.abortStaleUploads(prefix, before, signal, (key) => isOwnKey(key, prefix));
  }

  /** Whether an error is about the one object with this key, and not about the store. */
  isFaultOfObject(error: unknown, key: string, signal: AbortSignal): Promise<boolean> {
    return isFaultOfObject(error, { store: this.#store, key, signal });
  }

  /** Reads what `prune` has deleted and what was overwritten, as of the last {@link list}. Never rejects. */
  readChanges(now: Date, signal: AbortSignal): Promise<FolderChanges> {
    return readChanges(this.#listed, now, signal);
  }

  /** Reads what has happened to each backup of which the bucket has versions. */
  async readFates(signal: AbortSignal): Promise<Fate[]> {
    return fatesIn((await this.#store.versions?.list(this.prefix, signal)) ?? new Map(), this.prefix);
  }

  /** Records which of the listed backups `prune` is about to delete. */
  recordPrune(keys: readonly string[], signal: AbortSignal): Promise<void> {
    return writePruneRecord(this.#listed, keys, signal);
  }

  /** Deletes the outdated indexes in the last listing, and the objects that `check` wrote before a time. */
  deleteLeftovers(before: Date, signal: AbortSignal): Promise<void> {
    return deleteLeftovers(this.#listed, before, signal);
  }

  get #listed(): ListedFolder {
    if (this.#listing === undefined) throw new Error('the repository has not been listed');
    return { store: this.#store, prefix: this.prefix, listing: this.#listing };
  }

  /** Reads what protects the bucket against deletions. Returns undefined for a store that is a folder. */
  async protection(signal: AbortSignal): Promise<Protection | undefined> {
    return this.#store.protection?.(signal);
  }

  /** Returns the tests by which the command `check` tries each permission on the store. */
  permissionTests(signal: AbortSignal): PermissionTests {
    return permissionTests(this.#folder, signal);
  }
}
