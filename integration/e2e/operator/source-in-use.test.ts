import { expect, test } from '@jest/globals';
import { OpenBaoClusters } from '../../../src/model/clusters.ts';
import { shared } from '../../servers/shared.ts';
import { saveSealKey } from '../harness/git.ts';
import { endOf } from '../harness/job.ts';
import { applyCluster, ManagedCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { succeeds, Terminal } from '../harness/terminal.ts';

const space = shared(() => TestNamespace.create('source-in-use'));
const s3 = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.open(space().name));

test('INIT-4: a new cluster waits while the old one makes backups, and starts with the backup that a person names', async () => {
  const backup = await s3().backupFrom(space());
  await using old = await ManagedCluster.start(space(), 'bao', { backup });
  await untilCondition(space(), 'bao', { type: 'BackupReady', status: 'True' });
  const backUp = async (value: string): Promise<string> => {
    await old.setSecret('greeting', value);
    await space().kubectl('create', 'job', '--from=cronjob/bao-backup', value);
    return (await endOf(space(), value)).report?.backup?.key ?? '';
  };
  await backUp('earlier');
  await saveSealKey(space(), terminal());

  const initFrom = { source: { cluster: 'bao', target: backup.target } };
  await applyCluster(space(), 'second', { replicas: 1, initFrom });
  await untilCondition(space(), 'second', { type: 'Initialized', status: 'False', reason: 'SealKeyMissing' });
  const later = await backUp('later');
  expect(await terminal().type('kubectl openbao seal-key load bao-seal-key.yaml --for=second')).toEqual(succeeds());

  const waiting = await untilCondition(space(), 'second', {
    type: 'Initialized',
    status: 'False',
    reason: 'SourceInUse',
  });
  expect(waiting.message).toContain(`${later} was made after this cluster was created`);
  expect(await space().kubectl('get', 'statefulsets,pvc', '--output=name')).not.toContain('second');

  await space().client.delete(OpenBaoClusters, { namespace: space().name, name: 'bao' });
  const { output } = await terminal().type('kubectl openbao status second');
  const [choose = 'false'] = /kubectl annotate .*/.exec(output.replaceAll('\\\n', '')) ?? [];
  expect(choose).toContain(later);
  expect(await terminal().type(choose)).toEqual(succeeds());
  await using second = await ManagedCluster.reach(space(), 'second', 1);
  expect(await second.secret('greeting')).toBe('later');
}, 600_000);
