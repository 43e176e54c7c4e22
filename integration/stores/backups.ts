import assert from 'node:assert/strict';
import { buffer } from 'node:stream/consumers';
import { parseTarget } from '../../src/api/parse-target.ts';
import type { TargetInput } from '../../src/api/target.ts';
import { openStore } from '../../src/stores/open.ts';
import type { ObjectStore, StoredObject } from '../../src/stores/store.ts';

/** A signal that is never aborted. */
export const neverAborted = new AbortController().signal;

/** A key filter that accepts all keys. */
export const anyKey = (): boolean => true;

/**
 * Opens a store as the executor does, from a user's input.
 * @param timeout milliseconds without data after which a request fails
 */
export function openFor(
  target: TargetInput,
  credentials: Readonly<Record<string, string>>,
  timeout = 30_000,
): Promise<ObjectStore> {
  return openStore(parseTarget(target), { credentials, timeout });
}

/**
 * {@link openFor} with as many retries, but short pauses between them: for faults that a test injects.
 * @param timeout milliseconds without data after which a request fails
 */
export function openWithFastRetries(
  target: TargetInput,
  credentials: Readonly<Record<string, string>>,
  timeout = 30_000,
): Promise<ObjectStore> {
  return openStore(parseTarget(target), { credentials, timeout, retryDelay: 20 });
}

/** Writes a whole object in chunks of the size in which a network delivers them. */
export async function upload(store: ObjectStore, key: string, content: Buffer): Promise<StoredObject> {
  const upload = await store.begin(key, neverAborted);
  try {
    for (let start = 0; start < content.length; start += 16_384) {
      await upload.write(content.subarray(start, start + 16_384));
    }
    return await upload.commit();
  } catch (error) {
    await upload.abort();
    throw error;
  }
}

/** The keys that a store lists. */
export function keys(store: ObjectStore, prefix = ''): Promise<string[]> {
  return Array.fromAsync(store.list(prefix, neverAborted), ({ key }) => key);
}

/** Reads a whole object, and expects the size that the store has announced. */
export async function content(store: ObjectStore, key: string): Promise<Buffer> {
  const { bytes, chunks } = await store.read(key, neverAborted);
  const read = await buffer(chunks);
  assert.equal(read.length, bytes);
  return read;
}

/** A copy of an object without one of its properties. */
export function without<T extends object>(whole: T, name: string): T {
  return Object.fromEntries(Object.entries(whole).filter(([key]) => key !== name)) as T;
}
