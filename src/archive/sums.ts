import { createHash } from 'node:crypto';

/** The content of the file `SHA256SUMS`. */
export function sumsFile(sums: Iterable<readonly [name: string, sum: string]>): Buffer {
  return Buffer.from([...sums].map(([name, sum]) => `${sum}  ${name}\n`).join(''));
}

/** The checksum of a small file, as {@link sumsFile} takes it. */
export function sumOf(content: Buffer): string {
  return createHash('sha256').update(content).digest('hex');
}
