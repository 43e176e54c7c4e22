import { gunzipSync, gzipSync } from 'node:zlib';
import * as z from 'zod';
import { indexKey, indexNumber } from '../../archive/keys.ts';
import { forEachConcurrently } from '../../base/concurrently.ts';
import { parseJson } from '../../base/json.ts';
import type { ObjectStore } from '../../stores/store.ts';
import type { Listing } from './listing.ts';
import { isFaultOfObject } from './object-faults.ts';
import { ignoreRefusal, readObjectText, readSmall } from './small-objects.ts';

/** The number of backups from which a folder gets an index. */
const MIN_BACKUPS = 6;
/** The number of backups that the stored index must lack before a new one is written. Each costs a run two requests. */
const MAX_MISSING = 4;
/** How many old indexes are deleted with each new one. It is more than one, to catch up after a lock has expired. */
const MAX_DELETIONS = 2;

interface Entry extends IndexEntry {
  /** Whether the stored index has this entry. */
  readonly isSaved: boolean;
  /** Whether this run has read the entry from the object itself. */
  readonly isConfirmed: boolean;
}

/**
 * A cache of the manifests and sidecars of one cluster, stored beside them as one object. Retention and `latest` depend
 * on all manifests, and the index saves a request for each.
 *
 * The listing remains the truth: an entry counts only while its object is listed with the same size and time. So an
 * index that is missing, outdated or damaged only costs requests.
 *
 * The index also records which snapshots have passed a check. A snapshot can be damaged without a change in the
 * listing, so retention checks some snapshots again in each run that deletes.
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

  /** Reads the text of a manifest or sidecar from the index, or from the store if the index lacks it. */
  readonly read = async (key: string, signal: AbortSignal): Promise<string> => {
    const known = this.get(key);
    if (known !== undefined && isJson(known)) return known;
    this.forget(key);
    const text = await readObjectText(this.#store, key, signal);
    // One wrong response of the store must not outlast this run.
    if (isJson(text) && Buffer.byteLength(text) === this.#listing?.objects.get(key)?.bytes)
      this.set(key, unindent(text));
    return text;
  };

  /** Returns the text of an entry, or undefined if the index has none for this key. */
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

  /**
   * Drops the entry of a snapshot that has failed a check. If the stored index has that entry, it has to be replaced,
   * so that later runs do not rely on the earlier check.
   */
  revoke(key: string): void {
    if (this.#entries.get(key)?.isSaved === true) this.#isWrong = true;
    this.forget(key);
  }

  /**
   * Compares entries with the objects themselves.
   * @returns false if an object differs from its entry or cannot be read. The whole index is then discarded.
   */
  async confirm(keys: readonly string[], signal: AbortSignal): Promise<boolean> {
    const differing: string[] = [];
    await forEachConcurrently(keys, async (key) => {
      const entry = this.#entries.get(key);
      if (entry === undefined || entry.isConfirmed) return;
      const text = await this.#unlessFaulty(readObjectText(this.#store, key, signal), key, signal);
      if (text === undefined || unindent(text) !== entry.text) differing.push(key);
      else this.#entries.set(key, { ...entry, isConfirmed: true });
    });
    if (differing.length > 0) this.#entries.clear();
    return differing.length === 0;
  }

  /** Whether a new index would save enough requests, or the stored index is wrong or mostly about deleted backups. */
  get isOutdated(): boolean {
    const entries = [...this.#entries.values()];
    return this.#stored > 2 * entries.length + MIN_BACKUPS || this.#isWorthSaving(entries);
  }

  /** Whether the stored index says that a snapshot has passed a check, although it has failed one since. */
  get isWrong(): boolean {
    return this.#isWrong;
  }

  /** Stores a new index and deletes old ones, as far as the credentials permit. */
  async save(signal: AbortSignal): Promise<void> {
    const all = [...this.#entries.values()].sort((a, b) => (a.key < b.key ? 1 : -1));
    const entries = entriesThatFit(all);
    // If the index is full, only the entries that fit count. The others would otherwise cause a new index in every run.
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

  /**
   * Whether enough entries are unsaved to justify a new index. A run reads both the manifest and the start of each
   * recent backup, so these two kinds of entries are counted separately.
   */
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

const isJson = (text: string): boolean => parseJson(text) !== undefined;
const unindent = (text: string): string => text.replace(/\n +/g, '\n');

/**
 * What an index stores about one object. The entry is valid while the store lists the object with this size and time.
 */
export interface IndexEntry {
  readonly key: string;
  readonly bytes: number;
  /** When the store received the object, in milliseconds since 1970 by the store's clock. */
  readonly modified: number;
  /** The text of a manifest or sidecar. For a snapshot, this is the Raft position that a check found at its start. */
  readonly text: string;
}

/**
 * The maximum size of an index in bytes, both compressed and uncompressed. This is enough for 50,000 backups of a
 * cluster with a few engines.
 */
export const MAX_INDEX = 64 * 2 ** 20;

const lineSchema = z.tuple([z.string(), z.int(), z.int(), z.string()]);
const NEWLINE = 0x0a;

/** Formats an index as it is stored: one JSON array on each line, compressed with gzip. */
export function formatIndex(entries: readonly IndexEntry[]): Buffer {
  return gzipSync(Buffer.concat(entries.map((entry) => Buffer.from(formatEntry(entry)))), { level: 1 });
}

/** Returns as many of the first entries as fit into an index. */
function entriesThatFit<T extends IndexEntry>(entries: readonly T[]): T[] {
  let bytes = 0;
  return entries.filter((entry) => (bytes += Buffer.byteLength(formatEntry(entry))) <= MAX_INDEX);
}

const formatEntry = ({ key, bytes, modified, text }: IndexEntry): string =>
  `${JSON.stringify([key, bytes, modified, text])}\n`;

/** Parses the entries of an index. Returns no entries if the index is damaged or has another format. */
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
