import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { OpenBaoRestore } from '../../api/restore.ts';
import { Failure } from '../../base/failure.ts';
import { parseAsOf, parseTime } from '../../base/parse-time.ts';
import { shellWord } from '../../base/shell.ts';
import type { Stored } from '../../kube/object.ts';
import { findCopy } from '../../health/copies.ts';
import {
  failedRuns,
  hasSeveralPredecessors,
  regularBackups,
  isOfCluster,
  type BackupMade,
} from '../../health/history.ts';
import { describeDoubt } from '../../health/doubts.ts';
import { REPORT_LOST } from '../../health/job-outcome.ts';
import { restoreAfter } from '../../model/restores.ts';
import { parseObjectKey } from '../../archive/keys.ts';
import { shownSpecOf } from '../../model/shown-spec.ts';
import { nameOf } from '../../archive/backup-names.ts';

type BackupStatus = NonNullable<NonNullable<OpenBaoCluster['status']>['backup']>;

/** The flags that select a backup. */
export interface BackupSelector {
  readonly backup?: string | undefined;
  readonly before?: string | undefined;
  readonly asOf?: string | undefined;
  /** Name of the copy to restore from. */
  readonly copy?: string | undefined;
}

/** `spec.source` of an OpenBaoRestore, and the status entry of that backup. */
export interface SelectedBackup {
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
 * The backup to restore. The latest gets its full name, so a backup made while the user reads the question does not replace it. A time
 * is left to the executor, since `recent` may have gaps. A pre-restore backup is never the latest: it has the data that was replaced.
 * @throws {Failure} `config` for an invalid time, for a time with `--backup`, if the bucket is empty, and with the candidates if the latest
 * backup is in doubt
 */
export function chooseBackup(
  cluster: Pick<OpenBaoCluster, 'status' | 'spec'>,
  selector: BackupSelector,
): SelectedBackup {
  if (selector.copy !== undefined) return inCopy(cluster, selector, selector.copy);
  const status = cluster.status?.backup ?? {};
  const { backup, before, asOf } = selector;
  if (asOf !== undefined && (backup === undefined || before === undefined)) return inPast(selector, asOf);
  if (backup === undefined) return before === undefined ? latest(status) : latestBefore(before, status);
  if (before === undefined) return byKey(backup, status);
  throw new Failure('config', '--before: has no effect with --backup, which names one backup', {
    hint: 'Remove one of them.',
  });
}

/**
 * Refuses the latest backup if another was restored after it. Operators before 0.3.0 check that only for an OpenBaoRestore without a key.
 * @throws {Failure} `config`, with both backups
 */
export function requireNotDiscarded(
  { metadata, status }: Pick<Stored<OpenBaoCluster>, 'metadata' | 'status'>,
  { source, known }: SelectedBackup,
  restores: readonly Stored<OpenBaoRestore>[],
): void {
  const key = source.key ?? (known ?? regularBackups(status?.backup ?? {})[0])?.key ?? '';
  const later = restoreAfter(key, restores, { cluster: metadata.name });
  if (later === undefined) return;
  const cause = `OpenBaoRestore ${later.metadata.name} has restored another one since`;
  throw new Failure(
    'config',
    `nothing was restored, because the latest backup may have data that was discarded: ${cause}`,
    {
      hint: `Choose a backup:\n  ${backupFlag(key)}\n      the latest\n  ${flagsOf(later)}\n      restored after it`,
    },
  );
}

function backupFlag(key: string, own?: string): string {
  return `--backup=${shellWord(nameOf(key, own))}`;
}

/** The flags of `restore` that select the same backup. They have its full name: it may be in the folder of another cluster. */
function flagsOf({ spec, status }: OpenBaoRestore): string {
  const copy = spec?.source?.copy;
  return `--backup=${shellWord(status?.key ?? '')}${copy === undefined ? '' : ` --copy=${copy}`}`;
}

/** The status describes the bucket as it is now, so the choice is left to the executor. */
function inPast({ backup, before }: BackupSelector, asOf: string): SelectedBackup {
  const source = {
    ...(backup !== undefined && { key: backup }),
    ...(before !== undefined && { before: parseTime(before, '--before').toISOString() }),
    asOf: parseAsOf(asOf, new Date()).toISOString(),
  };
  return { source, known: undefined };
}

/** The status describes the first store, so the executor chooses. Only a suspected loss is true of a copy too. */
function inCopy(
  cluster: Pick<OpenBaoCluster, 'status' | 'spec'>,
  { backup, before, asOf }: BackupSelector,
  copy: string,
): SelectedBackup {
  findCopy(shownSpecOf(cluster).backup, copy, '--copy');
  const status = cluster.status?.backup ?? {};
  const held = (lossIn(status) ?? status.copies?.find(({ name }) => name === copy)?.retentionHeld)?.message;
  if (held !== undefined && [backup, before, asOf].every((given) => given === undefined))
    throw ambiguous(`the latest backup may have lost data: ${held}`, status);
  return { source: { ...chooseBackup({}, { backup, before, asOf }).source, copy }, known: undefined };
}

function byKey(key: string, { lastSuccess, recent = [] }: BackupStatus): SelectedBackup {
  return { source: { key }, known: [...recent, lastSuccess].find((made) => made?.key === key) };
}

function latest(status: BackupStatus): SelectedBackup {
  const doubt = doubtAboutLatest(status);
  if (doubt !== undefined) throw ambiguous(doubt, status);
  const { verdict, predecessor, lastSuccess } = status;
  const isPlain = predecessor === undefined && lastSuccess?.kind !== 'pre-restore';
  const key = verdict?.latest ?? (isPlain ? lastSuccess?.key : undefined);
  return key === undefined
    ? leftToExecutor(status)
    : { ...byKey(requireUndamaged(key, status), status), isLatest: true };
}

/** An executor before 0.3.0 reports no verdict, so its Job chooses. */
function leftToExecutor(status: BackupStatus): SelectedBackup {
  const { predecessor, lastSuccess } = status;
  if (predecessor !== undefined && (lastSuccess !== undefined || hasSeveralPredecessors(status)))
    throw ambiguous('the bucket also has backups of an earlier cluster with this name', status);
  const [newest] = regularBackups(status);
  if (newest === undefined) requireBackups(status);
  else requireUndamaged(newest.key, status);
  return { source: {}, known: predecessor && newest };
}

/** What the executor has found against the latest backup, or why its verdict may be out of date. */
function doubtAboutLatest(status: BackupStatus): string | undefined {
  const { verdict } = status;
  const held = lossIn(status);
  if (held !== undefined) return `the latest backup may have lost data: ${held.message}`;
  if (verdict?.doubt !== undefined)
    return `the latest backup, ${nameOf(verdict.latest)}, ${describeDoubt(verdict.doubt, verdict.latest)}`;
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

/** Older backups that are missing say nothing against the latest. */
function lossIn({ retentionHeld }: BackupStatus): BackupStatus['retentionHeld'] {
  return retentionHeld?.reason === 'SnapshotsMissing' ? undefined : retentionHeld;
}

function isReportLost(status: BackupStatus): boolean {
  return [failedRuns(status).cause, status.targetFailure?.code].includes(REPORT_LOST);
}

function latestBefore(before: string, status: BackupStatus): SelectedBackup {
  const time = parseTime(before, '--before');
  const known = regularBackups(status).find((made) => Date.parse(made.time) < time.getTime());
  if (known === undefined) requireBackups(status);
  else requireUndamaged(known.key, status);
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
        ? 'If backups were put there since, name one with --backup, or run kubectl openbao doctor to have the bucket listed again.'
        : `It has versions of the deleted ones: run this command again with --as-of=${lastLoss.asOf}`,
  });
}

function isDamaged(key: string, { rehearsal, damaged = [] }: BackupStatus): boolean {
  return [...damaged, ...(rehearsal?.lastFailure?.damaged ?? [])].includes(key);
}

function requireUndamaged(key: string, status: BackupStatus): string {
  if (isDamaged(key, status)) throw ambiguous(`a rehearsal found ${nameOf(key)} damaged`, status);
  return key;
}

/** A refusal that lists the backups to choose from. */
function ambiguous(reason: string, status: BackupStatus): Failure {
  const { verdict, lastSuccess, predecessor, retentionHeld } = status;
  const keys = [
    retentionHeld?.lastGood,
    verdict?.doubt?.alternative,
    predecessor?.backup,
    retentionHeld?.backup,
    verdict?.latest,
    lastSuccess?.key,
    ...regularBackups(status).map(({ key }) => key),
  ].filter((key) => key !== undefined);
  const candidates = [...new Set(keys)].flatMap((key) => [
    `  ${backupFlag(key, key === verdict?.doubt?.alternative ? verdict.latest : key)}`,
    ...factsAbout(key, status).map((fact) => `      ${fact}`),
  ]);
  const older = hasSeveralPredecessors(status) ? ['kubectl openbao list shows the older backups too.'] : [];
  return new Failure('config', `nothing was restored, because ${reason}`, {
    hint: ['Choose a backup, or give the time of the loss with --before:', ...candidates, ...older].join(
      '\n',
    ),
  });
}

function timeOf(key: string, status: BackupStatus): string | undefined {
  return byKey(key, status).known?.time ?? parseObjectKey(key)?.time.toISOString();
}

function factsAbout(key: string, status: BackupStatus): string[] {
  const { predecessor, retentionHeld } = status;
  const isOfPredecessor = key === predecessor?.backup;
  const time = isOfPredecessor ? predecessor.time : timeOf(key, status);
  return [
    ...(time === undefined ? [] : [`made at ${time}`]),
    ...(key === retentionHeld?.lastGood ? ['the last backup that has the lost data'] : []),
    ...(isOfPredecessor && predecessor.clusters === undefined
      ? [`the latest of ${predecessor.count} backups of the earlier cluster`]
      : []),
    ...warningsAbout(key, status),
  ];
}

/** The warnings that the status has about restoring a backup. */
export function warningsAbout(key: string, status: BackupStatus = {}): string[] {
  const { predecessor } = status;
  const made = Date.parse(byKey(key, status).known?.time ?? '');
  const isOfSuccessor =
    predecessor !== undefined && key !== predecessor.backup && made > Date.parse(predecessor.time);
  return [
    ...(isDamaged(key, status) ? ['a rehearsal found it damaged'] : []),
    ...(key === lossIn(status)?.backup ? ['it may lack data that earlier backups have'] : []),
    ...(isOfSuccessor ? ['it was made after the cluster was created again'] : []),
    ...lastPredecessorWarnings(key, status),
    ...unusableWarnings(key, status),
    ...lossWarnings(made, status),
  ];
}

function lastPredecessorWarnings(key: string, { predecessor }: BackupStatus): string[] {
  if (predecessor?.clusters === undefined || key !== predecessor.backup) return [];
  return [`it is of the last of ${predecessor.clusters} earlier clusters, which may have been created empty`];
}

/** A backup that appeared while others vanished may be forged. */
function lossWarnings(made: number, { lastLoss }: BackupStatus): string[] {
  if (lastLoss?.asOf === undefined) return [];
  const { asOf, time } = lastLoss;
  return made >= Date.parse(asOf) && made <= Date.parse(time)
    ? [`it appeared while backups vanished or were overwritten; --as-of=${asOf} uses the bucket from before`]
    : [];
}

function unusableWarnings(key: string, status: BackupStatus): string[] {
  const { unusable, lastSuccess } = status;
  if (unusable === undefined) return [];
  const problem = unusable.reason === 'BackupMissing' ? 'is gone from the bucket' : 'is damaged';
  if (key === lastSuccess?.key) return [`a newer backup, ${nameOf(unusable.backup)}, ${problem}`];
  return key === unusable.backup && !isDamaged(key, status) ? [`it ${problem}`] : [];
}

/** Whether a backup is known to be of another OpenBao, as those from before a restore may be. */
export function isOfOtherCluster(key: string, clusterId: string | undefined): boolean {
  return (
    clusterId !== undefined && parseObjectKey(key)?.clusterId !== undefined && !isOfCluster(key, clusterId)
  );
}
