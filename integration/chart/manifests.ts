import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '@jest/globals';
import { parse, parseAllDocuments } from 'yaml';
import { codeBlocksIn } from '../../scripts/docs/examples.ts';
import { run } from '../../scripts/run.ts';
import { ensureTool } from '../../scripts/tools.ts';
import { guideExamples, merge, SMALLEST } from '../../src/api/testing/examples.ts';
import type { KubeObject } from '../../src/kube/object.ts';

const ROOT = join(import.meta.dirname, '../..');
const PAGES = [
  'back-up/backups',
  'back-up/rehearsals',
  'back-up/retention',
  'back-up/stores',
  'outage/rebuild',
  'outage/restore',
  'run/existing-servers',
  'run/production',
];
/** Samples with only kinds of other projects, which a server does not know without their CRDs. */
const FOREIGN = ['docs/samples/cert-manager.yaml', 'docs/samples/gateway.yaml'];

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');

/** Parses YAML, and fails on duplicate keys as Kustomize does. */
export function parsed(text: string): KubeObject[] {
  return parseAllDocuments(text).map((document) => {
    expect(document.errors).toEqual([]);
    return document.toJS() as KubeObject;
  });
}

/** Renders a chart without a cluster. */
export async function template(release: string, chart: string, ...options: string[]): Promise<string> {
  return run(await ensureTool('helm'), ['template', release, chart, '--kube-version=1.30', ...options]);
}

/** Every manifest in a page. Fragments are merged into a minimal cluster. */
function manifestsIn(page: string): KubeObject[] {
  return codeBlocksIn(page, 'yaml').map((block) => {
    const found = parse(block) as Record<string, unknown>;
    const { target, backup = target && { target }, spec = { backup } } = found;
    return found.kind === undefined ? merge(SMALLEST, { spec }) : found;
  });
}

/** The manifests that users copy, by where they stand: the samples, the manual and the contract. */
export function publishedManifests(): [source: string, manifests: KubeObject[]][] {
  const samples = globSync('docs/samples/*', { cwd: ROOT, exclude: FOREIGN }).sort();
  const files = [...samples, 'integration/e2e/operator/contract.yaml'];
  const pages = PAGES.map((page) => `docs/${page}.md`);
  return [
    ...files.map((file): [string, KubeObject[]] => [file, parsed(read(file))]),
    ...pages.map((page): [string, KubeObject[]] => [page, manifestsIn(page)]),
    ["the contract's examples", guideExamples().map(([, manifest]) => manifest)],
  ];
}
