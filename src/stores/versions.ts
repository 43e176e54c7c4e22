import type { ObjectVersion } from './store.ts';

/** Whether a version is a delete marker. */
export const isMarker = ({ etag }: ObjectVersion): boolean => etag === undefined;

/**
 * The object that a key had just before a time; undefined if there was none. We never overwrite an object, so a version that
 * directly follows another is ignored.
 * @param history oldest first
 */
export function versionAt(history: readonly ObjectVersion[], time: Date): ObjectVersion | undefined {
  const past = history.filter(({ modified }) => modified < time);
  return past[past.findLastIndex(isMarker) + 1];
}
