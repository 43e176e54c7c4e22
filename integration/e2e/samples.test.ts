import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { shellIn } from '../../scripts/demo/story.ts';
import { ensureCluster } from '../../scripts/kind.ts';
import { merge, SMALLEST } from '../../src/api/testing/examples.ts';
import { shared } from '../servers/shared.ts';
import { DEFAULT_CPU_SHARE } from './harness/cpu-share.ts';
import { TestNamespace } from './harness/namespace.ts';

const DOCS = join(import.meta.dirname, '../../docs');
const SAMPLES = join(DOCS, 'samples');
const README = join(DOCS, '../README.md');

const space = shared(() => TestNamespace.create('samples'));

/** A sample, for the namespace of this test where it names one. */
async function sample(file: string): Promise<string> {
  const text = await readFile(join(SAMPLES, file), 'utf8');
  return text
    .replace(/(?<=:serviceaccount:)default/g, space().name)
    .replace(/^ {2}namespace: openbao\n/m, '');
}

/** Every manifest in a page. Fragments are merged into a minimal cluster. */
async function manifestsIn(page: string): Promise<string[]> {
  const text = await readFile(join(DOCS, page), 'utf8');
  return [...text.matchAll(/^( *)```yaml\n([^]*?)^ *```$/gm)].map(([, indent = '', block = '']) => {
    const found = parse(block.replaceAll(new RegExp(`^${indent}`, 'gm'), '')) as Record<string, unknown>;
    const { target, backup = target && { target }, spec = { backup } } = found;
    const here = { metadata: { namespace: undefined } };
    return JSON.stringify(merge(found.kind === undefined ? merge(SMALLEST, { spec }) : found, here));
  });
}

test.each(['backups.md', 'external.md', 'production.md', 'rehearsals.md', 'restore.md', 'stores.md'])(
  'the API server accepts every manifest in %s',
  async (page) => {
    const manifests = await manifestsIn(page);
    expect(manifests).not.toHaveLength(0);
    for (const manifest of manifests) await space().applyText(manifest, '--dry-run=server');
  },
);

test('the API server accepts every sample', async () => {
  const files = await readdir(SAMPLES);
  expect(files).toContain('quickstart.yaml');
  for (const file of files) {
    // The API server does not know kinds of others without their CRDs.
    if (['cert-manager.yaml', 'gateway.yaml'].includes(file)) continue;
    await space().applyText(await sample(file), '--dry-run=server');
  }
});

test('the commands of the README end with a secret that was read from a restored backup', async () => {
  const readme = await readFile(README, 'utf8');
  expect(readme).toContain((await sample('quickstart.yaml')).replace(/^#.*\n/, ''));
  const steps = readme.slice(readme.indexOf('Start a store for tests')).split('\n## ')[0] ?? '';
  const blocks = [...steps.matchAll(/^```sh\n([^]*?)^```$/gm)].map(([, block]) => block);
  expect(blocks).toHaveLength(2);
  await space().applyText(DEFAULT_CPU_SHARE);
  await using shell = await shellIn(await ensureCluster(), space().name);
  expect(await shell(['set -e', ...blocks].join('\n'))).toMatch(/\nhello from the backup$/);
  // The restored data contains the operator's login for the cluster `bao`.
  const message = await space().kubectl('get', 'openbaorestore/copy', '--output=jsonpath={.status.message}');
  expect(message).not.toContain('cannot log in');
}, 1_200_000);
