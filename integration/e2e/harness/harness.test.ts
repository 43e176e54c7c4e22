import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { shared } from '../../servers/shared.ts';
import { keepEvidence } from './evidence.ts';
import { TestNamespace } from './namespace.ts';
import { OpenBaoInCluster } from './openbao.ts';

const space = shared(() => TestNamespace.create('harness'));
const openbao = shared(() => OpenBaoInCluster.start(space(), { name: 'prod' }));

test('a forwarded port leads to the pod that took the place of another one', async () => {
  await openbao().setSecret('greeting', 'hello');
  await space().kubectl('delete', 'pod', 'prod-0');
  expect(await openbao().secret('greeting')).toBe('hello');
});

test('the evidence of a failure contains logs, events and objects, and no Secret', async () => {
  const folder = await keepEvidence(space().name);
  const read = (file: string): Promise<string> => readFile(join(folder, file), 'utf8');
  try {
    expect(await read('prod-0.log')).toContain('post-unseal setup complete');
    expect(await read('events.txt')).toContain('Started container openbao');
    const objects = await read('objects.yaml');
    expect(objects).toContain('kind: StatefulSet');
    expect(objects).not.toContain('kind: Secret');
  } finally {
    await rm(folder, { recursive: true });
  }
});

test('a pod that asks for more than restricted pods may have is refused', async () => {
  const asRoot = ['run', 'root', '--image=debian', '--dry-run=server'];
  await expect(space().kubectl(...asRoot)).rejects.toThrow('violates PodSecurity "restricted');
});
