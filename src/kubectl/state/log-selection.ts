import { isExternal, type OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { Component } from '../../model/names.ts';
import type { Access } from '../connection/access.ts';

/** The log that each component belongs to. A new component does not compile until it is listed. */
const SOURCE_OF: Readonly<Record<Component, 'members' | 'backups'>> = {
  server: 'members',
  backup: 'backups',
  inventory: 'backups',
  restore: 'backups',
  'partial-restore': 'backups',
  verification: 'backups',
  rehearsal: 'backups',
  'upgrade-rehearsal': 'backups',
  isolation: 'backups',
  copy: 'backups',
};

function selectorFor(source: 'members' | 'backups'): string {
  const components = Object.entries(SOURCE_OF).flatMap(([name, its]) => (its === source ? [name] : []));
  return `app.kubernetes.io/component in (${components.join(', ')})`;
}

/** The sources of logs, with the label selectors of their pods. */
export const LOG_SOURCES = {
  members: selectorFor('members'),
  backups: selectorFor('backups'),
  operator: 'app.kubernetes.io/name=openbao-operator',
} as const;
/** One of {@link LOG_SOURCES}. */
export type LogSource = keyof typeof LOG_SOURCES;

/** The log sources of a cluster. The pods of external servers are unknown. */
export function sourcesOf(cluster: Pick<OpenBaoCluster, 'spec'> | undefined): LogSource[] {
  const all = Object.keys(LOG_SOURCES) as LogSource[];
  return cluster !== undefined && isExternal(cluster) ? all.filter((source) => source !== 'members') : all;
}

/** Selects lines of a log. */
export interface LogSelection {
  /** Lines of each container. */
  readonly tail: string;
  readonly since?: string | undefined;
  readonly follow?: boolean | undefined;
  readonly timestamps?: boolean | undefined;
  readonly operatorNamespace: string;
}

/** Limit on followed containers, enough for the members, sidecars and Jobs of one cluster. */
const MAX_CONTAINERS = 50;

/** The kubectl arguments that print these logs, each line prefixed with its pod. */
export function logCommand(
  { flags }: Pick<Access, 'flags'>,
  cluster: string,
  source: LogSource,
  selection: LogSelection,
): string[] {
  const { tail, since, follow = false, timestamps = false, operatorNamespace } = selection;
  const isOperator = source === 'operator';
  const labels = [...(isOperator ? [] : [`app.kubernetes.io/instance=${cluster}`]), LOG_SOURCES[source]];
  return [
    'logs',
    ...flags,
    // For a repeated flag, kubectl takes the last value.
    ...(isOperator ? [`--namespace=${operatorNamespace}`] : []),
    `--selector=${labels.join()}`,
    '--all-containers',
    '--prefix',
    '--ignore-errors',
    `--max-log-requests=${MAX_CONTAINERS}`,
    `--tail=${tail}`,
    ...(since === undefined ? [] : [`--since=${since}`]),
    ...(follow ? ['--follow'] : []),
    ...(timestamps ? ['--timestamps'] : []),
  ];
}
