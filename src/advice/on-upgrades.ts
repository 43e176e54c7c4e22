/** What to do about an upgrade that waits, or a version that is refused. */
import type { OpenBaoCluster } from '../api/cluster/resource.ts';
import type { ClusterStatus } from '../api/cluster/status.ts';
import type { UpgradeRehearsalStatus } from '../api/cluster/upgrade.ts';
import type { Condition } from '../api/condition.ts';
import type { Reason } from '../api/reasons.ts';
import {
  backupForVersion,
  choicesOfWayBack,
  LOST_BY_ROLLING_BACK,
  type VersionBackup,
} from '../api/version-backups.ts';
import { nameOf } from '../archive/backup-names.ts';
import { isOlder } from '../base/version.ts';
import { namedCandidate } from '../health/candidates.ts';
import { describeOtherTag } from '../model/image-version.ts';
import { shownSpecOf, shownVersionOf } from '../model/shown-spec.ts';
import { action } from './actions.ts';
import type { Advice, Offer } from './advice.ts';
import { conditionOf, type Subject } from './subject.ts';

/** The differences that the rehearsal of an upgrade has found, and the two ways on. */
export function adviceOnDifferences(cluster: string, rehearsal: UpgradeRehearsalStatus): Advice[] {
  const { job, differences = [], remedies = [], count = 0, digest = '' } = rehearsal;
  const more = count - differences.length;
  return [
    {
      says: 'The upgrade waits, because the new version answers differently. The log has the whole result',
      items: [...differences, ...(more > 0 ? [`${more} more, which only the log lists`] : [])],
      actions: [action('showJobLog', { job })],
    },
    {
      says: 'Correct the causes in OpenBao, and back up. The upgrade is then rehearsed again',
      ...(remedies.length > 0 && { items: remedies }),
      actions: [action('backUp', { cluster })],
    },
    {
      says: `Or accept exactly ${count === 1 ? 'this difference' : `these ${count} differences`}`,
      actions: [action('acceptDifferences', { cluster, digest })],
    },
  ];
}

/** The newest backup that a version can read. If a cut report lacks the versions, the upgrade names it. */
export function wayBackTo(version: string, { backup, upgrade }: ClusterStatus): VersionBackup | undefined {
  const { from, snapshot } = upgrade ?? {};
  return backupForVersion(backup?.versions ?? (from && snapshot ? [{ version: from, key: snapshot }] : []), version);
}

/** The backups to choose from for a roll-back, each with its command. */
export function offerWayBack(cluster: string, wayBack: VersionBackup, skipBackup: boolean): Offer {
  const candidates = choicesOfWayBack(wayBack).map(({ key, about }) => ({
    ...namedCandidate(key, about, { loses: [LOST_BY_ROLLING_BACK] }),
    action: action('rollBack', { cluster, backup: nameOf(key), skipBackup }),
  }));
  return { candidates };
}

/**
 * Why a version is refused, and the way back to it. `writer` is the version that has written the data, and `wanted` is
 * the older version of the spec. A cluster that `isDown` cannot be backed up first.
 */
export function adviceOnDowngrade(
  resource: Pick<OpenBaoCluster, 'metadata' | 'spec' | 'status'>,
  { writer, wanted, isDown }: { readonly writer: string; readonly wanted: string; readonly isDown: boolean },
): Advice {
  const {
    metadata: { name: cluster },
    status = {},
  } = resource;
  const { image, version: inSpec = '' } = shownSpecOf(resource);
  const [field, fix] =
    image === undefined
      ? ['spec.version', 'Set']
      : ['spec.image', `The tag decides, not spec.version (${inSpec}). Set the tag`];
  const refusal =
    `${field}: the data was written by OpenBao ${writer}, and ${wanted} may not be able to read it. ` +
    `${fix} ${writer} or later`;
  if (status.backup === undefined) return { says: `${refusal}. There is no backup to go back to`, actions: [] };
  const wayBack = wayBackTo(wanted, status);
  if (wayBack === undefined) {
    return {
      says: `${refusal}. No backup of ${wanted} is known. If there is one from before the upgrade, go back to it`,
      actions: [action('listBackups', { cluster }), action('rollBack', { cluster, backup: 'ID', skipBackup: isDown })],
    };
  }
  const { key, version, doubt } = wayBack;
  if (doubt !== undefined)
    return {
      says: `${refusal}. Or choose a backup to go back to`,
      offer: offerWayBack(cluster, wayBack, isDown),
      actions: [],
    };
  return {
    says: `${refusal}. Or go back to ${key}, the newest backup of ${version}`,
    actions: [action('rollBack', { cluster, backup: nameOf(key), skipBackup: isDown })],
  };
}

/** The advice for a stall that the desired version has caused; undefined for any other. */
export function adviceOnVersion(stall: Condition<'Stalled'> | undefined, subject: Subject): Advice[] | undefined {
  return onStall(stall?.reason, subject)?.map((each) => ({
    ...each,
    says: `${each.says}${each.actions.length > 0 ? ':' : '.'}`,
  }));
}

function onStall(reason: Reason<'Stalled'> | undefined, subject: Subject): Advice[] | undefined {
  const { names, status } = subject;
  if (reason === 'Downgrade') return onRefusedVersion(subject);
  if (reason === 'RollingBack') return onRollBack(subject);
  const rehearsal = reason === 'AnswersDiffer' ? status.upgrade?.rehearsal : undefined;
  return rehearsal && adviceOnDifferences(names.cluster, rehearsal);
}

function onRefusedVersion({ cluster, spec, status, members }: Subject): Advice[] | undefined {
  const writer = members.find(({ active }) => active)?.version ?? status.version;
  const wanted = shownVersionOf(spec);
  // Without a leader, only the operator may know the writer, from the volumes.
  if (writer === undefined || wanted === undefined || !isOlder(wanted, writer)) return undefined;
  return [adviceOnDowngrade(cluster, { writer, wanted, isDown: status.leader === undefined })];
}

function onRollBack({ names, status }: Subject): Advice[] {
  // Only the cluster with the upgraded data is initialized, and has to be backed up again.
  const skipBackup = status.initialized === true && status.leader === undefined;
  const says = 'A roll-back has begun, and the operator makes no changes. If its command no longer runs, finish it';
  return [{ says, actions: [action('rollBack', { cluster: names.cluster, skipBackup })] }];
}

/** A tag that contradicts `spec.version`, unless a condition reports that. The version may be only the default. */
export function hintOnOtherTag(subject: Subject): Advice[] {
  const says = conditionOf(subject, 'Upgraded', 'False') ? undefined : describeOtherTag(subject.spec);
  return says === undefined ? [] : [{ says: `${says}.`, actions: [] }];
}
