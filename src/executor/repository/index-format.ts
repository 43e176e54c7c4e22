import { gunzipSync, gzipSync } from 'node:zlib';
import * as z from 'zod';
import { parseJson } from '../../base/json.ts';

/** What an index has of one object. It is valid while the store lists the object with this size and time. */
export interface IndexEntry {
  readonly key: string;
  readonly bytes: number;
  /** Milliseconds since 1970, by the store's clock. */
  readonly modified: number;
  /** The text of a manifest or sidecar. For a snapshot, the Raft position that it was seen to begin with. */
  readonly text: string;
}

/** Bytes of an index, compressed or not. This is enough for 50,000 backups of a cluster with a few engines. */
export const MAX_INDEX = 64 * 2 ** 20;

const lineSchema = z.tuple([z.string(), z.int(), z.int(), z.string()]);
const NEWLINE = 0x0a;

/** An index as it is stored: one JSON array a line, compressed with gzip. */
export function formatIndex(entries: readonly IndexEntry[]): Buffer {
  return gzipSync(Buffer.concat(entries.map((entry) => Buffer.from(lineOf(entry)))), { level: 1 });
}

/** The first entries, as many as fit into an index. */
export function entriesThatFit<T extends IndexEntry>(entries: readonly T[]): T[] {
  let bytes = 0;
  return entries.filter((entry) => (bytes += Buffer.byteLength(lineOf(entry))) <= MAX_INDEX);
}

const lineOf = ({ key, bytes, modified, text }: IndexEntry): string =>
  `${JSON.stringify([key, bytes, modified, text])}\n`;

/** The entries of an index; none if it is damaged or has another format. */
export function parseIndex(body: Buffer): IndexEntry[] {
  let lines: Buffer;
  try {
    lines = gunzipSync(body, { maxOutputLength: MAX_INDEX });
  } catch {
    return [];
  }
  const entries: IndexEntry[] = [];
  for (let start = 0, end; (end = lines.indexOf(NEWLINE, start)) >= 0; start = end + 1) {
    const { data } = lineSchema.safeParse(parseJson(lines.toString('utf8', start, end)));
    if (data === undefined) return [];
    const [key, bytes, modified, text] = data;
    entries.push({ key, bytes, modified, text });
  }
  return entries;
}
