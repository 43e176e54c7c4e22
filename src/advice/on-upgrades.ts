/** What to do about an upgrade that waits, or a version that is refused. */
import type { UpgradeRehearsalStatus } from '../api/cluster/upgrade.ts';
import type { Condition } from '../api/condition.ts';
import { action } from './actions.ts';
import type { Advice } from './advice.ts';
import type { Subject } from './subject.ts';

/** The differences that the rehearsal of an upgrade has found, and the two ways on. */
export function adviceOnDifferences(cluster: string, rehearsal: UpgradeRehearsalStatus): Advice[] {
  const { job, differences = [], count = 0, digest = '' } = rehearsal;
  const more = count - differences.length;
  return [
    {
      says: 'The upgrade waits, because the new version answers otherwise. The log has the whole result',
      items: [...differences, ...(more > 0 ? [`${more} more, which only the log lists`] : [])],
      actions: [action('showJobLog', { job })],
    },
    {
      says: 'Correct the causes in OpenBao, and back up. The upgrade is then rehearsed again',
      actions: [action('backUp', { cluster })],
    },
    {
      says: `Or accept exactly ${count === 1 ? 'this difference' : `these ${count} differences`}`,
      actions: [action('acceptDifferences', { cluster, digest })],
    },
  ];
}

/** The advice for a stall that the desired version has caused; undefined for any other. */
export function adviceOnVersion(
  stall: Condition<'Stalled'> | undefined,
  { names, status }: Subject,
): Advice[] | undefined {
  const rehearsal = stall?.reason === 'AnswersDiffer' ? status.upgrade?.rehearsal : undefined;
  return rehearsal && adviceOnDifferences(names.cluster, rehearsal).map((each) => ({ ...each, says: `${each.says}:` }));
}
