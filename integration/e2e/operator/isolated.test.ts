import { expect, test } from '@jest/globals';
import { shared } from '../../servers/shared.ts';
import { endOf } from '../harness/job.ts';
import { ManagedCluster } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { PolicyEnforcer } from '../harness/policy-enforcer.ts';
import { restore } from '../harness/restored.ts';
import { StoreInCluster } from '../harness/stores/store.ts';

const space = shared(() => TestNamespace.create('isolated'));
const store = shared(() => StoreInCluster.open('s3'));
const bao = shared(async () => {
  const spec = { network: { isolated: true }, backup: await store().backupFrom(space()) };
  return ManagedCluster.start(space(), 'bao', spec);
});

test('REH-7: data is restored into an isolated cluster whose network is closed', async () => {
  await bao().setSecret('greeting', 'hello');
  await space().kubectl('create', 'job', '--from=cronjob/bao-backup', 'first');
  expect(await endOf(space(), 'first')).toMatchObject({ succeeded: true });
  await bao().setSecret('greeting', 'changed');

  await using enforcer = await PolicyEnforcer.start(space().name);
  expect(enforcer).toBeDefined();
  expect(await restore(space(), 'closed', { cluster: 'bao', preRestoreSnapshot: false })).toMatchObject({
    phase: 'Completed',
  });
  expect(await bao().secret('greeting')).toBe('hello');
});
