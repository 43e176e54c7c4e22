import type { Failure } from '../base/failure.ts';
import { TOOL_COMMANDS } from '../printed/tools.ts';
import { invalidSnapshot } from './invalid-snapshot.ts';

/** The signature, and the method "deflate". */
export const GZIP_SIGNATURE = Buffer.from([0x1f, 0x8b, 8]);
const FIXED_BYTES = 10;
/** The flags of RFC 1952 for the optional fields, in the order of those. OpenBao writes none. */
const EXTRA = 4;
const NAME = 8;
const COMMENT = 16;
const CRC = 2;
const RESERVED = 0xe0;
/** The longest extra field, with a name and a comment as long as Go reads them. */
const MAX_BYTES = 70_000;

/**
 * The length of the gzip header at the start of some bytes; undefined if they are too few.
 * @param mayHaveFields whether optional fields are allowed, such as the name that `gzip FILE` writes
 * @throws {Failure} `snapshot-unproven` if it is none
 */
export function gzipHeaderLength(bytes: Buffer, mayHaveFields: boolean): number | undefined {
  const known = GZIP_SIGNATURE.subarray(0, bytes.length);
  const flags = bytes[GZIP_SIGNATURE.length] ?? 0;
  if (!bytes.subarray(0, known.length).equals(known) || (flags & (mayHaveFields ? RESERVED : 0xff)) !== 0)
    throw notGzip(bytes);
  const end = endOfFields(bytes, flags);
  if (end <= bytes.length) return end;
  if (bytes.length > MAX_BYTES) throw notGzip(bytes);
  return undefined;
}

/** The index after the optional fields of a header. It is beyond the bytes if they are too few. */
function endOfFields(bytes: Buffer, flags: number): number {
  let at = FIXED_BYTES;
  if (flags & EXTRA) at += 2 + (at + 2 <= bytes.length ? bytes.readUInt16LE(at) : 0);
  for (const text of [NAME, COMMENT]) {
    if (flags & text) at = bytes.indexOf(0, at) + 1 || Infinity;
  }
  return flags & CRC ? at + 2 : at;
}

function notGzip(bytes: Buffer): Failure {
  if (bytes.indexOf(GZIP_SIGNATURE.subarray(0, 2)) === 0) {
    // gunzip refuses another method and reserved flags too.
    const opens = bytes.indexOf(GZIP_SIGNATURE) === 0 && ((bytes[GZIP_SIGNATURE.length] ?? 0) & RESERVED) === 0;
    const hint = opens ? `${TOOL_COMMANDS.gzipAgain()} gives it a plain header.` : undefined;
    return invalidSnapshot('was recompressed in a way that OpenBao does not use', hint);
  }
  if (bytes.toString('latin1', 257, 262) === 'ustar')
    return invalidSnapshot(
      'was unpacked: it is a tar archive, not gzip data',
      `${TOOL_COMMANDS.gzip()} packs it again.`,
    );
  const text = bytes.toString('latin1', 0, 60).replace(/\s+/g, ' ').trim();
  if (!/^[\x20-\x7e]+$/.test(text)) {
    return invalidSnapshot(`is not gzip data: it begins with the bytes ${bytes.toString('hex', 0, 4)}`);
  }
  const hint = 'Check the file or the address: a proxy or a login page may have responded in place of OpenBao.';
  return invalidSnapshot(`is not gzip data: it begins with "${text}"`, hint);
}
