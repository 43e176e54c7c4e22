import { minorOf } from '../../../base/version.ts';
import { versionOf } from '../../../model/image-version.ts';
import type { Member } from '../../../model/members.ts';

/**
 * Whether the version in a tag can be taken for that of OpenBao. The tags of another major version may count something
 * else.
 */
export function isKnownVersion(version: string | undefined): boolean {
  return minorOf(version)?.startsWith('2.') === true;
}

/** Whether the tags of an image differ from the version that its OpenBao reports. */
export function hasOtherVersion({ image, version }: Member): boolean {
  const tagged = minorOf(versionOf(image));
  const actual = minorOf(version);
  return tagged !== undefined && actual !== undefined && tagged !== actual;
}
