import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { Gauge, Registry } from 'prom-client';
import { CLUSTER_METRICS, FILE_METRICS, type MetricText } from '../../api/metrics.ts';
import type { Settings } from '../../api/settings.ts';
import { Failure } from '../../base/failure.ts';
import { flag, words } from '../../base/words.ts';
import type { EndedRun } from './ended-run.ts';
import { type CommandMetrics, type Labels, type MetricName, MetricValues } from './metric-values.ts';
import { isTrialRun } from './options.ts';

const METRICS = { ...CLUSTER_METRICS, ...FILE_METRICS };

/**
 * Writes the metrics of a run for the textfile collector of the node exporter. What the run does not know, such as the
 * last success after a failure, stays as it was.
 */
export async function saveMetrics(
  path: string,
  settings: Settings,
  metrics: CommandMetrics,
  run: EndedRun,
): Promise<void> {
  const cluster = { namespace: settings.namespace ?? 'default', name: settings.cluster ?? '' };
  // The bucket's past shows nothing about the present backups, so it must not end an alert.
  if (isTrialRun(run.options) || run.data?.asOf !== undefined) return;
  if (metrics.isAboutOthers?.(run, cluster) === true) return;
  const values = readValues(path, cluster, metrics.mayReplaceFile === true);
  metrics.update(values, run, settings);
  const { count, bytes } = run.data?.inventory ?? {};
  values.set('openbao_backup_stored_copies', count);
  values.set('openbao_backup_stored_bytes', bytes);
  // A backup and a rehearsal may end at the same time.
  const temporary = `${path}.${randomUUID()}.tmp`;
  writeFileSync(temporary, await textOf(values, cluster));
  renameSync(temporary, path);
}

/**
 * The previous content of the file; nothing when there is none, or it is about another cluster.
 * @param mayReplace whether the backup runs of another cluster may be dropped, which ends its alerts
 */
function readValues(path: string, cluster: Labels, mayReplace: boolean): MetricValues {
  const values = new MetricValues();
  for (const { name, labels: all, value } of readSamples(path)) {
    const { namespace = '', name: of = '', ...labels } = all;
    if (namespace !== cluster.namespace || of !== cluster.name) {
      if (!mayReplace && name === 'openbao_backup_last_run_timestamp_seconds')
        throw new Failure(
          'config',
          words`it is about ${namespace}/${of}: give each cluster its own ${flag('metrics-file')}`,
        );
    } else if (name in METRICS) values.set(name as MetricName, value, labels);
  }
  return values;
}

function textOf(values: MetricValues, cluster: Labels): Promise<string> {
  const registry = new Registry();
  for (const [name, { help, labels = [] }] of Object.entries<MetricText>(METRICS)) {
    const samples = values.all.filter((each) => each.name === name);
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
