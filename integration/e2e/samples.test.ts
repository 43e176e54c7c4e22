import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { shellIn } from '../../scripts/demo/story.ts';
import { ensureCluster } from '../../scripts/kind.ts';
import { shared } from '../servers/shared.ts';
import { TestNamespace } from './harness/namespace.ts';

const DOCS = join(import.meta.dirname, '../../docs');
const README = join(DOCS, '../README.md');

const space = shared(() => TestNamespace.create('samples'));

test('the commands of the README end with a secret that was read from a restored backup', async () => {
  const readme = await readFile(README, 'utf8');
  expect(readme).toContain(
    (await readFile(join(DOCS, 'samples/quickstart.yaml'), 'utf8')).replace(/^#.*\n/, ''),
  );
  const steps = readme.slice(readme.indexOf('Start a store for tests')).split('\n## ')[0] ?? '';
  const blocks = [...steps.matchAll(/^```sh\n([^]*?)^```$/gm)].map(([, block]) => block);
  expect(blocks).toHaveLength(2);
  await using shell = await shellIn(await ensureCluster(), space().name);
  expect(await shell(['set -e', ...blocks].join('\n'))).toMatch(/\nhello from the backup$/);
  // The restored data contains the operator's login for the cluster `bao`.
  const message = await space().kubectl('get', 'openbaorestore/copy', '--output=jsonpath={.status.message}');
  expect(message).not.toContain('cannot log in');
}, 1_200_000);
