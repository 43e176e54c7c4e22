import { readFileSync } from 'node:fs';
import { Registry } from 'prom-client';
import { parse } from 'yaml';
import { FILE_METRICS } from '../../src/api/metrics.ts';
import { registerClusterMetrics } from '../../src/controller/run/metrics.ts';
import { createMetrics } from '../../src/telemetry/metrics.ts';

/** The metadata of a metric. */
export interface MetricDescription {
  readonly name: string;
  readonly type: string;
  readonly help: string;
  readonly labels: readonly string[];
}

/** An alert of Prometheus, as far as it is read here. */
export interface Alert {
  readonly alert: string;
  readonly expr: string;
  readonly for: string;
  readonly labels: { readonly severity: string };
  readonly annotations: { readonly summary: string; readonly runbook_url: string };
}

/** The metrics of each cluster, as the operator registers them, and those that only a metrics file has. */
export function clusterMetrics(): MetricDescription[] {
  const registry = new Registry();
  registerClusterMetrics(
    registry,
    () => [],
    () => new Date(),
  );
  const inFile = Object.entries(FILE_METRICS).map(([name, { help }]) => ({
    name,
    help,
    type: 'gauge',
    labels: ['namespace', 'name'],
  }));
  return [...metricsIn(registry), ...inFile];
}

/** The metrics of the operator's own work. */
export function operatorMetrics(): MetricDescription[] {
  return metricsIn(createMetrics().registry);
}

function metricsIn(registry: Registry): MetricDescription[] {
  return registry.getMetricsAsArray().map((metric) => {
    // Not in the types of the library.
    const { labelNames = [] } = metric as { readonly labelNames?: readonly string[] };
    return { name: metric.name, type: String(metric.type), help: metric.help, labels: labelNames };
  });
}

/** The group of the alerts about backups, which servers without Kubernetes use too. */
export const BACKUP_GROUP = 'openbao-backups';

/** The alerts that the chart installs: all, or those of one group. */
export function alerts(group?: string): Alert[] {
  const { groups } = parse(readFileSync('chart/files/alerts.yaml', 'utf8')) as {
    readonly groups: readonly { readonly name: string; readonly rules: readonly Alert[] }[];
  };
  return groups.filter(({ name }) => group === undefined || name === group).flatMap(({ rules }) => rules);
}

/** The reference of metrics and alerts. */
export function metricsPage(made: string): string {
  return [
    '# Metrics and alerts',
    made,
    'Both processes of the operator serve them at `:8080/metrics`. ' +
      'Alerts and dashboard: [Monitoring](../run/monitoring.md).',
    '## Of each cluster',
    'Read from the status of each OpenBaoCluster on each scrape, so they survive a restart. ' +
      'Every controller pod exports ' +
      'the same: take the `max by (namespace, name)`.',
    table(clusterMetrics()),
    '## Of the operator',
    table(operatorMetrics()),
    '## Alerts',
    [
      '| alert | fires after | severity | runbook |',
      '| --- | --- | --- | --- |',
      ...alerts().map(({ alert, for: after, labels, annotations }) => {
        const page = annotations.runbook_url.replace('docs/', '../');
        return `| \`${alert}\` | ${after} | ${labels.severity} | [what to do](${page}) |`;
      }),
    ].join('\n'),
  ].join('\n\n');
}

function table(metrics: readonly MetricDescription[]): string {
  const rows = metrics.map(({ name, type, help, labels }) => {
    return `| \`${name}\` | ${type} | ${labels.map((label) => `\`${label}\``).join(', ')} | ${help} |`;
  });
  return ['| metric | type | labels | description |', '| --- | --- | --- | --- |', ...rows].join('\n');
}
