/** The framing format of Snappy, in which servers store buckets. The library has only the blocks inside it. */
import snappy from 'snappyjs';
import { crc32c } from '../../base/crc32c.ts';

/** The mark `S` of the servers, and the identifier of a stream. */
const START = Buffer.from('S\xff\x06\x00\x00sNaPpY', 'latin1');
const COMPRESSED = 0;
const UNCOMPRESSED = 1;
/**
 * Where the length of a frame ends, and where its data begins. A frame begins with its type, its length in three bytes,
 * and a checksum, which counts towards that length.
 */
const LENGTH_END = 4;
const DATA_AT = 8;
const MAX_FRAME_BYTES = 65_536;

/** Unpacks an entry, which need not be compressed; undefined if its frames are invalid. */
export function unpackFrames(stored: Buffer): Buffer | undefined {
  if (!stored.subarray(0, START.length).equals(START)) return stored;
  const pieces: Buffer[] = [];
  try {
    for (let rest = stored.subarray(START.length); rest.length > 0;) {
      const end = LENGTH_END + rest.readUIntLE(1, 3);
      if (rest[0] !== COMPRESSED && rest[0] !== UNCOMPRESSED) return undefined;
      const data = rest.subarray(DATA_AT, end);
      const piece = rest[0] === COMPRESSED ? snappy.uncompress(data, MAX_FRAME_BYTES) : data;
      if (maskedCrc(piece) !== rest.readUInt32LE(LENGTH_END)) return undefined;
      pieces.push(piece);
      rest = rest.subarray(end);
    }
  } catch {
    return undefined;
  }
  return Buffer.concat(pieces);
}

/** Packs an entry as a server does. Manifests have the size of the buckets, so another form would look like a loss. */
export function packFrames(content: Buffer): Buffer {
  const frames: Buffer[] = [START];
  for (let at = 0; at < content.length; at += MAX_FRAME_BYTES) {
    const piece = content.subarray(at, at + MAX_FRAME_BYTES);
    const data = snappy.compress(piece);
    const header = Buffer.alloc(DATA_AT, COMPRESSED);
    header.writeUIntLE(DATA_AT - LENGTH_END + data.length, 1, 3);
    header.writeUInt32LE(maskedCrc(piece), LENGTH_END);
    frames.push(header, data);
  }
  return Buffer.concat(frames);
}

function maskedCrc(bytes: Buffer): number {
  const crc = crc32c(bytes);
  return (((crc >>> 15) | (crc << 17)) + 0xa282ead8) >>> 0;
}
