import { gunzipSync } from 'node:zlib';
import { field, stateEntry } from '../../src/archive/testing/entries.ts';
import { pack, type PlainFile, sumsOf } from '../../src/archive/testing/generate.ts';
import { AUDIT, auditTableIn } from './audit.ts';
import type { Replica } from './disk.ts';
import { ROOT_KEY, rootKeyIn, type SealKey } from './seal.ts';
import type { Entries } from './storage.ts';

/** What a snapshot holds. */
export interface SnapshotContents {
  readonly entries: Entries;
  readonly index: number;
  /** The seal key that signed its checksums. */
  readonly signedBy: SealKey;
}

const BLOCK = 512;
/** The least that an audit device adds to its encrypted table. */
const AUDIT_DEVICE_BYTES = 190;

/**
 * A snapshot in the format of OpenBao 2.6, which the executor verifies like a real one. Its values are JSON instead of
 * ciphertext, so that {@link readArchive} can read them.
 * @param nonce of the seal, so that no two snapshots have the same bytes
 */
export function writeArchive(
  { entries, index, term, peers, peersIndex = 1 }: Replica,
  signedBy: SealKey,
  nonce: Buffer,
): Buffer {
  const valueOf = (key: string): Buffer | string => {
    if (key === ROOT_KEY) return sealed(rootKeyIn(entries));
    const devices = key === AUDIT ? Object.keys(auditTableIn(entries)).length : 0;
    return JSON.stringify(entries.get(key)).padEnd(devices * AUDIT_DEVICE_BYTES);
  };
  const content = Buffer.concat([...entries.keys()].sort().map((key) => stateEntry(key, valueOf(key))));
  const servers = peers.map(({ id, host, isVoter }) => ({
    Suffrage: isVoter ? 0 : 1,
    ID: id,
    Address: `${host}:8201`,
  }));
  const meta = {
    Version: 1,
    Index: index,
    Term: term,
    Configuration: { Servers: servers },
    ConfigurationIndex: peersIndex,
    Size: content.length,
  };
  const files = [
    { name: 'meta.json', content: Buffer.from(`${JSON.stringify(meta)}\n`) },
    { name: 'state.bin', content },
  ];
  return Buffer.concat([
    ...pack(
      [
        ...files,
        sumsOf(files),
        { name: 'SHA256SUMS.sealed', content: Buffer.concat([sealed(signedBy), field(2, nonce)]) },
      ],
      0,
    ),
  ]);
}

/** A `BlobInfo` of go-kms-wrapping, with the key itself in place of a ciphertext. */
function sealed(key: SealKey): Buffer {
  return Buffer.concat([field(1, JSON.stringify(key)), field(5, field(3, key.id))]);
}

/**
 * The contents of an archive of {@link writeArchive}; undefined if it is damaged. It shares no code with the executor.
 */
export function readArchive(archive: Buffer): SnapshotContents | undefined {
  try {
    const [meta, state, , seal] = filesIn(gunzipSync(archive)).map(({ content }) => content);
    if (meta === undefined || state === undefined || seal === undefined) return undefined;
    const entries = piecesOf(state, 0).map((entry) => {
      const [key, value = Buffer.alloc(0)] = piecesOf(entry, 1);
      return [String(key), String(key) === ROOT_KEY ? unsealed(value) : JSON.parse(String(value))] as const;
    });
    const { Index: index } = JSON.parse(meta.toString()) as { Index: number };
    return { entries: new Map(entries), index, signedBy: unsealed(seal) };
  } catch {
    return undefined;
  }
}

function unsealed(blob: Buffer): SealKey {
  return JSON.parse(String(piecesOf(blob, 1)[0])) as SealKey;
}

function filesIn(tar: Buffer): PlainFile[] {
  const files: PlainFile[] = [];
  for (let at = 0; tar[at] !== 0 && at < tar.length;) {
    const size = parseInt(tar.toString('latin1', at + 124, at + 135), 8);
    const name = tar.toString('latin1', at, tar.indexOf(0, at));
    files.push({ name, content: tar.subarray(at + BLOCK, at + BLOCK + size) });
    at += BLOCK + Math.ceil(size / BLOCK) * BLOCK;
  }
  return files;
}

/** Splits bytes into pieces that each begin with a tag of `tagBytes`, and their length as a varint. */
function piecesOf(bytes: Buffer, tagBytes: number): Buffer[] {
  const pieces: Buffer[] = [];
  for (let at = tagBytes; at < bytes.length;) {
    let length = 0;
    for (let shift = 0, byte = 128; byte >= 128; shift += 7) {
      byte = bytes.readUInt8(at++);
      length |= (byte & 127) << shift;
    }
    pieces.push(bytes.subarray(at, at + length));
    at += length + tagBytes;
  }
  return pieces;
}
