import type { BackupSpec } from '../api/cluster/backup.ts';
import { type RehearsalSpec, rehearsalTimeout } from '../api/cluster/rehearsal.ts';
import type { Finding } from '../api/condition.ts';
import type { Reason } from '../api/reasons.ts';
import type { ReportedRehearsal } from '../api/report.ts';
import { sentence } from '../base/failure.ts';
import { formatDuration } from '../base/units.ts';
import type { AuditSetUp } from '../model/audit-fit.ts';
import type { ClusterPlace } from '../model/names.ts';
import { hasUnsavedKey, howToSave, KEY_NOT_SAVED, missingSealKey, type SealKeys } from '../seal-keys/keys.ts';
import { latestAuditMisfit } from './backup-audit.ts';
import { type BackupStatus, latestBackupBytes } from './history.ts';
import { type JobOutcome, problemOf } from './job-outcome.ts';
import { unusableBackup } from './losses.ts';
import { lateFrom, scheduleProblem } from './schedule.ts';

/** `status.backup.rehearsal` of a cluster. */
export type RehearsalStatus = NonNullable<BackupStatus['rehearsal']>;

/** The lowest level at which the sandbox was unsealed and had the data of the right cluster. */
export const OPENED = 3;

/** `status.backup.rehearsal` after one more rehearsal has ended. */
export function afterRehearsal(before: BackupStatus, outcome: JobOutcome, keys: SealKeys): RehearsalStatus {
  const { report } = outcome;
  const done = report?.rehearsal;
  const known = { ...before.rehearsal, backupsSince: 0 };
  const lastFailure = failureOf(outcome, done?.damaged);
  // An older backup is read only after the latest has passed, so that result counts.
  if (lastFailure !== undefined && done?.older === undefined) return { ...known, lastFailure };
  if (done === undefined) return known;
  return {
    ...resultOf(before, done),
    ...(lastFailure && { lastFailure }),
    ...(keys.state === 'present' && { sealKeyIds: [...keys.ids] }),
  };
}

function resultOf(before: BackupStatus, done: ReportedRehearsal): RehearsalStatus {
  const { key, made, finished, level, seconds, notTried = [] } = done;
  const sealKeyId = [before.lastSuccess, ...(before.recent ?? [])].find((one) => one?.key === key)?.sealKeyId;
  return {
    time: finished,
    backup: key,
    level,
    message: describe(done),
    backupsSince: 0,
    recoverySeconds: seconds,
    dataAgeSeconds: Math.round((Date.parse(finished) - Date.parse(made)) / 1_000),
    ...(sealKeyId !== undefined && { sealKeyId }),
    ...(notTried.length > 0 && { notTried: [...notTried] }),
    older: done.older && { backup: done.older.key, result: done.older.result },
  };
}

function failureReason({ damaged, older }: NonNullable<RehearsalStatus['lastFailure']>): Reason<'BackupRestorable'> {
  if (older !== undefined) return 'OlderBackupDamaged';
  return damaged === undefined ? 'RehearsalFailed' : 'BackupDamaged';
}

function failureOf(outcome: JobOutcome, damaged: readonly string[] = []): RehearsalStatus['lastFailure'] {
  const { ended, job } = outcome;
  const failure = problemOf(outcome);
  if (failure === undefined) return undefined;
  const { code, message, hint } = failure;
  const older = outcome.report?.rehearsal?.older;
  return {
    time: ended.toISOString(),
    job,
    code,
    message,
    ...(hint !== undefined && { hint }),
    ...(damaged.length > 0 && { damaged: [...damaged] }),
    ...(older && { older: older.key }),
  };
}

function describe({ key, level, seconds, why }: ReportedRehearsal): string {
  const lack = why === undefined ? '' : `: ${why}`;
  if (level < OPENED) {
    const taken =
      level < 2 ? 'is complete, but no server has accepted it' : 'was accepted by a server, but not unsealed';
    return `${key} ${taken}${lack}`;
  }
  const read = level > OPENED ? ', and a known secret was read' : '';
  return `${key} was restored into a sandbox in ${formatDuration(seconds * 1_000)}${read}`;
}

/** What decides whether a restore would work. */
export interface RehearsalEvidence {
  /** Why a rehearsal that should have started has not. */
  readonly stuck: string | undefined;
  readonly names: ClusterPlace;
  readonly sealKeys: SealKeys;
  /** What members get from the spec; undefined for external servers. */
  readonly auditSetUp?: AuditSetUp | undefined;
  /** Whether `spec.paused` keeps rehearsals from starting. */
  readonly isPaused: boolean;
  readonly now: Date;
}

/** Whether a recent backup could be restored, by the last rehearsal and what has changed since. */
export function restorableFinding(
  backup: BackupSpec,
  rehearsal: RehearsalSpec,
  status: BackupStatus,
  seen: RehearsalEvidence,
): Finding {
  const type = 'BackupRestorable';
  const { lastFailure, level = 0 } = status.rehearsal ?? {};
  const message = rehearsalInWords(status.rehearsal);
  const obstacle = [
    because('SealKeyMissing', missingSealKey(seen.names, seen.sealKeys, status.lastSuccess)),
    because('ScheduleNotValid', rehearsalProblem(backup, rehearsal)),
    because('PodStuck', seen.stuck),
    lastFailure && because(failureReason(lastFailure), `${lastFailure.job}: ${sentence(lastFailure)}`),
    unusableBackup(status),
    because('AuditDeviceMisfit', seen.auditSetUp && latestAuditMisfit(status, seen.auditSetUp)),
    because('TooOld', seen.isPaused ? undefined : overdue(status, rehearsal, seen.now)),
    unsavedKey(seen.names, seen.sealKeys),
  ].find((found) => found !== undefined);
  if (obstacle !== undefined) return { type, status: 'False', ...obstacle };
  const uncovered = whyNotCovered(status, seen.sealKeys);
  if (uncovered !== undefined) return { type, status: 'Unknown', reason: 'NotRehearsed', message: uncovered };
  return level < OPENED
    ? { type, status: 'Unknown', reason: 'NotOpened', message: message + lastOpened(status) }
    : { type, status: 'True', reason: 'Opened', message };
}

/** A loss of the cluster would take an unsaved seal key with it. */
function unsavedKey(names: ClusterPlace, keys: SealKeys): ReturnType<typeof because> {
  return because('SealKeyNotSaved', hasUnsavedKey(keys) ? `${KEY_NOT_SAVED}:\n${howToSave(names)}` : undefined);
}

function lastOpened({ openedWithKeys: last }: BackupStatus): string {
  return last ? `. Unseal keys last opened a backup at ${last.time}, with level ${last.level}` : '';
}

/** The result of a rehearsal in words, with what it left out. */
export function rehearsalInWords({ message = '', notTried = [] }: RehearsalStatus = {}): string {
  return notTried.length === 0 ? message : `${message}. Not tried: ${notTried.join('; ')}`;
}

function because(
  reason: Reason<'BackupRestorable'>,
  message: string | undefined,
): Pick<Finding<'BackupRestorable'>, 'reason' | 'message'> | undefined {
  return message === undefined ? undefined : { reason, message };
}

/** What is wrong with the schedule of rehearsals. */
export function rehearsalProblem({ timeZone }: BackupSpec, { schedule }: RehearsalSpec): string | undefined {
  return scheduleProblem({ schedule, timeZone }, 'spec.backup.rehearsal.schedule');
}

/** Why the last rehearsal does not cover the latest backup. */
function whyNotCovered({ rehearsal, lastSuccess }: BackupStatus, keys: SealKeys): string | undefined {
  if (rehearsal?.time === undefined) return 'no restore has been rehearsed yet';
  const opened = rehearsal.sealKeyId;
  const needed = lastSuccess?.sealKeyId;
  if (opened === undefined || needed === undefined || opened === needed) return changedKeys(rehearsal, keys);
  return `the latest backup needs seal key ${needed}, and the last rehearsal was with ${opened}. Rehearse again`;
}

/**
 * Says that the seal keys have changed since the last rehearsal; undefined if they have not, or if that is unknown. A
 * rehearsal may have needed any key that it had.
 */
function changedKeys({ sealKeyIds }: RehearsalStatus, keys: SealKeys): string | undefined {
  if (sealKeyIds === undefined || keys.state !== 'present') return undefined;
  const [then, now] = [sealKeyIds, keys.ids].map((ids) => ids.toSorted().join(' and '));
  return then === now
    ? undefined
    : `the last rehearsal had seal key ${then ?? ''}, and the cluster has ${now ?? ''}. Rehearse again`;
}

/** Why a rehearsal is missing. */
function overdue(
  status: BackupStatus,
  { afterBackups = Infinity, timeout }: RehearsalSpec,
  now: Date,
): string | undefined {
  const { backupsSince = 0, dueSince } = status.rehearsal ?? {};
  if (backupsSince > afterBackups) return `${backupsSince} backups have been made since the last rehearsal`;
  return dueSince === undefined || now <= lateFrom(dueSince, rehearsalTimeout({ timeout }, latestBackupBytes(status)))
    ? undefined
    : `no rehearsal has been successful since the one due at ${dueSince}`;
}
