import { readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { describeRelease } from './chart.ts';

/** The kinds of change that Artifact Hub accepts, which are the sections of Keep a Changelog. */
const KINDS = ['added', 'changed', 'deprecated', 'removed', 'fixed', 'security'];

test('the changelog gives Artifact Hub only kinds of change that it accepts', () => {
  const chart = describeRelease(readFileSync('chart/Chart.yaml', 'utf8'), {
    sample: readFileSync('docs/samples/quickstart.yaml', 'utf8'),
    changelog: readFileSync('CHANGELOG.md', 'utf8'),
    url: undefined,
  });
  const { annotations } = parse(chart) as { annotations: Record<string, string> };
  const changes = parse(annotations['artifacthub.io/changes'] ?? '') as { kind: string }[];
  expect(changes).not.toHaveLength(0);
  expect(changes.filter(({ kind }) => !KINDS.includes(kind))).toEqual([]);
});

const describeWith = (changelog: string): string =>
  describeRelease('name: chart', { sample: 'kind: OpenBaoCluster', changelog, url: undefined });

test('each section of the changelog is a kind of change, and the headings within one are in no change', () => {
  const steps = '### Before you upgrade\n\n#### Everyone\n\n- If a,\n  do b.\n\n#### Servers\n\n- If c, do d.\n';
  const chart = describeWith(`## 1.0.0\n\n${steps}\n### New\n\n- E works.\n`);
  const { annotations } = parse(chart) as { annotations: Record<string, string> };
  expect(parse(annotations['artifacthub.io/changes'] ?? '')).toEqual([
    { kind: 'changed', description: 'If a, do b.' },
    { kind: 'changed', description: 'If c, do d.' },
    { kind: 'added', description: 'E works.' },
  ]);
});

test('an unknown section of the changelog is refused', () => {
  expect(() => describeWith('## 1.0.0\n\n### Fixed\n\n- A.\n')).toThrow('Use Before you upgrade or New');
});
