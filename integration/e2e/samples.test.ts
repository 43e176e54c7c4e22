import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { shellIn } from '../../scripts/demo/story.ts';
import { ensureCluster } from '../../scripts/kind.ts';
import { shared } from '../servers/shared.ts';
import { TestNamespace } from './harness/namespace.ts';

const DOCS = join(import.meta.dirname, '../../docs');
const README = join(DOCS, '../README.md');
const TUTORIAL = join(DOCS, 'start/first-cluster.md');

const space = shared(() => TestNamespace.create('samples'));

test('the commands of the tutorial read a secret from a restored backup, and end with a rehearsal', async () => {
  const readme = await readFile(README, 'utf8');
  expect(readme).toContain(
    (await readFile(join(DOCS, 'samples/quickstart.yaml'), 'utf8')).replace(/^#.*\n/, ''),
  );
  const tutorial = await readFile(TUTORIAL, 'utf8');
  const steps = tutorial.slice(tutorial.indexOf('Start a store for tests'));
  const blocks = [...steps.matchAll(/^```sh\n([^]*?)^```$/gm)].map(([, block]) => block);
  expect(blocks).toHaveLength(3);
  const [backUp, restore, prepare] = blocks;
  await using shell = await shellIn(await ensureCluster(), space().name);
  expect(await shell(['set -e', backUp, restore].join('\n'))).toMatch(/\nhello from the backup$/);
  // The restored data contains the operator's login for the cluster `bao`.
  const message = await space().kubectl('get', 'openbaorestore/copy', '--output=jsonpath={.status.message}');
  expect(message).not.toContain('cannot log in');
  expect(await shell(['set -e', prepare].join('\n'))).toContain('job.batch/rehearse-now condition met');
}, 1_200_000);
