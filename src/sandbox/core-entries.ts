import { ArchiveVerifier, stateListener } from '../snapshot/archive.ts';
import { entryAt } from '../snapshot/state.ts';

/**
 * All of a backup that a server with a network ever gets: the encrypted keys, and the name of the cluster. It has no mounts, leases,
 * tokens or audit devices then, and so nothing to act on.
 */
export const KEY_ENTRIES: readonly string[] = [
  'cluster/local/info',
  'hsm/barrier-unseal-keys',
  'keyring',
  'master',
  'raft/tls',
  'root-key',
  'seal-config',
];

/** Entries are sorted by their keys, and this one would follow the last in `core/`. */
const AFTER_CORE = 'core0';

/**
 * Some of the entries that OpenBao keeps about itself, as they stand in `state.bin`. They come early in a snapshot: the rest is not
 * read, so nothing is proven.
 * @param names their keys, without `core/`
 * @throws {Failure} `snapshot-unproven` if what was read is damaged
 */
export async function readCoreEntries(
  chunks: AsyncIterable<Buffer>,
  names: readonly string[],
): Promise<Buffer> {
  const picker = new EntryPicker(new Set(names.map((name) => `core/${name}`)));
  const proof = new ArchiveVerifier(stateListener((bytes) => picker.write(bytes)));
  try {
    for await (const chunk of chunks) {
      await proof.write(chunk);
      if (picker.isDone) break;
    }
    if (!picker.isDone) await proof.end();
    return Buffer.concat(picker.found);
  } finally {
    proof.destroy();
  }
}

/** Keeps the entries with certain keys, and no more than one other entry at a time. */
export class EntryPicker {
  readonly found: Buffer[] = [];
  isDone = false;
  readonly #keys: ReadonlySet<string>;
  #rest = Buffer.alloc(0);

  constructor(keys: ReadonlySet<string>) {
    this.#keys = keys;
  }

  /** Takes the next bytes of `state.bin`. */
  write(bytes: Buffer): void {
    if (this.isDone) return;
    this.#rest = Buffer.concat([this.#rest, bytes]);
    for (let entry = entryAt(this.#rest, 0); entry !== undefined; entry = entryAt(this.#rest, 0)) {
      if (entry === 'unknown' || entry.key.toString('latin1') >= AFTER_CORE) {
        this.isDone = true;
        return;
      }
      if (entry.end > this.#rest.length) return;
      if (this.#keys.has(entry.key.toString('latin1'))) this.found.push(this.#rest.subarray(0, entry.end));
      this.#rest = this.#rest.subarray(entry.end);
    }
  }
}
