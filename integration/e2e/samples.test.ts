import { readFile, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { examplesFor } from '../../scripts/docs/examples.ts';
import { shared } from '../servers/shared.ts';
import { untilCondition } from './harness/managed.ts';
import { typeExample } from './harness/manual.ts';
import { TestNamespace } from './harness/namespace.ts';
import { Terminal } from './harness/terminal.ts';

const DOCS = join(import.meta.dirname, '../../docs');

const space = shared(() => TestNamespace.create('samples'));
/** The shell after the tutorial's first step: it has the plugin and the samples, and no `bao`. */
const terminal = shared(async () => {
  const opened = await Terminal.open(space().name);
  await symlink(DOCS, join(opened.folder, 'docs'));
  await opened.type('mkdir -p ~/openbao-tutorial/bin');
  return opened;
});
const examples = examplesFor(import.meta.filename);

/** Types the next blocks of a section of the tutorial, and returns what the last one has printed. */
async function type(section: string, blocks: number): Promise<string> {
  let output = '';
  for (let block = 0; block < blocks; block++) {
    const example = examples.take('docs/start/first-cluster.md', section);
    const script = `export PATH=~/openbao-tutorial/bin:$PATH\n${example.script}`;
    output = await typeExample(terminal(), space().name, { ...example, script }, { replies: [[/Type yes/, 'yes']] });
  }
  return output;
}

test("the README shows the tutorial's manifest", async () => {
  expect(await readFile(join(DOCS, '../README.md'), 'utf8')).toContain(
    (await readFile(join(DOCS, 'samples/quickstart.yaml'), 'utf8')).replace(/^#.*\n/, ''),
  );
});

test('the commands of the tutorial recover a secret, rehearse, and read the secret from a restored backup', async () => {
  await type('2. Start OpenBao', 3);
  await untilCondition(space(), 'bao', { type: 'BackupRestorable', status: 'Unknown' });
  await type('2. Start OpenBao', 1);
  await type('3. Write a secret, and back up', 3);
  expect(await type('4. Lose the secret, and get it back', 3)).toMatch(/\nhello from the backup\s*$/);
  expect(await type('5. Rehearse a restore', 1)).toContain('job.batch/rehearse-now condition met');
  expect(await type('6. Restore into a second cluster', 2)).toMatch(/\nhello from the backup\s*$/);
  // The restored data contains the operator's login for the cluster `bao`.
  const message = await space().kubectl('get', 'openbaorestore/copy', '--output=jsonpath={.status.message}');
  expect(message).not.toContain('cannot log in');
  await type('6. Restore into a second cluster', 1);
  expect(examples.left()).toEqual([]);
}, 1_200_000);
