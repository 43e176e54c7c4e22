import { readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { PANELS } from './dashboard.ts';
import { alerts, clusterMetrics, operatorMetrics } from './metrics.ts';

/** Names that a histogram has besides its own. */
const SUFFIX = /_(bucket|sum|count)$/;

const metrics = new Map([...clusterMetrics(), ...operatorMetrics()].map((metric) => [metric.name, metric]));

const queries = [
  ...alerts().map(({ alert, expr }): [string, string] => [alert, expr]),
  ...Object.values(PANELS).flatMap((row) => row.map(({ title, query }): [string, string] => [title, query])),
];

test.each(queries)('%s asks only for metrics and labels that exist', (_title, query) => {
  const selectors = [...query.matchAll(/\b((?:openbao|process)_\w+)(?:{([^}]*)})?/g)];
  expect(selectors).not.toHaveLength(0);
  for (const [, name = '', matchers = ''] of selectors) {
    const metric = metrics.get(name) ?? metrics.get(name.replace(SUFFIX, ''));
    expect([name, metric?.type]).toEqual([name, expect.any(String)]);
    const labels = [...matchers.matchAll(/(\w+)[=!]~?"/g)].map(([, label]) => label);
    expect(metric?.labels).toEqual(expect.arrayContaining(labels));
  }
});

test.each(alerts())('$alert has a runbook with its meaning and what to do', ({ alert, annotations }) => {
  const page = readFileSync(annotations.runbook_url, 'utf8');
  expect(page).toContain(`# ${alert}\n`);
  expect(page).toContain('## What to do');
});

/** What docs/servers/set-up.md extracts for servers without Kubernetes: the file up to the group of clusters. */
const [forServers = ''] = readFileSync('chart/files/alerts.yaml', 'utf8').split('name: openbao-clusters');

test.each(alerts().filter(({ alert }) => forServers.includes(`alert: ${alert}\n`)))(
  '$alert needs no Kubernetes, and its runbook has the steps with and without it',
  ({ annotations }) => {
    expect(JSON.stringify(annotations)).not.toMatch(/kubectl|spec\./);
    const [inKubernetes, onServers] = readFileSync(annotations.runbook_url, 'utf8').split('**Without Kubernetes:**');
    expect(inKubernetes).toContain('kubectl');
    expect(onServers).toEqual(expect.not.stringContaining('kubectl'));
    expect(onServers).toBeDefined();
  },
);
