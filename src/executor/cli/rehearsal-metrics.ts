import type { Reason } from '../../api/reasons.ts';
import type { ReportedResult } from '../../api/report.ts';
import { parseObjectKey } from '../../archive/keys.ts';
import { LATEST } from '../repository/select.ts';
import { describeHealth, lastBackupStart } from './backup-metrics.ts';
import type { EndedRun } from './ended-run.ts';
import { type CommandMetrics, type Labels, type MetricValues, secondsOf } from './metric-values.ts';

/** The metrics of `rehearse`. */
export const REHEARSAL_METRICS: CommandMetrics = {
  // A file, another cluster's backup and a mistyped name show nothing about the cluster's backups.
  isAboutOthers: ({ argument, data }, cluster) => argument !== LATEST && !isOwnKey(data?.rehearsal?.key ?? '', cluster),
  update: (values, run) => {
    describeRestorable(values, run);
    if (values.condition('BackupHealthy') !== undefined) describeHealth(values, run);
  },
};

/**
 * Whether a rehearsal passes over a newer backup. On a machine that only rehearses, the file has no last backup to show
 * that.
 */
export function choseOlder({ argument, options, data = {} }: EndedRun): boolean {
  if (argument === LATEST && options.before === undefined) return false;
  const { inventory, rehearsal } = data;
  return inventory !== undefined && (inventory.unusable ?? inventory.newest) !== rehearsal?.key;
}

function isOwnKey(key: string, cluster: Labels): boolean {
  const { namespace, cluster: name } = parseObjectKey(key) ?? {};
  return !/^\.{0,2}\//.test(key) && namespace === cluster.namespace && name === cluster.name;
}

/** The lowest level at which the sandbox was unsealed. */
const OPENED = 3;

/** The condition BackupRestorable and the figures of a rehearsal, as the operator has them. */
function describeRestorable(values: MetricValues, run: EndedRun): void {
  const { data, failure } = run;
  const rehearsal = data?.rehearsal;
  if (failure?.code === 'interrupted') return;
  if (failure !== undefined || rehearsal === undefined) {
    values.setCondition('BackupRestorable', { status: 'False', reason: failureReason(rehearsal) });
    return;
  }
  const { made, finished, seconds, level } = rehearsal;
  // Rehearsing an older backup must not end an alert about the latest one.
  if (isOfOlderBackup(run, made, values)) return;
  // A sandbox that stayed sealed does not refute an earlier failure.
  if (level >= OPENED) values.setCondition('BackupRestorable', { status: 'True', reason: 'Opened' });
  else if (hasFailedRehearsal(values)) return;
  else values.setCondition('BackupRestorable', { status: 'Unknown', reason: 'NotOpened' });
  values.set('openbao_cluster_rehearsal_last_success_timestamp_seconds', secondsOf(finished));
  values.set('openbao_cluster_rehearsal_duration_seconds', seconds);
  values.set('openbao_cluster_rehearsal_data_age_seconds', Math.round(secondsOf(finished) - secondsOf(made)));
  values.set('openbao_cluster_rehearsal_level', level);
}

function isOfOlderBackup(run: EndedRun, made: string, values: MetricValues): boolean {
  return secondsOf(made) < lastBackupStart(values) - 1 || (hasFailedRehearsal(values) && choseOlder(run));
}

function failureReason(rehearsal: ReportedResult['rehearsal']): Reason<'BackupRestorable'> {
  if (rehearsal?.older !== undefined) return 'OlderBackupDamaged';
  return rehearsal?.damaged === undefined ? 'RehearsalFailed' : 'BackupDamaged';
}

function hasFailedRehearsal(values: MetricValues): boolean {
  return values.condition('BackupRestorable')?.status === 'False';
}
