import { randomBytes } from 'node:crypto';
import { readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { digestOf } from '../../../src/base/digest.ts';
import { Pod, Secret } from '../../../src/kube/kinds.ts';
import { isReady } from '../../../src/model/members.ts';
import { formatSealKeyFile, keysInData, parseSealKeyFile } from '../../../src/seal-keys/key-file.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { ManagedCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { Terminal } from '../harness/terminal.ts';
import { drill } from './drill.ts';

const space = shared(() => TestNamespace.create('drill-key'));
const terminal = shared(() => Terminal.open(space().name));
const bao = shared(() => ManagedCluster.start(space(), 'bao'));

const at = (file: string): string => join(terminal().folder, file);

async function keysOf(name: string): Promise<Record<string, Buffer>> {
  return keysInData((await space().client.get(Secret, { namespace: space().name, name }))?.data);
}

async function savedKey(file: string): Promise<Buffer> {
  return parseSealKeyFile(await readFile(at(file)), file).keys.key;
}

async function restartAndRead(): Promise<void> {
  const { metadata } = await space().until(Pod, 'bao-0', 'exists', () => true);
  await space().client.delete(Pod, metadata);
  await space().until(Pod, 'bao-0', 'is ready again', (pod) => pod.metadata.uid !== metadata.uid && isReady(pod));
  expect(await until('the secret is read', () => bao().secret('precious'))).toBe('kept');
}

test('DRILL-10, KEYFILE-1, KEYFILE-5: the key of a deleted Secret comes back from a running member, which can then restart', async () => {
  await bao().setSecret('precious', 'kept');
  const { key } = await keysOf('bao-unseal-key');
  await space().kubectl('delete', 'secret', 'bao-unseal-key');

  const before = await terminal().type(
    'kubectl openbao status; kubectl openbao seal-key save --file=saved.yaml --verbose',
  );
  expect(before).toMatchObject({
    code: 0,
    output: expect.stringMatching(/needs attention[^]* kubectl openbao seal-key load --for=bao\n[^]*from member bao-0/),
  });
  expect([await savedKey('saved.yaml'), (await stat(at('saved.yaml'))).mode & 0o777]).toEqual([key, 0o600]);

  const output = await drill(terminal(), 'The Secret with the seal key is deleted', {
    verify: restartAndRead,
  });
  expect(await keysOf('bao-unseal-key')).toEqual({ key });
  expect(before.output + output).not.toContain(key?.toString('base64'));
});

test('KEYFILE-2: a wrong key is refused from a file, and is kept aside when it is in the Secret', async () => {
  const key = await savedKey('saved.yaml');
  const wrong = randomBytes(32);
  const manifest = formatSealKeyFile('bao-unseal-key', { key: wrong });
  await writeFile(at('wrong.yaml'), manifest);
  expect(await terminal().type('kubectl openbao seal-key load wrong.yaml')).toMatchObject({
    code: 2,
    output: expect.stringContaining('which bao does not need'),
  });
  expect(await keysOf('bao-unseal-key')).toEqual({ key });

  await space().kubectl('replace', '--force', `--filename=${at('wrong.yaml')}`);
  await space().kubectl('annotate', 'openbaocluster', 'bao', 'example.com/reconcile=now');
  await untilCondition(space(), 'bao', { type: 'Stalled', status: 'True' });
  const load = 'kubectl openbao seal-key load saved.yaml';
  expect(await terminal().type(`${load} && kubectl openbao status && ${load}`)).toMatchObject({
    code: 0,
    output: expect.stringMatching(/Loaded from saved\.yaml[^]*kept as retired-[^]*healthy[^]*Nothing to change/),
  });
  expect(await keysOf('bao-unseal-key')).toEqual({ key, [`retired-${digestOf(wrong)}`]: wrong });
  expect(await keysOf('bao-unseal-key-aside')).toEqual({});
  await untilCondition(space(), 'bao', { type: 'Stalled', status: 'False' });
  await restartAndRead();
});

test('KEYFILE-2: applying another file does not overwrite a Secret that was made from a saved one', async () => {
  const key = await savedKey('saved.yaml');
  const saved = await readFile(at('saved.yaml'), 'utf8');
  await writeFile(at('mutable.yaml'), saved.replace('immutable: true\n', ''));
  for (const putBack of [
    'kubectl replace --force --filename=saved.yaml',
    'kubectl replace --force --filename=mutable.yaml && kubectl openbao seal-key load',
  ]) {
    expect(await terminal().type(putBack)).toMatchObject({ code: 0 });
    expect(await terminal().type('kubectl apply --filename=wrong.yaml')).toMatchObject({
      code: 1,
      output: expect.stringContaining('field is immutable'),
    });
    expect(await keysOf('bao-unseal-key')).toEqual({ key });
  }
});
