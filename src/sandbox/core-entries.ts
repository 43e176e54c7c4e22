import { ArchiveVerifier, stateListener } from '../archive/archive.ts';
import { entryAt, valueOfEntry } from '../archive/state.ts';
import { STORED_ROOT_KEY } from '../reader/keys.ts';

/**
 * The only entries that a server with a network gets: the encrypted keys and the cluster's name. Without mounts,
 * leases, tokens or audit devices it has nothing to act on.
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
 * Reads entries under `core/`, as stored in `state.bin`. They come early in a snapshot. The rest is not read, so the
 * snapshot is not verified.
 * @param names their keys, without `core/`
 * @throws {Failure} `snapshot-unproven` if what was read is damaged
 */
export async function readCoreEntries(chunks: AsyncIterable<Buffer>, names: readonly string[]): Promise<Buffer> {
  const { found } = await readBeginning(chunks, new Set(names.map((name) => `core/${name}`)));
  return Buffer.concat(found);
}

/** As {@link readCoreEntries}, by whole keys. It returns each entry by itself, and the size of `state.bin`. */
export async function readBeginning(
  chunks: AsyncIterable<Buffer>,
  keys: KeySet,
): Promise<{ readonly found: readonly Buffer[]; readonly stateBytes: number }> {
  const picker = new EntryPicker(keys);
  const state = stateListener((bytes) => picker.write(bytes));
  let stateBytes = 0;
  const verifier = new ArchiveVerifier(
    {
      ...state,
      begin: (name, bytes) => {
        if (name === 'state.bin') stateBytes = bytes;
        state.begin(name, bytes);
      },
    },
    { isSavedFile: true },
  );
  try {
    for await (const chunk of chunks) {
      await verifier.write(chunk);
      if (picker.isDone) break;
    }
    if (!picker.isDone) await verifier.end();
    return { found: picker.found, stateBytes };
  } finally {
    verifier.destroy();
  }
}

/** The encrypted root key among some whole entries of `state.bin`. */
export function storedRootKeyIn(entries: Buffer): Buffer | undefined {
  const picker = new EntryPicker(new Set([STORED_ROOT_KEY]));
  picker.write(entries);
  return new Map(picker.found.flatMap(decodeEntry)).get(STORED_ROOT_KEY);
}

/** The key and the value of a whole entry; nothing if the bytes are none. */
export function decodeEntry(bytes: Buffer): [key: string, value: Buffer][] {
  const entry = entryAt(bytes, 0);
  if (typeof entry !== 'object') return [];
  return [[entry.key.toString('latin1'), valueOfEntry(bytes, entry)]];
}

type KeySet = Pick<ReadonlySet<string>, 'has'>;

/** Collects the entries with the given keys. Buffers at most one other entry. */
export class EntryPicker {
  readonly found: Buffer[] = [];
  isDone = false;
  readonly #keys: KeySet;
  #rest = Buffer.alloc(0);

  constructor(keys: KeySet) {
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
