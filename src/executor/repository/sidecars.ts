import type * as z from 'zod';
import { Failure } from '../../base/failure.ts';
import { parseJson } from '../../base/json.ts';
import type { ObjectStore } from '../../stores/store.ts';
import { readSmall } from './manifest-io.ts';
import { isFaultOfObject } from './object-faults.ts';

/**
 * Small objects next to a backup, named by these suffixes.
 * - `keep`: it has data that newer ones lack. A listing shows this even after a lifecycle rule has archived the manifest.
 * - `replaced`: a restore has replaced its data.
 * - `counts`: its contents per engine, which a manifest of an earlier release lacks.
 */
export const SIDECARS = ['keep', 'replaced', 'counts'] as const;

/** One sidecar of the backup with this key. */
export interface Sidecar {
  readonly key: string;
  readonly kind: (typeof SIDECARS)[number];
}

/** The key of a sidecar. */
export const sidecarKey = ({ key, kind }: Sidecar): string => `${key}.${kind}`;

/** Whether an object is a sidecar. */
export const isSidecar = (key: string): boolean => SIDECARS.some((kind) => key.endsWith(`.snap.${kind}`));

/** The JSON in a sidecar; undefined if it is missing, archived or invalid. */
export async function readSidecar<T>(
  store: ObjectStore,
  sidecar: Sidecar,
  schema: z.ZodType<T>,
  signal: AbortSignal,
): Promise<T | undefined> {
  const key = sidecarKey(sidecar);
  try {
    return schema.safeParse(parseJson(await readSmall(store, key, signal))).data;
  } catch (error) {
    if (await isFaultOfObject(error, { store, key, signal })) return undefined;
    throw error;
  }
}

/** Writes a sidecar, unless it exists or the credentials may not write. */
export function writeSidecar(
  store: ObjectStore,
  sidecar: Sidecar,
  text: string,
  signal: AbortSignal,
): Promise<void> {
  return store.putNew(sidecarKey(sidecar), Buffer.from(`${text}\n`), signal).catch(throwUnlessHarmless);
}

/** Removes a sidecar, unless the credentials may not delete. */
export function removeSidecar(store: ObjectStore, sidecar: Sidecar, signal: AbortSignal): Promise<void> {
  return store.delete(sidecarKey(sidecar), signal).catch(throwUnlessHarmless);
}

function throwUnlessHarmless(error: unknown): void {
  if (!(error instanceof Failure && ['object-exists', 'store-forbidden'].includes(error.code))) throw error;
}
