import type { Failure } from '../base/failure.ts';
import { invalidSnapshot, PACK_AGAIN, type Tolerate } from './invalid-snapshot.ts';

const BLOCK_BYTES = 512;
/**
 * The largest PAX header that is read. OpenBao needs 40 bytes for a size beyond 8 GiB, and writes nothing else there.
 */
const MAX_EXTENDED_BYTES = 4_096;

/** PAX records that change neither the name nor the content of a file. */
const HARMLESS_RECORDS = /^(\d+ ([amc]time|[ug](id|name)|(SCHILY|LIBARCHIVE)\.[^=\n]+)=[^\n]*\n)+$/;
const REPACKED = 'was packed again';

/** Receives what an archive contains, in its order. An error that it throws stops the reader. */
export interface TarListener {
  /** A file begins. */
  begin(name: string, bytes: number): void;
  /** The next bytes of the file, valid only until this returns. */
  data(bytes: Buffer): void;
  /** The archive ended correctly. */
  end(): void;
}

/** Uses bytes from the front and returns how many; 0 if there are too few of them yet. */
type Consumer = (bytes: Buffer) => number;

/** Reads the few kinds of tar header that OpenBao writes, from pieces of any size, and refuses all others. */
export class TarReader {
  readonly #listener: TarListener;
  readonly #tolerate: Tolerate | undefined;
  #step: Consumer = (bytes) => this.#header(bytes);
  #kept = Buffer.alloc(0);
  #left = 0;
  #padding = 0;
  #extendedSize: number | undefined;
  #emptyBlocks = 0;

  constructor(listener: TarListener, tolerate?: Tolerate) {
    this.#tolerate = tolerate;
    this.#listener = listener;
  }

  /** Takes the next bytes. */
  write(chunk: Buffer): void {
    let bytes = this.#kept.length > 0 ? Buffer.concat([this.#kept, chunk]) : chunk;
    while (bytes.length > 0) {
      const used = this.#step(bytes);
      if (used === 0) break;
      bytes = bytes.subarray(used);
    }
    this.#kept = Buffer.from(bytes);
  }

  #header(bytes: Buffer): number {
    if (bytes.length < BLOCK_BYTES) return 0;
    const block = bytes.subarray(0, BLOCK_BYTES);
    if (isEmpty(block)) this.#emptyBlock();
    else this.#file(block);
    return BLOCK_BYTES;
  }

  /** Counts a block of zeros. Two of them end an archive. */
  #emptyBlock(): void {
    if (this.#extendedSize !== undefined) throw invalidHeader();
    this.#emptyBlocks += 1;
    if (this.#emptyBlocks < 2) return;
    this.#step = (next) => this.#afterEnd(next);
    this.#listener.end();
  }

  /**
   * Takes the bytes after the end of the archive. Only zeros in a saved file are accepted: `tar` fills its archives
   * with zeros to a multiple of 10 KiB.
   */
  #afterEnd(bytes: Buffer): number {
    if (this.#tolerate === undefined || !isEmpty(bytes))
      throw invalidSnapshot('has extra data after the end of its archive', PACK_AGAIN);
    this.#tolerate(REPACKED);
    return bytes.length;
  }

  #file(block: Buffer): void {
    const type = typeOf(block);
    const name = nameOf(block);
    const size = this.#extendedSize ?? octalAt(block, 124, 12);
    if (this.#emptyBlocks > 0 || !isValidHeader(block) || !Number.isSafeInteger(size)) throw invalidHeader();
    this.#left = size;
    this.#padding = -size & (BLOCK_BYTES - 1);
    if (type === 'x' && size <= MAX_EXTENDED_BYTES) {
      if (this.#extendedSize !== undefined) throw invalidHeader();
      this.#step = (next) => this.#extended(next);
      return;
    }
    if (!isRegularFile(type, name))
      throw invalidSnapshot(`contains ${JSON.stringify(name)}, which is not a regular file`, PACK_AGAIN);
    this.#extendedSize = undefined;
    this.#listener.begin(name, size);
    if (size > 0) this.#step = (next) => this.#data(next);
  }

  /** A PAX header, which carries the size of a file of 8 GiB or more. */
  #extended(bytes: Buffer): number {
    const used = this.#left + this.#padding;
    if (bytes.length < used) return 0;
    const records = bytes.toString('latin1', 0, this.#left);
    const [, length, size] = /^(\d+) size=(\d+)\n$/.exec(records) ?? [];
    if (Number(length) === this.#left) this.#extendedSize = Number(size);
    else if (this.#tolerate !== undefined && HARMLESS_RECORDS.test(records)) this.#tolerate(REPACKED);
    else throw invalidSnapshot('contains an extended tar header that OpenBao does not write', PACK_AGAIN);
    this.#step = (next) => this.#header(next);
    return used;
  }

  #data(bytes: Buffer): number {
    const part = bytes.length > this.#left ? bytes.subarray(0, this.#left) : bytes;
    this.#left -= part.length;
    if (part.length > 0) this.#listener.data(part);
    if (this.#left > 0) return part.length;
    const padding = Math.min(this.#padding, bytes.length - part.length);
    this.#padding -= padding;
    if (this.#padding === 0) this.#step = (next) => this.#header(next);
    return part.length + padding;
  }
}

/** A file in the beginning of an archive. */
export interface FileAtStart {
  readonly name: string;
  /** As much of its content as that beginning has. */
  readonly start: Buffer;
}

/** The regular files in the first bytes of any tar archive; undefined if these are of none. */
export function filesAtStart(bytes: Buffer): FileAtStart[] | undefined {
  const files: FileAtStart[] = [];
  let at = 0;
  while (at + BLOCK_BYTES <= bytes.length) {
    const block = bytes.subarray(at, at + BLOCK_BYTES);
    if (!isValidHeader(block)) break;
    const name = nameOf(block);
    const size = octalAt(block, 124, 12);
    at += BLOCK_BYTES;
    if (isRegularFile(typeOf(block), name)) files.push({ name, start: bytes.subarray(at, at + size) });
    at += Math.ceil(size / BLOCK_BYTES) * BLOCK_BYTES;
  }
  return at === 0 ? undefined : files;
}

function typeOf(block: Buffer): string {
  return String.fromCharCode(block.readUInt8(156));
}

function invalidHeader(): Failure {
  return invalidSnapshot('is damaged: it contains an invalid tar header');
}

/** Whether a header is that of a regular file. For tar, a name that ends with a slash is a folder whatever its type. */
function isRegularFile(type: string, name: string): boolean {
  return (type === '0' || type === '\0') && name !== '' && !name.endsWith('/');
}

/** The name in a header, with its prefix. Only the POSIX format has a prefix; others keep different fields there. */
function nameOf(block: Buffer): string {
  const prefix = textAt(block, 257, 6) === 'ustar' ? textAt(block, 345, 155) : '';
  return `${prefix === '' ? '' : `${prefix}/`}${textAt(block, 0, 100)}`;
}

/** The number in a field of octal digits; 0 if it has only NULs, and NaN for anything else. */
function octalAt(block: Buffer, start: number, length: number): number {
  const field = block.toString('latin1', start, start + length);
  if (/^\0+$/.test(field)) return 0;
  return /^ *[0-7]+[ \0]*$/.test(field) ? Number.parseInt(field, 8) : NaN;
}

/** Offset and length of mode, owner, group, size and time. */
const NUMERIC_FIELDS = [
  [100, 8],
  [108, 8],
  [116, 8],
  [124, 12],
  [136, 12],
] as const;

function isValidHeader(block: Buffer): boolean {
  return hasRightSum(block) && NUMERIC_FIELDS.every(([start, length]) => octalAt(block, start, length) >= 0);
}

function isEmpty(block: Buffer): boolean {
  return block.every((byte) => byte === 0);
}

/** The text of a field, which ends at its first NUL. */
function textAt(block: Buffer, start: number, length: number): string {
  const field = block.subarray(start, start + length);
  const end = field.indexOf(0);
  return field.toString('latin1', 0, end < 0 ? length : end);
}

/** Whether a header has the right checksum: the sum of its bytes, with the checksum field counted as spaces. */
function hasRightSum(block: Buffer): boolean {
  const sum = block.reduce((total, byte, at) => total + (at >= 148 && at < 156 ? 0x20 : byte), 0);
  return octalAt(block, 148, 8) === sum;
}
