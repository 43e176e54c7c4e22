import { forEachConcurrently } from '../../base/concurrently.ts';
import { indexKey, indexNumber } from '../../archive/keys.ts';
import type { ObjectStore } from '../../stores/store.ts';
import type { Listing } from './listing.ts';
import { isFaultOfObject } from './object-faults.ts';
import { ignoreRefusal, readSmall, readText } from './small-objects.ts';
import { gunzipSync, gzipSync } from 'node:zlib';
import { parseJson } from '../../base/json.ts';
import * as z from 'zod';

/** A bucket with fewer backups has no index. */
const MIN_BACKUPS = 6;
/** A new index is written once it lacks this many backups. Each costs a run two requests. */
const MAX_MISSING = 4;
/** Old indexes that are deleted with each new one. More than one, to catch up after a lock has expired. */
const MAX_DELETIONS = 2;

interface Entry extends IndexEntry {
  /** Whether the stored index has it. */
  readonly isSaved: boolean;
  /** Whether this run has read it from the object itself. */
  readonly isConfirmed: boolean;
}

/**
 * A cache of the manifests and sidecars of one cluster, stored beside them as one object. Retention and `latest` depend on all
 * manifests, and this spares a request for each.
 *
 * The listing remains the truth: an entry counts only while its object is listed with the same size and time. An index that is
 * missing, outdated or damaged costs requests. It also records which snapshots have passed a check, and that can become untrue
 * without a change in the listing: retention checks some of them again in each run that deletes.
 */
export class ManifestIndex {
  readonly #store: ObjectStore;
  readonly #prefix: string;
  readonly #entries = new Map<string, Entry>();
  #listing: Listing | undefined;
  /** How many entries the stored index has. */
  #stored = 0;
  #isWrong = false;

  constructor(store: ObjectStore, prefix: string) {
    this.#store = store;
    this.#prefix = prefix;
  }

  /** Drops the entries that a listing contradicts. The first call loads the stored index. */
  async update(listing: Listing, signal: AbortSignal): Promise<void> {
    if (this.#listing === undefined) await this.#load(listing, signal);
    this.#listing = listing;
    for (const { key, bytes, modified } of this.#entries.values()) {
      const object = listing.objects.get(key);
      const isSame = object?.bytes === bytes && object.modified.getTime() === modified;
      if (!isSame || object.archived === true) this.#entries.delete(key);
    }
  }

  async #load({ indexes }: Listing, signal: AbortSignal): Promise<void> {
    const { key } = indexes.at(-1) ?? {};
    if (key === undefined) return;
    const body = await this.#unlessFaulty(readSmall(this.#store, key, MAX_INDEX, signal), key, signal);
    for (const entry of body === undefined ? [] : parseIndex(body))
      this.#entries.set(entry.key, { ...entry, isSaved: true, isConfirmed: false });
    this.#stored = this.#entries.size;
  }

  /** The text of a manifest or sidecar, from the index or else from the store. */
  readonly read = async (key: string, signal: AbortSignal): Promise<string> => {
    const known = this.get(key);
    if (known !== undefined) return known;
    const text = unindent(await readText(this.#store, key, signal));
    this.set(key, text);
    return text;
  };

  /** The text of an entry. */
  get(key: string): string | undefined {
    return this.#entries.get(key)?.text;
  }

  /** Records what was read from a listed object. */
  set(key: string, text: string): void {
    const object = this.#listing?.objects.get(key);
    if (object === undefined || this.get(key) === text) return;
    const { bytes, modified } = object;
    this.#entries.set(key, {
      key,
      bytes,
      modified: modified.getTime(),
      text,
      isSaved: false,
      isConfirmed: true,
    });
  }

  /** Drops the entry of an object that was deleted. */
  forget(key: string): void {
    this.#entries.delete(key);
  }

  /** Drops the entry of a snapshot that has failed a check. Later runs must not find it in the stored index. */
  revoke(key: string): void {
    if (this.#entries.get(key)?.isSaved === true) this.#isWrong = true;
    this.forget(key);
  }

  /**
   * Compares entries with the objects themselves.
   * @returns false if one differs or cannot be read. Then the whole index is discarded.
   */
  async confirm(keys: readonly string[], signal: AbortSignal): Promise<boolean> {
    const differing: string[] = [];
    await forEachConcurrently(keys, async (key) => {
      const entry = this.#entries.get(key);
      if (entry === undefined || entry.isConfirmed) return;
      const text = await this.#unlessFaulty(readText(this.#store, key, signal), key, signal);
      if (text === undefined || unindent(text) !== entry.text) differing.push(key);
      else this.#entries.set(key, { ...entry, isConfirmed: true });
    });
    if (differing.length > 0) this.#entries.clear();
    return differing.length === 0;
  }

  /** Whether a new index would save enough requests, or the stored one is wrong or mostly about deleted backups. */
  get isOutdated(): boolean {
    const entries = [...this.#entries.values()];
    return this.#stored > 2 * entries.length + MIN_BACKUPS || this.#isWorthSaving(entries);
  }

  /** Whether the stored index has a passed check that has failed since. */
  get isWrong(): boolean {
    return this.#isWrong;
  }

  /** Stores a new index and deletes old ones, as far as the credentials permit. */
  async save(signal: AbortSignal): Promise<void> {
    const all = [...this.#entries.values()].sort((a, b) => (a.key < b.key ? 1 : -1));
    const entries = entriesThatFit(all);
    // The entries that never fit must not cause a new index in every run.
    if (entries.length < all.length && !this.#isWorthSaving(entries)) return;
    const { indexes = [] } = this.#listing ?? {};
    const last = indexNumber(indexes.at(-1)?.key ?? '', this.#prefix) ?? 0;
    try {
      await this.#store.putNew(indexKey(this.#prefix, last + 1), formatIndex(entries), signal);
      for (const { key } of indexes.slice(0, MAX_DELETIONS)) await this.#store.delete(key, signal);
    } catch (error) {
      ignoreRefusal(error);
    }
  }

  /** A run reads both the manifest and the start of each recent backup, so the two are counted separately. */
  #isWorthSaving(entries: readonly Entry[]): boolean {
    if (this.#isWrong) return true;
    const unsaved = entries.filter(({ isSaved }) => !isSaved);
    const checks = unsaved.filter(({ key }) => key.endsWith('.snap')).length;
    return Math.max(checks, unsaved.length - checks) >= (this.#stored === 0 ? MIN_BACKUPS : MAX_MISSING);
  }

  async #unlessFaulty<T>(reading: Promise<T>, key: string, signal: AbortSignal): Promise<T | undefined> {
    try {
      return await reading;
    } catch (error) {
      if (await isFaultOfObject(error, { store: this.#store, key, signal })) return undefined;
      throw error;
    }
  }
}

const unindent = (text: string): string => text.replace(/\n +/g, '\n');

/** What an index has of one object. It is valid while the store lists the object with this size and time. */
export interface IndexEntry {
  readonly key: string;
  readonly bytes: number;
  /** Milliseconds since 1970, by the store's clock. */
  readonly modified: number;
  /** The text of a manifest or sidecar. For a snapshot, the Raft position that it was seen to begin with. */
  readonly text: string;
}

/** Bytes of an index, compressed or not. This is enough for 50,000 backups of a cluster with a few engines. */
export const MAX_INDEX = 64 * 2 ** 20;

const lineSchema = z.tuple([z.string(), z.int(), z.int(), z.string()]);
const NEWLINE = 0x0a;

/** An index as it is stored: one JSON array a line, compressed with gzip. */
export function formatIndex(entries: readonly IndexEntry[]): Buffer {
  return gzipSync(Buffer.concat(entries.map((entry) => Buffer.from(lineOf(entry)))), { level: 1 });
}

/** The first entries, as many as fit into an index. */
function entriesThatFit<T extends IndexEntry>(entries: readonly T[]): T[] {
  let bytes = 0;
  return entries.filter((entry) => (bytes += Buffer.byteLength(lineOf(entry))) <= MAX_INDEX);
}

const lineOf = ({ key, bytes, modified, text }: IndexEntry): string =>
  `${JSON.stringify([key, bytes, modified, text])}\n`;

/** The entries of an index; none if it is damaged or has another format. */
export function parseIndex(body: Buffer): IndexEntry[] {
  let lines: Buffer;
  try {
    lines = gunzipSync(body, { maxOutputLength: MAX_INDEX });
  } catch {
    return [];
  }
  const entries: IndexEntry[] = [];
  for (let start = 0, end; (end = lines.indexOf(NEWLINE, start)) >= 0; start = end + 1) {
    const { data } = lineSchema.safeParse(parseJson(lines.toString('utf8', start, end)));
    if (data === undefined) return [];
    const [key, bytes, modified, text] = data;
    entries.push({ key, bytes, modified, text });
  }
  return entries;
}
