/** What to do about an upgrade that waits, or a version that is refused. */
import type { ClusterStatus } from '../api/cluster/status.ts';
import type { UpgradeRehearsalStatus } from '../api/cluster/upgrade.ts';
import type { Condition } from '../api/condition.ts';
import { backupForVersion, type VersionBackup } from '../api/version-backups.ts';
import { nameOf } from '../archive/backup-names.ts';
import { shownVersionOf } from '../model/shown-spec.ts';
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

/** The newest backup that a version can read. An older executor reports no versions, so there the upgrade names it. */
export function wayBackTo(version: string, { backup, upgrade }: ClusterStatus): VersionBackup | undefined {
  const { from, snapshot } = upgrade ?? {};
  return backupForVersion(backup?.versions ?? (from && snapshot ? [{ version: from, key: snapshot }] : []), version);
}

/**
 * Why a version is refused, and the way back to it. `writer` is the version that has written the data, and `wanted` is
 * the older version of the spec.
 */
export function adviceOnDowngrade(
  cluster: string,
  status: ClusterStatus,
  { writer, wanted }: Readonly<Record<'writer' | 'wanted', string>>,
): Advice {
  const refusal =
    `spec.version: the data was written by OpenBao ${writer}, and ${wanted} may not be able to read it. ` +
    `Set ${writer} or later`;
  if (status.backup === undefined) return { says: `${refusal}. There is no backup to go back to`, actions: [] };
  const { key, version } = wayBackTo(wanted, status) ?? {};
  if (key === undefined) {
    return {
      says: `${refusal}. No backup of ${wanted} is known. If there is one from before the upgrade, go back to it`,
      actions: [action('listBackups', { cluster }), action('rollBack', { cluster, backup: 'ID' })],
    };
  }
  return {
    says: `${refusal}. Or go back to ${key}, the newest backup of ${version}`,
    actions: [action('rollBack', { cluster, backup: nameOf(key) })],
  };
}

/** The advice for a stall that the desired version has caused; undefined for any other. */
export function adviceOnVersion(stall: Condition<'Stalled'> | undefined, subject: Subject): Advice[] | undefined {
  const { names, status } = subject;
  const rehearsal = stall?.reason === 'AnswersDiffer' ? status.upgrade?.rehearsal : undefined;
  const advice =
    stall?.reason === 'Downgrade'
      ? onRefusedVersion(subject)
      : rehearsal && adviceOnDifferences(names.cluster, rehearsal);
  return advice?.map((each) => ({ ...each, says: `${each.says}${each.actions.length > 0 ? ':' : '.'}` }));
}

function onRefusedVersion({ names, spec, status, members }: Subject): Advice[] | undefined {
  const writer = members.find(({ active }) => active)?.version ?? status.version;
  const wanted = shownVersionOf(spec);
  return writer && wanted ? [adviceOnDowngrade(names.cluster, status, { writer, wanted })] : undefined;
}
