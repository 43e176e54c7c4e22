import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { parse } from 'node:path';
import { Gauge, Registry } from 'prom-client';
import { backupHealth } from '../../health/backup-health.ts';
import { CLUSTER_METRICS, FILE_METRICS, type MetricText } from '../../api/metrics.ts';
import type { Inventory, ReportedResult } from '../../api/report.ts';
import { SETTINGS, type Settings } from '../../api/settings.ts';
import { Failure, FAILURES } from '../../base/failure.ts';
import { parseDuration } from '../../base/units.ts';
import { flag, words } from '../../base/words.ts';
import { parseObjectKey } from '../../archive/keys.ts';
import { hasLimit } from '../../history/retention-limits.ts';
import { policyOf } from '../config/retention.ts';
import { LATEST } from '../repository/select.ts';
import { choseOlder, type EndedRun } from './ended-run.ts';
import { isToleratedDrop, lossMetrics } from './loss-metrics.ts';

const METRICS = { ...CLUSTER_METRICS, ...FILE_METRICS };
type MetricName = keyof typeof METRICS;
type Labels = Readonly<Record<string, string>>;
/** The metrics of the cluster: one line for each metric, but for conditions by their type. */
type Lines = Map<string, { readonly name: MetricName; readonly labels: Labels; readonly value: number }>;

/** Milliseconds after its due time from which a run counts as late. */
const GRACE = 60 * 60_000;

/**
 * Writes the metrics of a run for the textfile collector of the node exporter. What the run does not know, such as the last
 * success after a failure, stays as it was.
 */
export async function saveMetrics(path: string, settings: Settings, run: EndedRun): Promise<void> {
  const cluster = { namespace: settings.namespace ?? 'default', name: settings.cluster ?? '' };
  if (run.dryRun === true || isAboutOthers(run, cluster)) return;
  const lines = readLines(path, cluster, run.command === 'backup');
  const set: Setter = (name, value, labels = {}) => {
    if (value !== undefined) lines.set(idOf(name, labels), { name, labels, value });
  };
  if (run.command === 'rehearse') describeRehearsal(set, run, lines);
  else if (run.command === 'copy') describeCopy(set, run);
  else describeBackups(set, run, settings, lines);
  const { count, bytes } = run.data?.inventory ?? {};
  set('openbao_backup_stored_copies', count);
  set('openbao_backup_stored_bytes', bytes);
  // A backup and a rehearsal may end at the same time.
  const temporary = `${path}.${randomUUID()}.tmp`;
  writeFileSync(temporary, await textOf(lines, cluster));
  renameSync(temporary, path);
}

/** The bucket's past, a file, another cluster's backup and a mistyped name show nothing about the cluster's present backups. */
function isAboutOthers({ command, argument = LATEST, data = {} }: EndedRun, cluster: Labels): boolean {
  if (data.asOf !== undefined) return true;
  return command === 'rehearse' && argument !== LATEST && !isOwnKey(data.rehearsal?.key ?? '', cluster);
}

function isOwnKey(key: string, cluster: Labels): boolean {
  const { namespace, cluster: name } = parseObjectKey(key) ?? {};
  return !/^\.{0,2}\//.test(key) && namespace === cluster.namespace && name === cluster.name;
}

/** Sets a metric; one without a value stays as it was. */
type Setter = (name: MetricName, value: number | undefined, labels?: Labels) => void;

const secondsOf = (time: Date | string): number => new Date(time).getTime() / 1_000;

const idOf = (name: string, { type, copy = '' }: Labels): string => type ?? name + copy;

/** A copy is named like the file of `--to`. */
function describeCopy(set: Setter, { data, failure, to = '' }: EndedRun): void {
  const labels = { copy: parse(to).name };
  const { finished } = data?.copy?.latest ?? {};
  set('openbao_backup_copy_healthy', Number((failure ?? data?.held) === undefined), labels);
  if (finished !== undefined)
    set('openbao_backup_copy_latest_timestamp_seconds', secondsOf(finished), labels);
}

function describeBackups(set: Setter, run: EndedRun, settings: Settings, lines: Lines): void {
  const created = lines.get('openbao_cluster_created_timestamp_seconds')?.value ?? secondsOf(run.now);
  set('openbao_cluster_created_timestamp_seconds', created);
  set('openbao_cluster_condition', 1, readiness(run));
  if (run.command === 'backup') describeRun(set, run, settings, lines);
  set('openbao_cluster_condition', 1, health(run, lines));
  describeLoss(set, run, settings, lines);
}

function describeLoss(set: Setter, run: EndedRun, settings: Settings, lines: Lines): void {
  const { data, now } = run;
  if (data === undefined) return;
  const before = {
    accounted: lines.get('openbao_backup_accounted_copies')?.value,
    oldest: lines.get('openbao_backup_oldest_timestamp_seconds')?.value,
    lastLoss: lines.get('openbao_backup_last_loss_timestamp_seconds')?.value,
  };
  const after = lossMetrics(before, data, { now, hasRetention: hasLimit(policyOf(settings)) });
  // `check` does not see limits that `backup` gets as flags, so the next backup decides.
  if (run.command === 'check' && isToleratedDrop(before, after)) return;
  set('openbao_backup_accounted_copies', after.accounted);
  set('openbao_backup_oldest_timestamp_seconds', after.oldest);
  set('openbao_backup_last_loss_timestamp_seconds', after.lastLoss);
}

function describeRehearsal(set: Setter, run: EndedRun, lines: Lines): void {
  describeRestorable(set, run, lines);
  if (lines.has('BackupHealthy')) set('openbao_cluster_condition', 1, health(run, lines));
}

/** The lowest level at which the sandbox was unsealed. */
const OPENED = 3;

/** The condition BackupRestorable and the figures of a rehearsal, as the operator has them. */
function describeRestorable(set: Setter, run: EndedRun, lines: Lines): void {
  const { data, failure } = run;
  const restorable = (status: string, reason: string): void =>
    set('openbao_cluster_condition', 1, { type: 'BackupRestorable', status, reason });
  const rehearsal = data?.rehearsal;
  if (failure?.code === 'interrupted') return;
  if (failure !== undefined || rehearsal === undefined) {
    restorable('False', failureReason(rehearsal));
    return;
  }
  const { made, finished, seconds, level } = rehearsal;
  // Rehearsing an older backup must not end an alert about the latest one.
  if (isOfOlderBackup(run, made, lines)) return;
  // A sandbox that stayed sealed does not refute an earlier failure.
  if (level >= OPENED) restorable('True', 'Opened');
  else if (hasFailedRehearsal(lines)) return;
  else restorable('Unknown', 'NotOpened');
  set('openbao_cluster_rehearsal_last_success_timestamp_seconds', secondsOf(finished));
  set('openbao_cluster_rehearsal_duration_seconds', seconds);
  set('openbao_cluster_rehearsal_data_age_seconds', Math.round(secondsOf(finished) - secondsOf(made)));
  set('openbao_cluster_rehearsal_level', level);
}

function isOfOlderBackup(run: EndedRun, made: string, lines: Lines): boolean {
  return secondsOf(made) < lastBackupStart(lines) - 1 || (hasFailedRehearsal(lines) && choseOlder(run));
}

function failureReason(rehearsal: ReportedResult['rehearsal']): string {
  if (rehearsal?.older !== undefined) return 'OlderBackupDamaged';
  return rehearsal?.damaged === undefined ? 'RehearsalFailed' : 'BackupDamaged';
}

function hasFailedRehearsal(lines: Lines): boolean {
  return lines.get('BackupRestorable')?.labels.status === 'False';
}

function lastBackupStart(lines: Lines): number {
  const valueOf = (name: MetricName): number => lines.get(name)?.value ?? 0;
  return (
    valueOf('openbao_backup_last_success_timestamp_seconds') - valueOf('openbao_backup_duration_seconds')
  );
}

function describeRun(set: Setter, { now, data, failure }: EndedRun, settings: Settings, lines: Lines): void {
  const { interval = parseDuration(SETTINGS.interval.default, '--interval') } = settings;
  set('openbao_backup_last_run_timestamp_seconds', secondsOf(now));
  set('openbao_backup_expected_timestamp_seconds', secondsOf(now) + (interval + GRACE) / 1_000);
  // As in the operator, a run that only could not delete old backups counts as one failure.
  const failures = data?.backup ? Number(failure !== undefined) : runsWithoutBackup(lines) + 1;
  set('openbao_backup_consecutive_failures', failures, { cause: failure?.code ?? '' });
  if (data !== undefined) describeData(set, data);
}

function describeData(set: Setter, { backup, inventory, held }: ReportedResult): void {
  if (backup !== undefined) describeBackup(set, backup);
  // Without an inventory, retention has not seen the other backups.
  if (inventory !== undefined) set('openbao_cluster_condition', 1, hold(held));
}

function describeBackup(set: Setter, backup: NonNullable<ReportedResult['backup']>): void {
  const { started, finished, bytes, leaderSeconds } = backup;
  set('openbao_backup_last_success_timestamp_seconds', secondsOf(finished));
  set('openbao_backup_size_bytes', bytes);
  set('openbao_backup_duration_seconds', secondsOf(finished) - secondsOf(started));
  set('openbao_backup_leader_hold_seconds', leaderSeconds);
}

/** The condition BackupReady, as the operator has it. */
function readiness({ failure }: EndedRun): Labels {
  const type = 'BackupReady';
  if (failure === undefined) return { type, status: 'True', reason: 'Ready' };
  const { exit } = FAILURES[failure.code];
  // Codes of the store. A backup that exists shows that the target can be used.
  const isOfStore = exit >= FAILURES['store-unreachable'].exit && exit < FAILURES['retention-failed'].exit;
  if (isOfStore) return { type, status: 'False', reason: 'TargetNotUsable' };
  return { type, status: 'Unknown', reason: 'NotAsked' };
}

/** The condition RetentionHeld. */
function hold(held: ReportedResult['held']): Labels {
  const type = 'RetentionHeld';
  if (held === undefined) return { type, status: 'False', reason: 'NotHeld' };
  return { type, status: 'True', reason: held.reason };
}

function runsWithoutBackup(lines: Lines): number {
  const failures = lines.get('openbao_backup_consecutive_failures');
  return failures === undefined || failures.labels.cause === 'retention-failed' ? 0 : failures.value;
}

/** Why the latest backup cannot be restored. A run that has not seen the bucket changes nothing. */
function unusableReason({ data = {}, now }: EndedRun, lines: Lines): string | undefined {
  if (data.backup !== undefined) return undefined;
  if (data.inventory === undefined) {
    const before = lines.get('BackupHealthy')?.labels.reason;
    return ['BackupDamaged', 'BackupMissing'].find((reason) => reason === before);
  }
  if (data.inventory.unusable !== undefined) return 'BackupDamaged';
  return lacksLastBackup(data.inventory, lastBackupStart(lines), now) ? 'BackupMissing' : undefined;
}

/** @param started Unix time of the last backup. One from a clock that was ahead does not count as the newest */
function lacksLastBackup({ count, newest = '' }: Inventory, started: number, now: Date): boolean {
  if (started === 0 || started > secondsOf(now)) return false;
  const time = parseObjectKey(newest)?.time;
  return time === undefined ? count === 0 : secondsOf(time) < started - 1;
}

/** The condition BackupHealthy. */
function health(run: EndedRun, lines: Lines): Labels {
  const unusable = unusableReason(run, lines);
  const problems = {
    ...(unusable !== undefined && { [unusable]: true }),
    LastRunFailed: (lines.get('openbao_backup_consecutive_failures')?.value ?? 0) > 0,
  };
  const hasBackup = lines.has('openbao_backup_last_success_timestamp_seconds');
  return { type: 'BackupHealthy', ...backupHealth(problems, hasBackup) };
}

/**
 * The previous content of the file; nothing when there is none, or it is about another cluster.
 * @param mayReplace whether the backup runs of another cluster may be dropped, which ends its alerts
 */
function readLines(path: string, cluster: Labels, mayReplace: boolean): Lines {
  const lines: Lines = new Map();
  for (const { name, labels: all, value } of readSamples(path)) {
    const { namespace = '', name: of = '', ...labels } = all;
    if (namespace !== cluster.namespace || of !== cluster.name) {
      if (!mayReplace && name === 'openbao_backup_last_run_timestamp_seconds')
        throw new Failure(
          'config',
          words`it is about ${namespace}/${of}: give each cluster its own ${flag('metrics-file')}`,
        );
    } else if (name in METRICS) lines.set(idOf(name, labels), { name: name as MetricName, labels, value });
  }
  return lines;
}

function textOf(lines: Lines, cluster: Labels): Promise<string> {
  const registry = new Registry();
  for (const [name, { help, labels = [] }] of Object.entries<MetricText>(METRICS)) {
    const samples = [...lines.values()].filter((line) => line.name === name);
    if (samples.length === 0) continue;
    const gauge = new Gauge({
      name,
      help,
      labelNames: ['namespace', 'name', ...labels],
      registers: [registry],
    });
    for (const { labels: more, value } of samples) gauge.set({ ...cluster, ...more }, value);
  }
  return registry.metrics();
}

/** One line of a metrics file. */
interface Sample {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** The samples in a metrics file; none if it does not exist. */
function readSamples(path: string): Sample[] {
  const text = existsSync(path) ? readFileSync(path, 'utf8') : '';
  return Array.from(text.matchAll(/^(\w+)\{(.*)\} (\S+)$/gm), ([, name = '', given = '', value = '']) => ({
    name,
    labels: Object.fromEntries(
      Array.from(given.matchAll(/(\w+)="([^"]*)"/g), ([, label = '', content = '']) => [label, content]),
    ),
    value: Number(value),
  }));
}
