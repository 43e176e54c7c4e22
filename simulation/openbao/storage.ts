/** What a cluster has stored, under the keys that OpenBao uses. Values are JSON, and are never changed in place. */
export type Entries = ReadonlyMap<string, unknown>;

/** The changes of one request. The entries that it began with stay as they are. */
export class Transaction {
  /** The number of writes so far. Each is one entry of the Raft log. */
  writes = 0;
  #entries: Entries;
  #own: Map<string, unknown> | undefined;

  constructor(entries: Entries) {
    this.#entries = entries;
  }

  /** The entries with all changes so far. */
  get entries(): Entries {
    return this.#entries;
  }

  /** The value of a key; undefined if there is none. */
  get(key: string): unknown {
    return this.#entries.get(key);
  }

  /** Stores a value. */
  put(key: string, value: unknown): void {
    this.#change().set(key, value);
  }

  /** Deletes a key, if it exists. */
  delete(key: string): void {
    if (this.#entries.has(key)) this.#change().delete(key);
  }

  /** Deletes all keys with a prefix. */
  deleteBelow(prefix: string): void {
    for (const [name] of below(this.#entries, prefix)) this.delete(prefix + name);
  }

  #change(): Map<string, unknown> {
    this.writes += 1;
    this.#entries = this.#own ??= new Map(this.#entries);
    return this.#own;
  }
}

/** The entries whose keys have a prefix, by the rest of their keys. */
export function below(entries: Entries, prefix: string): [name: string, value: unknown][] {
  const found: [string, unknown][] = [];
  for (const [key, value] of entries) if (key.startsWith(prefix)) found.push([key.slice(prefix.length), value]);
  return found;
}

/** The names and folders directly below a prefix, as a LIST request returns them. */
export function namesBelow(entries: Entries, prefix: string): string[] {
  return [...new Set(below(entries, prefix).map(([name]) => name.replace(/\/.*/, '/')))].sort();
}
