// Each index is in range: it is masked to a byte, or below a length.
/* eslint-disable @typescript-eslint/no-non-null-assertion */

/** The Castagnoli polynomial, with its bits reversed. */
const CASTAGNOLI = 0x82f63b78;

/**
 * `Tk[b]` is what byte `b` does to the checksum when `k` more bytes follow it. Eight bytes then take eight look-ups
 * that do not depend on each other ("slicing by 8").
 */
const [T0, T1, T2, T3, T4, T5, T6, T7] = makeTables();

/**
 * The CRC32C of `bytes`, or of everything before them and `bytes` when `before` is the checksum of the former.
 *
 * It costs about 0.7 CPU seconds for each GB, half of what MD5 in OpenSSL does; node:zlib has only the other CRC32.
 */
export function crc32c(bytes: Buffer, before = 0): number {
  let crc = ~before;
  // Words need an aligned start, which parts have; anything else is taken byte by byte. They are read in the machine's
  // order of bytes, which is little-endian wherever our images run.
  const words = bytes.byteOffset % 4 === 0 ? Math.floor(bytes.length / 8) * 2 : 0;
  const view = new Int32Array(bytes.buffer, words === 0 ? 0 : bytes.byteOffset, words);
  for (let i = 0; i < words; i += 2) {
    const low = crc ^ view[i]!;
    const high = view[i + 1]!;
    crc =
      T7[low & 255]! ^
      T6[(low >>> 8) & 255]! ^
      T5[(low >>> 16) & 255]! ^
      T4[low >>> 24]! ^
      T3[high & 255]! ^
      T2[(high >>> 8) & 255]! ^
      T1[(high >>> 16) & 255]! ^
      T0[high >>> 24]!;
  }
  for (let i = words * 4; i < bytes.length; i += 1) crc = (crc >>> 8) ^ T0[(crc ^ bytes[i]!) & 255]!;
  return ~crc >>> 0;
}

type Table = Int32Array<ArrayBuffer>;
type Tables = [Table, Table, Table, Table, Table, Table, Table, Table];

function makeTables(): Tables {
  const shifted = (crc: number): number => (crc & 1 ? (crc >>> 1) ^ CASTAGNOLI : crc >>> 1);
  const first = Int32Array.from({ length: 256 }, (_, byte) => {
    let crc = byte;
    for (let bit = 0; bit < 8; bit += 1) crc = shifted(crc);
    return crc;
  });
  const next = (table: Table): Table => table.map((crc) => (crc >>> 8) ^ first[crc & 255]!);
  const tables = [first];
  while (tables.length < 8) tables.push(next(tables.at(-1)!));
  return tables as Tables;
}
