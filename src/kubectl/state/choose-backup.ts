/** From the flags of `restore` to the source of an OpenBaoRestore. Only the executor judges `latest`. */
import type { BackupRow } from '../../api/backup-rows.ts';
import type { ChoiceView } from '../../api/candidates.ts';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { ReportedVerdict } from '../../api/report.ts';
import type { OpenBaoRestore } from '../../api/restore.ts';
import { nameOf } from '../../archive/backup-names.ts';
import { Failure, type FailureCode } from '../../base/failure.ts';
import { parseAsOf, parseTime } from '../../base/parse-time.ts';
import { mergeCandidates, namedCandidate, restoredCandidate } from '../../health/candidates.ts';
import { requireCopy } from '../../health/copies.ts';
import { describeDoubt } from '../../health/doubts.ts';
import { type BackupMade, type BackupStatus, failedRuns, regularBackups } from '../../health/history.ts';
import { REPORT_LOST } from '../../health/job-outcome.ts';
import { backupName } from '../../history/acceptance.ts';
import type { Stored } from '../../kube/object.ts';
import { restoreAfter } from '../../model/restores.ts';
import { shownSpecOf } from '../../model/shown-spec.ts';
import { candidatesInStatus, candidatesOfVerdict, isDamaged, lossIn, madeIn, refusal } from './candidates.ts';

/** The flags that select a backup. */
export interface SelectionFlags {
  readonly backup?: string | undefined;
  readonly before?: string | undefined;
  readonly asOf?: string | undefined;
  /** Name of the copy to restore from. */
  readonly copy?: string | undefined;
}

/** `spec.source` of an OpenBaoRestore. Without a key, the restore's own Job chooses. */
export interface SelectedSource {
  readonly key?: string;
  readonly before?: string;
  readonly asOf?: string;
  readonly copy?: string;
}

/** The backup to restore. */
export interface ChosenBackup {
  readonly source: SelectedSource;
  /** Set if `source.key` stands for the latest backup, or that before a time. The restore's Job checks that again. */
  readonly asLatest?: { readonly before?: string | undefined };
  /** What the listing or the status says about `source.key`. */
  readonly known: BackupMade | undefined;
}

/** What a listing says about the latest backup. Both fields are absent if none has run. */
export interface LatestAnswer {
  /** Absent if no backup can be the latest. */
  readonly verdict?: ReportedVerdict | undefined;
  /** All backups of the folder. Absent unless the whole report was read. */
  readonly rows?: readonly BackupRow[] | undefined;
}

/** A cluster with the restores of its namespace, and how a refusal words its candidates. */
export interface ChoiceSite {
  readonly cluster: Pick<Stored<OpenBaoCluster>, 'metadata' | 'spec' | 'status'>;
  readonly restores: readonly Stored<OpenBaoRestore>[];
  readonly view: ChoiceView;
}

/**
 * The source that the flags describe.
 * @throws {Failure} `config` for an invalid time, for `--before` with `--backup`, and for an unknown copy
 */
export function selectedSource(
  cluster: Pick<OpenBaoCluster, 'spec' | 'status'>,
  { backup, before, asOf, copy }: SelectionFlags,
): SelectedSource {
  if (copy !== undefined) requireCopy(shownSpecOf(cluster).backup, copy, '--copy');
  if (backup !== undefined && before !== undefined)
    throw new Failure('config', '--before: has no effect with --backup, which names one backup', {
      hint: 'Remove one of them.',
    });
  return {
    ...(backup !== undefined && { key: backup }),
    ...(before !== undefined && { before: parseTime(before, '--before').toISOString() }),
    ...(asOf !== undefined && { asOf: parseAsOf(asOf, new Date()).toISOString() }),
    ...(copy !== undefined && { copy }),
  };
}

/**
 * The backup to restore. The executor's latest gets its full name, so a backup that is made while the user reads the
 * question does not replace it. Without a verdict the source stays as it is.
 * @param answer of a listing of that source, if it has no key
 * @throws {Failure} `config` if there is no backup, and with the candidates if something speaks against the latest
 */
export function chooseBackup(site: ChoiceSite, source: SelectedSource, answer: LatestAnswer): ChosenBackup {
  const status = site.cluster.status?.backup ?? {};
  const { key, before, ...store } = source;
  if (key !== undefined) return { source, known: isPresentFirstStore(source) ? madeIn(key, status) : undefined };
  const { verdict, rows } = answer;
  if (verdict === undefined) {
    requireBackups(site, source, rows);
    requireNothingRecorded(site, source);
    return { source, known: undefined };
  }
  const { latest } = verdict;
  requireNoDoubt(verdict, status, site.view, codeOfListed(source));
  requireNoObjection(site, source, latest, rows);
  requireNotDiscarded(site, source, latest);
  return {
    source: { key: latest, ...store },
    asLatest: { before },
    known: madeInRows(latest, rows) ?? madeIn(latest, status),
  };
}

function madeInRows(key: string, rows: LatestAnswer['rows']): BackupMade | undefined {
  const row = rows?.find((each) => each.key === key);
  return row?.bytes === undefined ? undefined : { key, kind: row.kind, time: row.finished, bytes: row.bytes };
}

/** Whether a source is the bucket that the status describes. */
function isPresentFirstStore({ asOf, copy }: SelectedSource): boolean {
  return asOf === undefined && copy === undefined;
}

/**
 * The code of a refusal that only a listing shows. With a time or a copy, scripts know it as that of a failed restore.
 */
function codeOfListed(source: SelectedSource): FailureCode {
  return source.before === undefined && isPresentFirstStore(source) ? 'config' : 'restore-refused';
}

function requireNoDoubt(verdict: ReportedVerdict, status: BackupStatus, view: ChoiceView, code: FailureCode): void {
  const { latest, doubt } = verdict;
  if (doubt === undefined) return;
  const reason = `the latest backup, ${nameOf(latest)}, ${describeDoubt(doubt, latest)}`;
  throw refusal(reason, candidatesOfVerdict(verdict, status), view).with({ code });
}

/** Refuses a backup for what only the status knows, and no listing shows. */
function requireNoObjection(
  { cluster, view }: ChoiceSite,
  source: SelectedSource,
  key: string | undefined,
  rows?: LatestAnswer['rows'],
): void {
  const status = cluster.status?.backup ?? {};
  const isRefused = key !== undefined && isPresentFirstStore(source) && isDamaged(key, status);
  const reason = isRefused ? `a rehearsal found ${nameOf(key)} damaged` : objectionToNewest(status, source, rows);
  if (reason === undefined) return;
  // The status has only the newest backups, and none of a copy.
  const listed = (rows ?? []).filter((row) => row.key <= (key ?? '') && row.kind !== 'pre-restore').slice(-2);
  throw refusal(
    reason,
    candidatesInStatus(
      status,
      listed.map((row) => row.key),
    ),
    view,
  );
}

function objectionToNewest(
  status: BackupStatus,
  source: SelectedSource,
  rows: LatestAnswer['rows'],
): string | undefined {
  if (source.before !== undefined || source.asOf !== undefined) return undefined;
  if (source.copy !== undefined) return describeLoss(lossOfCopy(status, source.copy));
  if (failedRuns(status).cause === 'backup-unusable')
    return `the last run stored a backup that latest cannot use: ${status.lastFailure?.message}`;
  // Retention deletes only older backups.
  const { latest } = status.verdict ?? {};
  return latest !== undefined && rows?.every(({ key }) => backupName(key) < backupName(latest))
    ? `the latest backup in the status, ${nameOf(latest)}, is not listed in the bucket`
    : undefined;
}

/**
 * The loss that applies to a copy, which may lack the backups that show it. With a verdict, a hold alone is no doubt,
 * and the executor judges the copy's own hold.
 */
function lossOfCopy(status: BackupStatus, copy: string): { readonly message: string } | undefined {
  const { verdict, copies } = status;
  if (verdict !== undefined) return verdict.doubt && lossIn(status);
  return lossIn(status) ?? copies?.find(({ name }) => name === copy)?.retentionHeld;
}

function describeLoss(loss: { readonly message: string } | undefined): string | undefined {
  return loss && `the latest backup may have lost data: ${loss.message}`;
}

/**
 * Refuses the latest backup if another was restored after it. A store has no record of a restore from elsewhere, so
 * the listing may show no doubt.
 */
function requireNotDiscarded({ cluster, restores, view }: ChoiceSite, source: SelectedSource, key: string): void {
  const later = restoreAfter(key, restores, { cluster: cluster.metadata.name, before: source.before ?? source.asOf });
  if (later === undefined) return;
  const cause = `OpenBaoRestore ${later.metadata.name} has restored another one since`;
  const candidates = mergeCandidates([], [namedCandidate(key, 'the latest backup'), restoredCandidate(later)]);
  throw refusal(`the latest backup may have data that was discarded: ${cause}`, { candidates }, view);
}

/**
 * Refuses to leave the choice to the restore's Job if earlier runs have reported something against it. That Job knows
 * nothing of rehearsals, or of backups that have vanished.
 */
function requireNothingRecorded(site: ChoiceSite, source: SelectedSource): void {
  const status = site.cluster.status?.backup ?? {};
  const { before } = source;
  const isNewest = before === undefined && isPresentFirstStore(source);
  if (isNewest) requireNoAlarm(status, site.view);
  const recorded = regularBackups(status).find(({ time }) => !before || Date.parse(time) < Date.parse(before));
  requireNoObjection(site, source, recorded?.key);
  if (isNewest && recorded !== undefined) requireNotDiscarded(site, source, recorded.key);
}

function requireNoAlarm(status: BackupStatus, view: ChoiceView): void {
  const { verdict } = status;
  if (verdict !== undefined) requireNoDoubt(verdict, status, view, 'config');
  const reason = whyOutdated(status);
  if (reason !== undefined) throw refusal(reason, candidatesInStatus(status), view);
}

/** Why the verdict in the status may be out of date. */
function whyOutdated(status: BackupStatus): string | undefined {
  const { unusable, lastSuccess } = status;
  if (isReportLost(status))
    return 'the report of the last run was lost: the latest backup may be missing below, or may have lost data';
  return unusable?.reason === 'BackupDamaged' && lastSuccess !== undefined
    ? `the latest backup, ${nameOf(unusable.backup)}, is damaged`
    : undefined;
}

function isReportLost(status: BackupStatus): boolean {
  return [failedRuns(status).cause, status.targetFailure?.code].includes(REPORT_LOST);
}

/** Fails early if a listing without a verdict, or else the status, shows that there is nothing to restore. */
function requireBackups({ cluster, view }: ChoiceSite, source: SelectedSource, rows: LatestAnswer['rows']): void {
  const status = isPresentFirstStore(source) ? (cluster.status?.backup ?? {}) : {};
  const lack = rows === undefined ? lackInStatus(status) : lackInListing(rows, source);
  if (lack === undefined) return;
  const { asOf } = status.lastLoss ?? {};
  const code = lackInStatus(status) === undefined ? codeOfListed(source) : 'config';
  throw new Failure(code, `nothing was restored, because the bucket had no backup to restore${lack}`, {
    hint:
      asOf === undefined
        ? `To see what it has now, and name a backup with --backup: ${view.listCommand}`
        : `It has versions of the deleted ones: run this command again with --as-of=${asOf}`,
  });
}

function lackInStatus(status: BackupStatus): string | undefined {
  const { count, recent = [], listedTime } = status;
  if (count !== 0 || recent.length > 0 || isReportLost(status)) return undefined;
  return listedTime === undefined ? '' : ` when it was listed at ${listedTime}`;
}

function lackInListing(rows: readonly BackupRow[], { before }: SelectedSource): string | undefined {
  // The executor gives a verdict whenever there is a backup from before that time.
  if (before !== undefined) return ` from before ${before}`;
  return rows.length === 0 ? '' : undefined;
}
