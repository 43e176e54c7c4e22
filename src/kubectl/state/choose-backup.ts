import type { ChoiceView } from '../../api/candidates.ts';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { OpenBaoRestore } from '../../api/restore.ts';
import { nameOf } from '../../archive/backup-names.ts';
import { parseObjectKey } from '../../archive/keys.ts';
import { Failure } from '../../base/failure.ts';
import { parseAsOf, parseTime } from '../../base/parse-time.ts';
import { mergeCandidates, namedCandidate, restoredCandidate } from '../../health/candidates.ts';
import { findCopy } from '../../health/copies.ts';
import { describeDoubt } from '../../health/doubts.ts';
import {
  type BackupMade,
  type BackupStatus,
  failedRuns,
  hasSeveralPredecessors,
  isOfCluster,
  regularBackups,
} from '../../health/history.ts';
import { REPORT_LOST } from '../../health/job-outcome.ts';
import type { Stored } from '../../kube/object.ts';
import { restoreAfter } from '../../model/restores.ts';
import { shownSpecOf } from '../../model/shown-spec.ts';
import { candidatesInStatus, candidatesOfDoubt, isDamaged, lossIn, madeIn, refusal } from './candidates.ts';

/** The flags that select a backup. */
export interface SelectionFlags {
  readonly backup?: string | undefined;
  readonly before?: string | undefined;
  readonly asOf?: string | undefined;
  /** Name of the copy to restore from. */
  readonly copy?: string | undefined;
}

/** `spec.source` of an OpenBaoRestore, and the status entry of that backup. */
export interface ChosenBackup {
  readonly source: {
    readonly key?: string;
    readonly before?: string;
    readonly asOf?: string;
    readonly copy?: string;
  };
  /** Set if `source.key` stands for the latest backup. The restore's Job then checks that it still is. */
  readonly isLatest?: true;
  /** Without `source.key` it is only the likely match: the executor chooses. */
  readonly known: BackupMade | undefined;
}

/**
 * The backup to restore. The latest gets its full name, so a backup made while the user reads the question does not
 * replace it. A time is left to the executor, since `recent` may have gaps. A pre-restore backup is never the latest:
 * it has the data that was replaced.
 * @param view words the candidates of a refusal
 * @throws {Failure} `config` for an invalid time, for a time with `--backup`, if the bucket is empty, and with the
 * candidates if the latest backup is in doubt
 */
export function chooseBackup(
  cluster: Pick<OpenBaoCluster, 'status' | 'spec'>,
  selector: SelectionFlags,
  view: ChoiceView,
): ChosenBackup {
  if (selector.copy !== undefined) return inCopy(cluster, selector, selector.copy, view);
  const status = cluster.status?.backup ?? {};
  const { backup, before, asOf } = selector;
  if (asOf !== undefined && (backup === undefined || before === undefined)) return inPast(selector, asOf);
  if (backup === undefined) return before === undefined ? latest(status, view) : latestBefore(before, status, view);
  if (before === undefined) return byKey(backup, status);
  throw new Failure('config', '--before: has no effect with --backup, which names one backup', {
    hint: 'Remove one of them.',
  });
}

/**
 * Refuses the latest backup if another was restored after it. Operators before 0.3.0 check that only for an
 * OpenBaoRestore without a key.
 * @throws {Failure} `config`, with both backups
 */
export function requireNotDiscarded(
  { metadata, status }: Pick<Stored<OpenBaoCluster>, 'metadata' | 'status'>,
  { source, known }: ChosenBackup,
  restores: readonly Stored<OpenBaoRestore>[],
  view: ChoiceView,
): void {
  const key = source.key ?? (known ?? regularBackups(status?.backup ?? {})[0])?.key ?? '';
  const later = restoreAfter(key, restores, { cluster: metadata.name });
  if (later === undefined) return;
  const cause = `OpenBaoRestore ${later.metadata.name} has restored another one since`;
  const candidates = mergeCandidates([], [namedCandidate(key, 'the latest backup'), restoredCandidate(later)]);
  throw refusal(`the latest backup may have data that was discarded: ${cause}`, { candidates }, view);
}

/** The choice for `--as-of`. It is left to the executor, since the status describes the bucket as it is now. */
function inPast({ backup, before }: SelectionFlags, asOf: string): ChosenBackup {
  const source = {
    ...(backup !== undefined && { key: backup }),
    ...(before !== undefined && { before: parseTime(before, '--before').toISOString() }),
    asOf: parseAsOf(asOf, new Date()).toISOString(),
  };
  return { source, known: undefined };
}

/**
 * The choice for `--copy`. The status describes the first store, so the executor chooses. Only a suspected loss is true
 * of a copy too.
 */
function inCopy(
  cluster: Pick<OpenBaoCluster, 'status' | 'spec'>,
  { backup, before, asOf }: SelectionFlags,
  copy: string,
  view: ChoiceView,
): ChosenBackup {
  findCopy(shownSpecOf(cluster).backup, copy, '--copy');
  const status = cluster.status?.backup ?? {};
  const lost = lossOfCopy(status, copy);
  if (lost !== undefined && [backup, before, asOf].every((given) => given === undefined))
    throw refusal(`the latest backup may have lost data: ${lost}`, candidatesOfDoubt(status), view);
  return { source: { ...chooseBackup({}, { backup, before, asOf }, view).source, copy }, known: undefined };
}

/**
 * The message about a suspected loss that applies to a copy. With a verdict, a hold alone is no doubt, and the
 * restore's Job judges the copy's own hold.
 */
function lossOfCopy(status: BackupStatus, copy: string): string | undefined {
  const { verdict, copies } = status;
  if (verdict !== undefined) return verdict.doubt && lossIn(status)?.message;
  return (lossIn(status) ?? copies?.find(({ name }) => name === copy)?.retentionHeld)?.message;
}

function byKey(key: string, status: BackupStatus): ChosenBackup {
  return { source: { key }, known: madeIn(key, status) };
}

function latest(status: BackupStatus, view: ChoiceView): ChosenBackup {
  requireNoDoubt(status, view);
  const { verdict, predecessor, lastSuccess } = status;
  const isPlain = predecessor === undefined && lastSuccess?.kind !== 'pre-restore';
  const key = verdict?.latest ?? (isPlain ? lastSuccess?.key : undefined);
  return key === undefined
    ? leftToExecutor(status, view)
    : { ...byKey(requireUndamaged(key, status, view), status), isLatest: true };
}

/**
 * The choice of the latest backup without a verdict. An executor before 0.3.0 reports no verdict, so its Job chooses.
 */
function leftToExecutor(status: BackupStatus, view: ChoiceView): ChosenBackup {
  const { predecessor, lastSuccess } = status;
  if (predecessor !== undefined && (lastSuccess !== undefined || hasSeveralPredecessors(status))) {
    const reason = 'the bucket also has backups of an earlier cluster with this name';
    throw refusal(reason, candidatesInStatus(status), view);
  }
  const [newest] = regularBackups(status);
  if (newest === undefined) requireBackups(status);
  else requireUndamaged(newest.key, status, view);
  return { source: {}, known: predecessor && newest };
}

function requireNoDoubt(status: BackupStatus, view: ChoiceView): void {
  const outdated = whyOutdated(status);
  const reason = doubtAboutLatest(status) ?? outdated;
  if (reason === undefined) return;
  throw refusal(reason, outdated === undefined ? candidatesOfDoubt(status) : candidatesInStatus(status), view);
}

/** What the executor has found against the latest backup. Only without a verdict does a hold stand for a doubt. */
function doubtAboutLatest(status: BackupStatus): string | undefined {
  const { verdict } = status;
  const held = lossIn(status);
  if (verdict === undefined) return held && `the latest backup may have lost data: ${held.message}`;
  const { latest: key, doubt, candidates = [] } = verdict;
  // Reported candidates say what is lost.
  const lost = held === undefined || candidates.length > 0 ? '' : `: ${held.message}`;
  return doubt && `the latest backup, ${nameOf(key)}, ${describeDoubt(doubt, key)}${lost}`;
}

/** Why the executor's verdict may be out of date. */
function whyOutdated(status: BackupStatus): string | undefined {
  if (isReportLost(status))
    return 'the report of the last run was lost: the latest backup may be missing below, or may have lost data';
  if (failedRuns(status).cause === 'backup-unusable')
    return `the last run stored a backup that latest cannot use: ${status.lastFailure?.message}`;
  return damageOfLatest(status);
}

function damageOfLatest({ unusable, lastSuccess }: BackupStatus): string | undefined {
  return unusable?.reason === 'BackupDamaged' && lastSuccess !== undefined
    ? `the latest backup, ${nameOf(unusable.backup)}, is damaged`
    : undefined;
}

function isReportLost(status: BackupStatus): boolean {
  return [failedRuns(status).cause, status.targetFailure?.code].includes(REPORT_LOST);
}

function latestBefore(before: string, status: BackupStatus, view: ChoiceView): ChosenBackup {
  const time = parseTime(before, '--before');
  const known = regularBackups(status).find((made) => Date.parse(made.time) < time.getTime());
  if (known === undefined) requireBackups(status);
  else requireUndamaged(known.key, status, view);
  // The backup of a lost report is not in the status, and may be the match.
  return { source: { before: time.toISOString() }, known: isReportLost(status) ? undefined : known };
}

/** Fails early if the bucket was empty. */
function requireBackups(status: BackupStatus): void {
  const { count, recent = [], listedTime, lastLoss } = status;
  if (count !== 0 || recent.length > 0 || isReportLost(status)) return;
  const listed = listedTime === undefined ? '' : ` when it was listed at ${listedTime}`;
  throw new Failure('config', `nothing was restored, because the bucket had no backup to restore${listed}`, {
    hint:
      lastLoss?.asOf === undefined
        ? 'If backups were put there since, name one with --backup. The command doctor lists the bucket again.'
        : `It has versions of the deleted ones: run this command again with --as-of=${lastLoss.asOf}`,
  });
}

function requireUndamaged(key: string, status: BackupStatus, view: ChoiceView): string {
  if (!isDamaged(key, status)) return key;
  throw refusal(`a rehearsal found ${nameOf(key)} damaged`, candidatesInStatus(status), view);
}

/** Whether a backup is known to be of another OpenBao, as those from before a restore may be. */
export function isOfOtherCluster(key: string, clusterId: string | undefined): boolean {
  return clusterId !== undefined && parseObjectKey(key)?.clusterId !== undefined && !isOfCluster(key, clusterId);
}
