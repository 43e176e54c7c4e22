import type { ClusterStatus } from '../../../api/cluster/status.ts';
import { findCondition, type Finding } from '../../../api/condition.ts';
import type { EventDetails } from '../../../kube/events.ts';
import { isWarning, UPGRADED, type UpgradeStatus } from './phases.ts';
import { type UpgradeProgress } from './progress.ts';

/** Milliseconds for which a backup that was not made for an upgrade still counts as the one before it. */
const FRESH_BACKUP_MS = 15 * 60_000;

/** The events of an upgrade, from the stored status and the new progress. */
export function upgradeEvents(before: ClusterStatus, { findings, status }: UpgradeProgress, now: Date): EventDetails[] {
  const isUnprotected = status !== undefined && hasJustBegun(before.upgrade, status) && status.snapshot === undefined;
  return [...(isUnprotected ? withoutBackup(before, status, now) : []), ...ofNewPhase(before, findings)];
}

function ofNewPhase({ conditions, initialized }: ClusterStatus, findings: readonly Finding[]): EventDetails[] {
  const finding = findCondition(findings, UPGRADED);
  // A cluster whose spec was changed while it was paused or stalled lacks the condition.
  const last = findCondition(conditions, UPGRADED)?.reason ?? (initialized === true ? 'UpToDate' : undefined);
  if (finding === undefined || last === undefined || last === finding.reason) return [];
  const { reason, message: note } = finding;
  return [{ type: isWarning(reason) ? 'Warning' : 'Normal', reason, action: 'Upgrade', note }];
}

function hasJustBegun(last: UpgradeStatus | undefined, { phase, from, to }: UpgradeStatus): boolean {
  return phase === 'Members' && from !== undefined && from !== to && !(last?.phase === 'Members' && last.to === to);
}

function withoutBackup({ backup }: ClusterStatus, { to }: UpgradeStatus, now: Date): EventDetails[] {
  const time = backup?.lastSuccess?.time;
  if (now.getTime() - Date.parse(time ?? '') < FRESH_BACKUP_MS) return [];
  const cost = time === undefined ? 'there is none to go back to' : `going back loses all writes since ${time}`;
  const note =
    `the upgrade to ${to} has begun without a fresh backup: ${cost}. ` +
    'With spec.backup, an upgrade backs up first, unless spec.upgrade.preUpgradeSnapshot is false';
  return [{ type: 'Warning', reason: 'UpgradeWithoutBackup', action: 'Upgrade', note }];
}
