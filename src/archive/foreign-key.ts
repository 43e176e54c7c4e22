import { parseObjectKey } from './keys.ts';
import { isShortId } from './short-id.ts';

/**
 * Whether a key names a snapshot that another tool saved, and so needs no manifest. Only the file name counts: a backup of ours
 * that was moved to another folder still needs its manifest.
 */
export function isForeignKey(key: string): boolean {
  const name = key.slice(key.lastIndexOf('/') + 1);
  return !isShortId(key) && parseObjectKey(`any/any/${name}`) === undefined;
}
