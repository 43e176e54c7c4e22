import { createSecretKey } from 'node:crypto';
import { bytesField, varintAt } from '../../archive/protobuf.ts';
import { sealKeyId } from '../../archive/seal.ts';
import { stateEntry } from '../../archive/testing/entries.ts';
import { pack, snapshotFiles, sumsOf } from '../../archive/testing/generate.ts';
import { readState } from '../../archive/testing/read-state.ts';
import {
  barrierValue,
  type ByteSource,
  NONCE_BYTES,
  openBarrierValue,
  openBlob,
  type Seal,
  sealBlob,
  seededBytes,
  type TermKey,
} from './ciphers.ts';

const STORED_ROOT_KEY = 'core/hsm/barrier-unseal-keys';
const KEYRING = 'core/keyring';

/** The time at which the writer says that things were made. */
export const WRITTEN_AT = '2026-01-02T03:04:05Z';

/** The storage of a server behind its barrier. It makes snapshots that are really encrypted. */
export class Storage {
  /** The stored values by their paths. A test may damage them here. */
  readonly entries: Map<string, Buffer>;
  /** The source of its keys, nonces and UUIDs. */
  readonly bytes: ByteSource;
  #seal: Seal;
  #rootKey: Buffer;
  #terms: readonly TermKey[];

  private constructor(
    entries: Map<string, Buffer>,
    bytes: ByteSource,
    keys: { seal: Seal; rootKey: Buffer; terms: readonly TermKey[] },
  ) {
    this.entries = entries;
    this.bytes = bytes;
    this.#seal = keys.seal;
    this.#rootKey = keys.rootKey;
    this.#terms = keys.terms;
  }

  /** Storage with nothing but its keys. The same seed and the same calls give the same bytes. */
  static create(seed: string, seal: 'static' | 'shamir' = 'static'): Storage {
    const bytes = seededBytes(seed);
    const storage = new Storage(new Map(), bytes, {
      seal: { key: bytes(32), id: seal === 'static' ? 'k1' : undefined },
      rootKey: bytes(32),
      terms: [{ term: 1, key: createSecretKey(bytes(32)) }],
    });
    storage.#storeKeys();
    return storage;
  }

  /** The storage in a snapshot of a real server, to which entries can then be added. */
  static async open(snapshot: AsyncIterable<Buffer> | Iterable<Buffer>, sealKey: Buffer): Promise<Storage> {
    const entries = entriesOf((await readState(snapshot)).state);
    const stored = entries.get(STORED_ROOT_KEY);
    const ring = entries.get(KEYRING);
    if (stored === undefined || ring === undefined) throw new Error('The snapshot lacks its keys');
    const [encoded] = JSON.parse(openBlob(sealKey, stored).toString()) as [string];
    const rootKey = Buffer.from(encoded, 'base64');
    const keyring = openBarrierValue([{ term: 1, key: createSecretKey(rootKey) }], KEYRING, ring);
    const { Keys } = JSON.parse(keyring.toString()) as { Keys: { Term: number; Value: string }[] };
    const terms = Keys.map(({ Term, Value }) => ({ term: Term, key: createSecretKey(Value, 'base64') }));
    return new Storage(entries, seededBytes(ring.toString('hex')), {
      seal: { key: sealKey, id: sealKeyId(stored) },
      rootKey,
      terms: terms.sort((one, other) => one.term - other.term),
    });
  }

  /** The static key, or the combined shares. */
  get sealKey(): Buffer {
    return this.#seal.key;
  }

  /** The key of the keyring. */
  get rootKey(): Buffer {
    return this.#rootKey;
  }

  /** A copy that can be changed separately. What is not written again keeps its ciphertext. */
  clone(): Storage {
    const keys = { seal: this.#seal, rootKey: this.#rootKey, terms: this.#terms };
    return new Storage(new Map(this.entries), this.bytes, keys);
  }

  /**
   * Encrypts a value under the newest term, or under the root key if it is the keyring.
   * @param version of the barrier's format
   */
  put(path: string, plain: Buffer | string, version?: number): void {
    const under = this.#keysOf(path).at(-1);
    if (under === undefined) throw new Error('The keyring is empty');
    const value = barrierValue({ ...under, version }, this.bytes(NONCE_BYTES), path, Buffer.from(plain));
    this.entries.set(path, unpooled(value));
  }

  /** The plaintext of an entry. Throws if there is none. */
  get(path: string): Buffer {
    const value = this.entries.get(path);
    if (value === undefined) throw new Error(`There is no entry ${path}`);
    return openBarrierValue(this.#keysOf(path), path, value);
  }

  /** The paths that begin with a prefix, in the order of a snapshot. */
  paths(prefix = ''): string[] {
    // BoltDB sorts by bytes, which for UTF-8 is not the order of JavaScript's strings.
    const found = [...this.entries.keys()].filter((path) => path.startsWith(prefix));
    const asBytes = found.map((path) => Buffer.from(path).toString('latin1')).sort();
    return asBytes.map((path) => Buffer.from(path, 'latin1').toString());
  }

  /** Replaces a key, as `sys/rotate`, `sys/rotate/root` or a new static key do. Entries stay under their terms. */
  rotate(which: 'barrier' | 'root' | 'seal' = 'barrier'): void {
    const key = this.bytes(32);
    if (which === 'barrier')
      this.#terms = [...this.#terms, { term: this.#terms.length + 1, key: createSecretKey(key) }];
    if (which === 'root') this.#rootKey = key;
    if (which === 'seal') this.#seal = { key, id: this.#seal.id?.concat('-next') };
    this.#storeKeys();
  }

  /** The content of `state.bin`: the entries at these paths, in this order. */
  state(paths: readonly string[] = this.paths()): Buffer {
    return Buffer.concat(paths.map((path) => unpooled(stateEntry(path, this.entries.get(path) ?? ''))));
  }

  /**
   * A snapshot with the right checksums, sealed, whatever the state is.
   * @param level 0 stores as OpenBao 2.6 does, 1 to 9 compress
   */
  snapshot(state: Buffer = this.state(), level = 0): Buffer {
    const files = snapshotFiles({ stateBytes: 0, content: state }).slice(0, 2);
    const sums = sumsOf(files);
    const sealed = sealBlob(this.#seal, this.bytes(NONCE_BYTES), sums.content);
    return Buffer.concat([...pack([...files, sums, { name: 'SHA256SUMS.sealed', content: sealed }], level)]);
  }

  #keysOf(path: string): readonly TermKey[] {
    return path === KEYRING ? [{ term: 1, key: createSecretKey(this.#rootKey) }] : this.#terms;
  }

  #storeKeys(): void {
    const rootKey = this.#rootKey.toString('base64');
    const stored = Buffer.from(JSON.stringify([rootKey]));
    this.entries.set(STORED_ROOT_KEY, sealBlob(this.#seal, this.bytes(NONCE_BYTES), stored));
    const keyring = {
      MasterKey: rootKey,
      Keys: this.#terms.map(({ term, key }) => ({
        Term: term,
        Version: 1,
        Value: key.export().toString('base64'),
        InstallTime: WRITTEN_AT,
      })),
      RotationConfig: { Disabled: false, MaxOperations: 3_865_470_566, Interval: 0 },
    };
    this.put(KEYRING, JSON.stringify(keyring));
  }
}

/** A copy with memory of its own: a slice of Node's pool keeps all the garbage beside it alive. */
function unpooled(bytes: Buffer): Buffer {
  return Buffer.alloc(bytes.length, bytes);
}

function entriesOf(state: Buffer): Map<string, Buffer> {
  const entries = new Map<string, Buffer>();
  for (let length = varintAt(state, 0); length !== undefined;) {
    const end = length.end + length.value;
    const message = state.subarray(length.end, end);
    entries.set(bytesField(message, 1).toString(), bytesField(message, 2));
    length = varintAt(state, end);
  }
  return entries;
}
