/** Reads small objects into memory, and handles the refusal of optional writes. */
import { about } from '../../archive/backup-names.ts';
import { Failure } from '../../base/failure.ts';
import type { ObjectStore } from '../../stores/store.ts';

/** The maximum size of a manifest or sidecar in bytes. A manifest has about 1 kB, and with a full list 700 kB. */
const MAX_MANIFEST = 2 ** 20;

/** Reads the text of a manifest or sidecar, from the store or from a cache. */
export type TextReader = (key: string, signal: AbortSignal) => Promise<string>;

/** Reads the text of a manifest or sidecar from the store. */
export async function readObjectText(store: ObjectStore, key: string, signal: AbortSignal): Promise<string> {
  return (await readSmall(store, key, MAX_MANIFEST, signal)).toString('utf8');
}

/**
 * Reads an object into memory.
 * @throws {Failure} `not-a-backup` if it has more than `maxBytes`
 */
export async function readSmall(
  store: ObjectStore,
  key: string,
  maxBytes: number,
  signal: AbortSignal,
): Promise<Buffer> {
  const { bytes, chunks } = await store.read(key, signal);
  if (bytes > maxBytes) throw new Failure('not-a-backup', about(key, `is too large for a manifest (${bytes} bytes)`));
  const parts: Buffer[] = [];
  for await (const chunk of chunks) parts.push(Buffer.from(chunk));
  return Buffer.concat(parts);
}

/**
 * Rethrows an error, unless it says that the object exists already or that the credentials lack the permission. This is
 * for writes and deletions that are optional.
 */
export function ignoreRefusal(error: unknown): void {
  if (!(error instanceof Failure && ['object-exists', 'store-forbidden'].includes(error.code))) throw error;
}
