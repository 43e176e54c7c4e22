// Each index is in range: it is masked to a byte, or below a length.
/* eslint-disable @typescript-eslint/no-non-null-assertion */

/** A CRC of 32 bits as stores write it: base64 of its four bytes, the highest first. */
export function encodeCrc(crc: number): string {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(crc);
  return bytes.toString('base64');
}

/** The polynomial of CRC-32, its bits reversed. */
const POLYNOMIAL = 0xedb88320;
/** 1, and x: polynomials over two elements with the coefficient of x⁰ in the highest bit. */
const ONE = 0x80000000;
const X = 0x40000000;

/** The product of two polynomials modulo that of CRC-32. */
function multiply(a: number, b: number): number {
  let product = 0;
  let shifted = b;
  for (let bit = ONE; bit !== 0; bit >>>= 1) {
    if ((a & bit) !== 0) product ^= shifted;
    shifted = (shifted & 1) === 0 ? shifted >>> 1 : (shifted >>> 1) ^ POLYNOMIAL;
  }
  return product >>> 0;
}

/**
 * The CRC-32 of two pieces together, from that of each: so that no byte is read twice for the sums of the parts and
 * of the whole.
 * @param length bytes of the second piece
 */
export function combineCrc32(first: number, second: number, length: number): number {
  let shift = ONE;
  let square = X;
  for (let bits = length * 8; bits > 0; bits = Math.floor(bits / 2)) {
    if (bits % 2 === 1) shift = multiply(square, shift);
    square = multiply(square, square);
  }
  return (multiply(shift, first) ^ second) >>> 0;
}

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
