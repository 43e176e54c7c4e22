import type { ObjectBody, ObjectInfo } from './store.ts';

/** One version of an object, or the marker that a deletion has left. */
export interface ObjectVersion extends ObjectInfo {
  readonly id: string;
  /** Differs between versions with other content. Absent for a delete marker. */
  readonly etag?: string;
}

/** The versions and delete markers of each key, oldest first. */
export type Histories = ReadonlyMap<string, readonly ObjectVersion[]>;

/** Reads the versions that a bucket keeps of deleted and overwritten objects. */
export interface Versions {
  /** Whether responses so far have shown that the bucket has versions; undefined before the first that could. */
  readonly isSeen: boolean | undefined;
  /** Whether the bucket keeps versions, or once did. */
  isEnabled(signal: AbortSignal): Promise<boolean>;
  /** The histories of all keys that begin with `prefix`. */
  list(prefix: string, signal: AbortSignal): Promise<Histories>;
  /** Like `ObjectStore.read`. */
  read(version: ObjectVersion, signal: AbortSignal): Promise<ObjectBody>;
}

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
