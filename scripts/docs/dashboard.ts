import { BACKUP_ALARMS } from '../../src/api/backup-state.ts';
import { type Alert, alerts, BACKUP_GROUP } from './metrics.ts';

/** Label matchers for the dashboard's variables. */
const CHOSEN = 'namespace=~"$namespace", name=~"$name"';

/** A panel of the dashboard: one query, drawn over time or, as `now`, with its present value only. */
export interface Panel {
  readonly title: string;
  readonly description: string;
  readonly query: string;
  /** Legend format, with labels in braces. */
  readonly legend: string;
  /** As Grafana names units. */
  readonly unit: string;
  readonly kind?: 'now';
  /** The threshold at which a value needs attention. */
  readonly bad?: number;
}

/** One series per cluster: every operator pod exports the same value. */
const each = (query: string, labels = 'namespace, name'): string => `max by (${labels}) (${query})`;
const backup = (metric: string): string => each(`openbao_backup_${metric}{${CHOSEN}}`);
const rehearsal = (metric: string): string => each(`openbao_cluster_rehearsal_${metric}{${CHOSEN}}`);
const condition = (matchers: string): string => `openbao_cluster_condition{${matchers}, ${CHOSEN}}`;
const WITH_BACKUPS = each(condition('type="BackupHealthy", reason!="NotWanted"'));
const ALARMS = [
  ...BACKUP_ALARMS.map(({ type, status }) => `type="${type}", status="${status}"`),
  'reason="NoBackupYet"',
]
  .map(condition)
  .join(' or ');
/** 1 for each chosen cluster while the cause of an alert lasts, with its name as the `type`. */
function causeOf({ alert, expr }: Alert): string {
  const chosen = expr
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/\b(openbao_\w+)(?:\{([^}]*)\})?/g, (_all, metric: string, matchers?: string) =>
      matchers === undefined ? `${metric}{${CHOSEN}}` : `${metric}{${matchers}, ${CHOSEN}}`,
    );
  return `label_replace(group by (namespace, name) (${chosen}), "type", "${alert}", "", "")`;
}
/**
 * The query for clusters whose backups need attention, by their conditions or by the cause of an alert. Conditions
 * alone are not enough: those in a metrics file stay as they are when its timer stops.
 */
const ATTENTION =
  `${each(ALARMS, 'namespace, name, type, reason')} or on (namespace, ` +
  `name) (${alerts(BACKUP_GROUP).map(causeOf).join(' or ')})`;
/** Counts clusters. It has no value without any metrics: a 0 would look like good news. */
const count = (query: string): string => `count(${each(query)}) or 0 * count(openbao_cluster_condition{${CHOSEN}})`;
const CLUSTER = '{{namespace}}/{{name}}';

/** Panels by their rows. */
export const PANELS: Readonly<Record<string, readonly Panel[]>> = {
  Overview: [
    {
      title: 'Clusters that are not ready',
      description: 'Members are missing or sealed.',
      query: count(condition('type="Ready", status!="True"')),
      legend: 'clusters',
      unit: 'none',
      kind: 'now',
      bad: 1,
    },
    {
      title: 'Clusters without healthy backups',
      description: 'Backups fail, are late, are missing or cannot be restored, a copy fails, or a decision is needed.',
      query: count(ATTENTION),
      legend: 'clusters',
      unit: 'none',
      kind: 'now',
      bad: 1,
    },
    {
      title: 'Largest possible data loss',
      description:
        'Age of the latest backup, for the cluster where it is oldest. Without a backup, that of the cluster.',
      query:
        `max(time() - (${backup('last_success_timestamp_seconds')} or ` +
        `${each(`openbao_cluster_created_timestamp_seconds{${CHOSEN}}`)} and ${WITH_BACKUPS}))`,
      legend: 'age',
      unit: 's',
      kind: 'now',
    },
  ],
  Backups: [
    {
      title: 'What needs attention',
      description: 'By condition and reason, or by alert. Its runbook and kubectl openbao status have the commands.',
      query: `${ATTENTION} or on (namespace, name) 0 * ${WITH_BACKUPS}`,
      legend: `${CLUSTER} {{type}} {{reason}}`,
      unit: 'none',
      bad: 1,
    },
    {
      title: 'Age of the latest verified backup',
      description: 'Changes since then would be lost in a restore.',
      query: `time() - ${backup('last_success_timestamp_seconds')}`,
      legend: CLUSTER,
      unit: 's',
    },
    {
      title: 'Consecutive failed runs',
      description: 'By the failure code of the last run.',
      query: each(`openbao_backup_consecutive_failures{${CHOSEN}}`, 'namespace, name, cause'),
      legend: `${CLUSTER} {{cause}}`,
      unit: 'none',
      bad: 1,
    },
    {
      title: 'Overdue backups',
      description: 'How long a scheduled backup has been overdue.',
      query: `${backup('overdue_seconds')} or clamp_min(time() - ${backup('expected_timestamp_seconds')}, 0)`,
      legend: CLUSTER,
      unit: 's',
      bad: 1,
    },
    {
      title: 'Size of the latest backup',
      description: 'Investigate a backup that is much smaller than the previous ones.',
      query: backup('size_bytes'),
      legend: CLUSTER,
      unit: 'bytes',
    },
    {
      title: 'Backup duration',
      description: 'From the first byte to the verified object in the bucket.',
      query: backup('duration_seconds'),
      legend: CLUSTER,
      unit: 's',
    },
    {
      title: 'Time reading from the leader',
      description: 'A leader cannot step down while its snapshot is being read.',
      query: backup('leader_hold_seconds'),
      legend: CLUSTER,
      unit: 's',
    },
    {
      title: 'Stored backups',
      description: 'Number of backups in the bucket.',
      query: backup('stored_copies'),
      legend: CLUSTER,
      unit: 'none',
    },
    {
      title: 'Total size of backups',
      description: 'Size of all backups in the bucket.',
      query: backup('stored_bytes'),
      legend: CLUSTER,
      unit: 'bytes',
    },
  ],
  Rehearsals: [
    {
      title: 'Time since the last successful rehearsal',
      description: 'Rehearsals restore the latest backup into a sandbox.',
      query: `time() - ${rehearsal('last_success_timestamp_seconds')}`,
      legend: CLUSTER,
      unit: 's',
    },
    {
      title: 'Recovery time',
      description: 'From the start of the download until the sandbox is unsealed. A real restore takes longer.',
      query: rehearsal('duration_seconds'),
      legend: CLUSTER,
      unit: 's',
    },
    {
      title: 'Level of the last successful rehearsal',
      description: '1: backup complete. 2: accepted by a server. 3: unsealed. 4: secret read.',
      query: rehearsal('level'),
      legend: CLUSTER,
      unit: 'none',
    },
  ],
  Operator: [
    {
      title: 'Reconciles',
      description: 'By outcome. Failed reconciles are retried.',
      query: 'sum by (controller, outcome) (rate(openbao_operator_reconciles_total[5m]))',
      legend: '{{controller}} {{outcome}}',
      unit: 'ops',
    },
    {
      title: 'Reconcile duration',
      description: '95th percentile.',
      query: 'histogram_quantile(0.95, sum by (controller, le) (rate(openbao_operator_reconcile_seconds_bucket[5m])))',
      legend: '{{controller}}',
      unit: 's',
    },
    {
      title: 'Queue depth',
      description: 'Objects waiting for a worker.',
      query: 'max by (controller) (openbao_operator_queue_depth)',
      legend: '{{controller}}',
      unit: 'none',
    },
    {
      title: 'Kubernetes API requests',
      description: 'By HTTP status; 0 means no response.',
      query: 'sum by (code) (rate(openbao_operator_kube_requests_total[5m]))',
      legend: '{{code}}',
      unit: 'reqps',
    },
    {
      title: 'Memory',
      description: 'Resident memory of each pod.',
      query: 'process_resident_memory_bytes and on (instance) openbao_operator_leader',
      legend: '{{instance}}',
      unit: 'bytes',
    },
  ],
};

/** The columns of one panel. Grafana's grid has 24 columns; three panels fill a row. */
const WIDTH = 8;
const HEIGHT = { now: 4, overTime: 8 };

const DATASOURCE = { type: 'prometheus', uid: '${datasource}' };

/** The dashboard as Grafana imports it. */
export function dashboard(): object {
  let y = 0;
  const panels = Object.entries(PANELS).flatMap(([title, row]) => {
    const heading = { type: 'row', title, collapsed: false, panels: [], gridPos: { x: 0, y, w: 24, h: 1 } };
    y += 1;
    const height = row.every(({ kind }) => kind === 'now') ? HEIGHT.now : HEIGHT.overTime;
    const placed = row.map((panel, index) => ({
      ...panelOf(panel),
      gridPos: { x: (index % 3) * WIDTH, y: y + Math.floor(index / 3) * height, w: WIDTH, h: height },
    }));
    y += Math.ceil(row.length / 3) * height;
    return [heading, ...placed];
  });
  return {
    uid: 'openbao-operator',
    title: 'OpenBao clusters and backups',
    tags: ['openbao', 'backup'],
    schemaVersion: 39,
    editable: true,
    refresh: '1m',
    time: { from: 'now-7d', to: 'now' },
    templating: {
      list: [
        { name: 'datasource', label: 'Data source', type: 'datasource', query: 'prometheus' },
        variable('namespace', 'Namespace', 'label_values(openbao_cluster_condition, namespace)'),
        variable('name', 'Cluster', 'label_values(openbao_cluster_condition{namespace=~"$namespace"}, name)'),
      ],
    },
    panels: panels.map((panel, index) => ({ id: index + 1, ...panel })),
  };
}

function variable(name: string, label: string, query: string): object {
  const all = { includeAll: true, allValue: '.*', multi: true, current: { text: 'All', value: '$__all' } };
  return { name, label, type: 'query', datasource: DATASOURCE, query, refresh: 2, sort: 1, ...all };
}

function panelOf({ title, description, query, legend, unit, kind, bad }: Panel): object {
  const isNow = kind === 'now';
  // A value without a threshold is neither good nor bad.
  const steps =
    bad === undefined
      ? [{ color: 'text', value: null }]
      : [
          { color: 'green', value: null },
          { color: 'red', value: bad },
        ];
  const missing = isNow && {
    noValue: 'no data',
    mappings: [{ type: 'special', options: { match: 'null', result: { text: 'no data', color: 'red' } } }],
  };
  return {
    type: isNow ? 'stat' : 'timeseries',
    title,
    description,
    datasource: DATASOURCE,
    targets: [{ refId: 'A', datasource: DATASOURCE, expr: query, legendFormat: legend, instant: isNow }],
    fieldConfig: {
      defaults: { unit, min: 0, ...missing, thresholds: { mode: 'absolute', steps } },
      overrides: [],
    },
  };
}
