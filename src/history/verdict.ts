import type { ListedBackup } from './backup.ts';
import { describeOtherServers, findOtherServers } from './breaks.ts';
import { inOrder, sinceAccepted } from './order.ts';

/** A reason why the latest backup may not have the live data. */
export interface Doubt {
  readonly reason: 'OtherServers';
  /** Key of the backup that may have it instead. */
  readonly alternative: string;
}

/**
 * What speaks against a backup as the latest. A restore refuses it then, and other commands report it.
 * @param accepted the setting `acceptedBackup`
 */
export function doubtsOn(
  latest: ListedBackup,
  backups: readonly ListedBackup[],
  accepted: string | undefined,
): Doubt[] {
  const own = backups.filter(({ origin }) => origin === latest.origin);
  const stored = new Map(own.map(({ key, finished, stored: time = finished }) => [key, time]));
  const earlier = inOrder(own, stored).filter(
    ({ finished, key }) => key !== latest.key && finished <= latest.finished,
  );
  const other = findOtherServers(sinceAccepted([...earlier, latest], accepted, stored));
  return other === undefined ? [] : [{ reason: 'OtherServers', alternative: other.key }];
}

/** A doubt about the backup with this key, for people. */
export function describeDoubt(key: string, { alternative }: Doubt): string {
  return describeOtherServers(key, alternative);
}
