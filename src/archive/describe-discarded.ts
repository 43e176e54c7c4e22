import { formatTime } from '../base/units.ts';
import { nameOf } from './backup-names.ts';
import { parseObjectKey } from './keys.ts';

/**
 * What the resets of a partial restore discard, and where that still is. Clients may write between that backup and the
 * restore, so its time is named.
 * @param discarded the mounts, each with what it loses
 */
export function describeDiscarded(discarded: string, preRestoreBackup: string): string {
  const time = parseObjectKey(preRestoreBackup)?.time;
  const asOf = time ? `, as of ${formatTime(time)}` : '';
  const has = `The pre-restore backup ${nameOf(preRestoreBackup)} has them${asOf}.`;
  return `The reset DISCARDS the changes to ${discarded}. ${has}`;
}
