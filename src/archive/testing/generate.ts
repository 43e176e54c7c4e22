import { createCipheriv, createHash } from 'node:crypto';
import { constants, crc32, deflateRawSync } from 'node:zlib';
import { TAR_BLOCK, tarHeader } from '../tar-header.ts';

/** A file for an archive. */
export interface PlainFile {
  readonly name: string;
  readonly content: Buffer;
  /** How often the content is repeated; once by default. A file of any size then needs little memory. */
  readonly times?: number;
}

/** Parameters of a generated snapshot. */
export interface SnapshotShape {
  /** Length of `state.bin`; rounded up to whole MiB beyond the first. */
  readonly stateBytes: number;
  /** The content of `state.bin`, in place of noise. */
  readonly content?: Buffer;
  readonly index?: number;
  readonly sealKeyId?: string;
}

const MEBIBYTE = 2 ** 20;

/**
 * The four files of a valid snapshot, in the order in which OpenBao writes them. The same shape gives the same bytes.
 */
export function snapshotFiles({ stateBytes, content, index = 39, sealKeyId = 'k1' }: SnapshotShape): PlainFile[] {
  const state: PlainFile = {
    name: 'state.bin',
    content: content ?? noise(Math.min(stateBytes, MEBIBYTE)),
    times: Math.max(1, Math.ceil(stateBytes / MEBIBYTE)),
  };
  const meta = {
    Version: 1,
    ID: 'bolt-snapshot',
    Index: index,
    Term: 3,
    Peers: null,
    Configuration: { Servers: [{ Suffrage: 0, ID: 'n1', Address: '127.0.0.1:8201' }] },
    ConfigurationIndex: 1,
    Size: sizeOf(state),
  };
  const metaFile = { name: 'meta.json', content: Buffer.from(`${JSON.stringify(meta)}\n`) };
  return [metaFile, state, sumsOf([state, metaFile]), { name: 'SHA256SUMS.sealed', content: seal(sealKeyId) }];
}

/** A list of checksums, as `sha256sum` and OpenBao write it. */
export function sumsOf(files: readonly PlainFile[]): PlainFile {
  const lines = files.map((file) => `${sha256(file)}  ${file.name}\n`);
  return { name: 'SHA256SUMS', content: Buffer.from(lines.join('')) };
}

/**
 * Packs files as OpenBao does: gzip of tar.
 * @param level 0 stores as OpenBao 2.6 does, 1 to 9 compress as earlier ones do
 */
export function* pack(files: readonly PlainFile[], level: number): Generator<Buffer> {
  let crc = 0;
  let length = 0;
  function* add(content: Buffer, times = 1): Generator<Buffer> {
    // Flushed, a piece ends at a whole byte and does not point back: packed once, it can be repeated.
    const packed = deflateRawSync(content, { level, finishFlush: constants.Z_FULL_FLUSH });
    for (let time = 0; time < times; time += 1) {
      crc = crc32(content, crc);
      length += content.length;
      yield packed;
    }
  }
  yield Buffer.from([0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff]);
  for (const file of files) {
    const size = sizeOf(file);
    yield* add(tarHeader(file.name, size));
    yield* add(file.content, file.times);
    yield* add(Buffer.alloc(-size & (TAR_BLOCK - 1)));
  }
  yield* add(Buffer.alloc(2 * TAR_BLOCK));
  const emptyLastBlock = [1, 0, 0, 0xff, 0xff];
  const end = Buffer.from([...emptyLastBlock, ...Buffer.alloc(8)]);
  end.writeUInt32LE(crc, 5);
  end.writeUInt32LE(length % 2 ** 32, 9);
  yield end;
}

function sizeOf({ content, times = 1 }: PlainFile): number {
  return content.length * times;
}

function sha256({ content, times = 1 }: PlainFile): string {
  const hash = createHash('sha256');
  for (let time = 0; time < times; time += 1) hash.update(content);
  return hash.digest('hex');
}

/** Mostly noise, as the encrypted values of OpenBao are, with a little text, as its keys are. Always the same. */
export function noise(bytes: number): Buffer {
  const cipher = createCipheriv('aes-128-ctr', Buffer.alloc(16), Buffer.alloc(16));
  const content = cipher.update(Buffer.alloc(bytes));
  for (let at = 0; at < bytes; at += 1_024) {
    content.fill('logical/secret/data/', at, Math.min(at + 128, bytes));
  }
  return content;
}

/** The sealed checksums of a static seal: a `BlobInfo` message with the key ID and a fake ciphertext. */
function seal(keyId: string): Buffer {
  const bytes = (field: number, value: Buffer): Buffer =>
    Buffer.concat([Buffer.from([field * 8 + 2, value.length]), value]);
  const keyInfo = bytes(3, Buffer.from(keyId));
  return Buffer.concat([bytes(1, noise(100)), bytes(5, keyInfo)]);
}
