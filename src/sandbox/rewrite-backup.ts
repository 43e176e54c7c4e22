import { createHash } from 'node:crypto';
import type { VerifiedArchive } from '../archive/archive.ts';
import { AUDIT_TABLES } from '../archive/audit-tables.ts';
import { StateReader } from '../archive/state.ts';
import { sumOf, sumsFile } from '../archive/sums.ts';
import { TAR_BLOCK, tarFile, tarHeader } from '../archive/tar-header.ts';
import { parseJson } from '../base/json.ts';
import { UNSEAL_KEY } from '../reader/keys.ts';
import { EntryPicker, KEY_ENTRIES, storedRootKeyIn } from './core-entries.ts';
import { bytesOfBreaks, TransactionBreaks } from './transaction-breaks.ts';
import type { BackupPiece } from './unpack-backup.ts';

/** The storage prefix of rate limits, whose entries are renamed: they would throttle the reads of a sandbox. */
const RATE_LIMITS = 'sys/quotas/rate-limit/';
/** Matches the entry of an external plugin. Its name may have slashes, and a version may follow. */
const PLUGIN = /^core\/plugin-catalog\/(?:auth|database|secret)\/(.+?)(?:\/v\d+\.\d+\.\d+[^/]*)?$/;

/** The configuration found in a backup. */
export interface BackupSetup {
  /** Its keys and audit tables, as stored in `state.bin`. */
  readonly coreEntries: Buffer;
  /** Names of its external plugins. */
  readonly plugins: readonly string[];
}

/**
 * Yields a backup as a tar archive for a sandbox: without audit devices and rate limits, and with
 * added entries. The archive is completed only if the backup is valid.
 * @param added entries as stored in `state.bin`; they override those in the backup
 * @param onVerified is called before the end of the archive is yielded
 */
export async function* rewriteBackup(
  pieces: AsyncIterable<BackupPiece>,
  added: Buffer,
  onVerified: (archive: VerifiedArchive, setup: BackupSetup) => void,
): AsyncGenerator<Buffer> {
  const rewriter = new Rewriter(added);
  for await (const piece of pieces) {
    if ('name' in piece) rewriter.begin(piece.name, piece.size);
    else if ('bytes' in piece) rewriter.data(piece.bytes);
    else onVerified(piece.verified, rewriter.setup);
    yield* rewriter.take();
  }
  // Last, since a file that was packed again may have them first.
  yield* tarFile('SHA256SUMS', rewriter.sums);
  yield Buffer.alloc(2 * TAR_BLOCK);
}

/** A snapshot with these entries and no others, as a tar archive. */
export function snapshotOf(state: Buffer): Buffer[] {
  const meta = Buffer.from(JSON.stringify({ Version: 1, Index: 1, Term: 1, Size: state.length }));
  const files = [
    ['meta.json', meta],
    ['state.bin', state],
  ] as const;
  const sums = sumsFile(files.map(([name, content]) => [name, sumOf(content)]));
  return [
    ...files.flatMap(([name, content]) => tarFile(name, content)),
    ...tarFile('SHA256SUMS', sums),
    Buffer.alloc(2 * TAR_BLOCK),
  ];
}

/** Writes the files of a snapshot as it reads them. */
class Rewriter {
  readonly #added: Buffer;
  /** Whether the added entries replace the seal of the backup. */
  readonly #hasOtherSeal: boolean;
  /** Checksums of `meta.json` and `state.bin` as they are written. */
  readonly #sums = new Map<string, string>();
  readonly #core = new EntryPicker(new Set([...KEY_ENTRIES.map((name) => `core/${name}`), ...AUDIT_TABLES]));
  readonly #plugins = new Set<string>();
  readonly #state = new StateReader((key) => {
    const name = key.toString();
    // OpenBao does not respond if it can write to none of its audit devices, so a sandbox must not find any.
    // Rename in place: OpenBao ignores unknown keys, and removing an entry would change the announced size.
    if (AUDIT_TABLES.includes(name)) key.write('x', key.length - 1);
    if (name.startsWith(RATE_LIMITS)) key.write('x', RATE_LIMITS.length - 2);
    // A server with a Shamir seal reads this entry, and OpenBao 2.6 can leave a wrong one under any other seal.
    if (name === UNSEAL_KEY && this.#hasOtherSeal) key.write('x', key.length - 1);
    const plugin = PLUGIN.exec(name)?.[1];
    if (plugin !== undefined) this.#plugins.add(plugin);
  });
  readonly #withBreaks = new TransactionBreaks(this.#state);
  readonly #stateHash = createHash('sha256');
  #written: Buffer[] = [];
  #name = '';
  #bytes = 0;
  #left = 0;
  #small = Buffer.alloc(0);

  constructor(added: Buffer) {
    this.#added = added;
    this.#hasOtherSeal = storedRootKeyIn(added) !== undefined;
  }

  get setup(): BackupSetup {
    return { coreEntries: Buffer.concat(this.#core.found), plugins: [...this.#plugins] };
  }

  get sums(): Buffer {
    return sumsFile(this.#sums);
  }

  /** What was written since the last call. */
  take(): Buffer[] {
    const written = this.#written;
    this.#written = [];
    return written;
  }

  begin(name: string, bytes: number): void {
    this.#name = name;
    this.#left = bytes;
    this.#small = Buffer.alloc(0);
    if (name !== 'state.bin') return;
    this.#bytes = this.#grown(bytes);
    this.#written.push(tarHeader(name, this.#bytes));
  }

  data(bytes: Buffer): void {
    this.#left -= bytes.length;
    if (this.#name === 'state.bin') this.#addState(bytes);
    else this.#small = Buffer.concat([this.#small, bytes]);
    if (this.#left === 0 && !['state.bin', 'SHA256SUMS'].includes(this.#name))
      this.#written.push(...tarFile(this.#name, this.#smallContent()));
  }

  #grown(stateBytes: number): number {
    return stateBytes + bytesOfBreaks(stateBytes) + this.#added.length;
  }

  #addState(bytes: Buffer): void {
    this.#core.write(bytes);
    const done = this.#withBreaks.write(bytes);
    if (this.#left === 0) done.push(...this.#withBreaks.takeDue(), this.#added);
    for (const piece of done) this.#stateHash.update(piece);
    this.#written.push(...done);
    if (this.#left > 0) return;
    this.#sums.set('state.bin', this.#stateHash.digest('hex'));
    this.#written.push(Buffer.alloc(-this.#bytes & (TAR_BLOCK - 1)));
  }

  #smallContent(): Buffer {
    if (this.#name !== 'meta.json') return this.#small;
    const meta = parseJson(this.#small.toString()) as { readonly Size: number };
    const content = Buffer.from(JSON.stringify({ ...meta, Size: this.#grown(meta.Size) }));
    this.#sums.set('meta.json', sumOf(content));
    return content;
  }
}
