import type { DoubtReason, ReportedDoubt } from '../api/report.ts';
import { backupName } from '../history/acceptance.ts';

const CAUSES: Readonly<Partial<Record<DoubtReason, (other: string) => string>>> = {
  Restored: (other) => `may have data that was discarded: ${other} was restored after it`,
  UnreadableRecord: () => 'may have data that was discarded: the record of a later restore cannot be read',
  EntriesLost: (other) => `lacks data that ${other} has`,
  LogWentBack: (other) => `is behind the older ${other} in the Raft log`,
  OtherCluster: (other) => `is of another cluster than ${other}`,
  OtherServers: (other) => `is of other servers than ${other}`,
  SharedFolder: (other) => `shares its folder with the cluster that has made ${other}`,
  OtherOrigin: (other) => `has another origin than ${other}`,
  Unusable: (other) => `is older than ${other}, which cannot be used`,
  DatedInFuture: () => 'is dated in the future',
  Misdated: (other) => `has the later date, but ${other} was stored later`,
};

/**
 * Whether it is a later pre-restore backup that has lost data, and not the latest one. Keys of one folder sort by time.
 */
export function isLostLater({ reason, alternative = '' }: ReportedDoubt, latest: string): boolean {
  return reason === 'EntriesLost' && backupName(alternative) > backupName(latest);
}

/** What an executor has found against the latest backup. It follows that backup's key in a sentence. */
export function describeDoubt(doubt: ReportedDoubt, latest: string): string {
  const { reason, alternative = 'another backup' } = doubt;
  if (isLostLater(doubt, latest)) return `has data that the later ${alternative} lacks`;
  return CAUSES[reason]?.(alternative) ?? `is in doubt (${reason}): ${alternative} may have the live data`;
}
