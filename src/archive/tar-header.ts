/** Block size of a tar archive. */
export const TAR_BLOCK = 512;
/** The largest size that fits a tar header: eleven octal digits. */
const MAX_TAR_SIZE = 8 ** 11 - 1;

/** The header of a file. From 8 GiB on a PAX header with the size precedes it, as Go writes it. */
export function tarHeader(name: string, size: number): Buffer {
  if (size <= MAX_TAR_SIZE) return tarBlock(name, size, '0');
  const field = ` size=${size}\n`;
  const record = Buffer.alloc(TAR_BLOCK);
  const recordBytes = record.write(`${field.length + 2}${field}`);
  return Buffer.concat([tarBlock(`PaxHeaders.0/${name}`, recordBytes, 'x'), record, tarBlock(name, 0, '0')]);
}

/** A whole file: header, content and padding. */
export function tarFile(name: string, content: Buffer): Buffer[] {
  return [tarHeader(name, content.length), content, Buffer.alloc(-content.length & (TAR_BLOCK - 1))];
}

/** One tar header; `type` is 0 for a plain file. */
export function tarBlock(name: string, size: number, type: string): Buffer {
  const block = Buffer.alloc(TAR_BLOCK);
  const octal = (value: number, digits: number): string => value.toString(8).padStart(digits, '0');
  block.write(name, 0);
  block.write(octal(0o600, 7), 100);
  block.write(octal(size, 11), 124);
  block.write(octal(0, 11), 136);
  block.write(`        ${type}`, 148);
  block.write('ustar\u000000', 257);
  const sum = block.reduce((total, byte) => total + byte, 0);
  block.write(`${octal(sum, 6)}\0 `, 148);
  return block;
}
