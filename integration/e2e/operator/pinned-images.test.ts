import { expect, test } from '@jest/globals';
import { shared } from '../../servers/shared.ts';
import { applyCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { succeeds, Terminal } from '../harness/terminal.ts';

/** No registry is asked: nothing listens at its address. */
const executorImage = 'localhost:1/openbao/backup-executor:v0.1.0';

const space = shared(() => TestNamespace.create('pins'));
const store = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.open(space().name));

/** Waits for the explanation, runs the patch that `status` prints, and backs up. */
async function followStatus(explained: Parameters<typeof untilCondition>[2]): Promise<void> {
  const began = Date.now();
  const { message } = await untilCondition(space(), 'bao', explained);
  expect(Date.now() - began).toBeLessThan(120_000);
  expect(message).toMatch(/executorImage pins localhost:1.*cannot be pulled.*\nkubectl patch /);
  const { output } = await terminal().type('kubectl openbao status');
  const patches = output.match(/kubectl patch (.*\\\n)*.*executorImage.*/g);
  expect(patches).toHaveLength(1);
  expect(await terminal().type(String(patches))).toMatchObject(succeeds('patched'));
  for (const type of ['ImagesPulled', 'Ready', 'BackupReady'] as const)
    await untilCondition(space(), 'bao', { type, status: 'True' });
  expect(await terminal().type('kubectl openbao backup --wait')).toMatchObject(succeeds());
  await untilCondition(space(), 'bao', { type: 'BackupHealthy', status: 'True' });
}

test('IMG-2: a new cluster whose executor cannot be pulled says so, and the printed patch leads to a backup', async () => {
  await applyCluster(space(), 'bao', {
    replicas: 1,
    backup: { target: (await store().backupFrom(space())).target, executorImage },
  });
  await followStatus({ type: 'ImagesPulled', status: 'False' });
});

test('IMG-2: so does a healthy cluster that gets such a pin, although no backup is due', async () => {
  const patch = JSON.stringify({ spec: { backup: { executorImage } } });
  await space().kubectl('patch', 'obc', 'bao', '--type=merge', `--patch=${patch}`);
  await followStatus({ type: 'BackupReady', status: 'False', reason: 'PodStuck' });
});
