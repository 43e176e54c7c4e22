import { EVENTS } from '../../src/api/events.ts';
import { CLUSTER_CONDITIONS, TENANT_CONDITIONS } from '../../src/api/reasons.ts';

/** The reference of conditions, their reasons, and events. */
export function conditionsPage(made: string): string {
  return [
    '# Conditions and events',
    made,
    '`kubectl describe` shows the conditions and events of a resource. A reason never changes its name, so ' +
      'programs can compare it. Messages are for people, and may change.',
    '## OpenBaoCluster',
    'Every condition has the `observedGeneration` of the status. If the operator cannot check one for the present ' +
      'spec, as while a cluster is paused, it removes the condition. An alarm stays until a check ends it.',
    ...sections(CLUSTER_CONDITIONS),
    '## OpenBaoRestore',
    '`Complete`, `Reconciling` and `Stalled` have the [phase](../outage/restore.md#restore-in-place) of ' +
      'the restore as their reason.',
    '## OpenBaoTenant',
    ...sections(TENANT_CONDITIONS, 'Tenant: '),
    '## Events',
    table('event', EVENTS),
  ].join('\n\n');
}

type Conditions = Readonly<
  Record<string, { readonly description: string; readonly reasons: Readonly<Record<string, string>> }>
>;

function sections(conditions: Conditions, of = ''): string[] {
  return Object.entries(conditions).flatMap(([type, { description, reasons }]) => [
    `### ${of}${type}`,
    description,
    table('reason', reasons),
  ]);
}

function table(first: string, meanings: Readonly<Record<string, string>>): string {
  const rows = Object.entries(meanings).map(([name, means]) => `| \`${name}\` | ${means} |`);
  return [`| ${first} | meaning and fix |`, '| --- | --- |', ...rows].join('\n');
}
