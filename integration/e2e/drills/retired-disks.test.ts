import { expect, test } from '@jest/globals';
import { VERSIONS } from '../../../emulators/versions.ts';
import { OpenBaoClusters } from '../../../src/model/clusters.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { saveSealKey } from '../harness/git.ts';
import { untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { succeeds, Terminal } from '../harness/terminal.ts';
import { BlueGreenCluster, commandsIn } from './blue-green.ts';
import { setReclaimPolicy } from './disks.ts';

const space = shared(() => TestNamespace.create('retired-disks'));
const s3 = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.withBao(space().name));
const bao = new BlueGreenCluster(space, s3, terminal);
/** The PersistentVolumes from before and after the upgrade. */
const disks = { retired: '', green: '' };

const READ = 'bao read -field=value secret/precious';

async function expectGreenDisk(scene: string, started: number): Promise<void> {
  await bao.untilReady();
  await untilCondition(space(), 'bao', { type: 'Initialized', status: 'True', reason: 'HadData' });
  const isHealthy = async () => (await terminal().type('kubectl openbao status')).output.includes('healthy');
  await until('status says healthy', isHealthy, 120_000);
  expect(await bao.status(scene, started)).toContain('bao-green-0');
  expect(await bao.asAdmin(READ)).toEqual(succeeds('last-write'));
  expect(await bao.volumes()).toEqual([disks.green]);
}

test('INIT-9, INIT-12: a backup follows a blue/green upgrade, and the kept disk of bao-green-0 starts with the write after it', async () => {
  await bao.manifest({ version: VERSIONS.previousOpenbao });
  await bao.apply();
  expect(
    await bao.asAdmin('bao secrets enable -path=secret kv; bao write secret/precious value=before-upgrade'),
  ).toEqual(succeeds());
  // Its data says that this cluster has initialized it.
  expect(await space().kubectl('get', 'openbaocluster', 'bao', '--output=jsonpath={.status.diskCheck}')).toBe('');
  expect(await terminal().type('kubectl openbao backup --wait')).toEqual(succeeds());
  disks.retired = await bao.retainDisk();
  await bao.manifest({ initFrom: {} });
  await bao.upgrade();
  disks.green = await bao.retainDisk();
  await space().until(OpenBaoClusters, 'bao', 'has a backup by the new member', ({ status: now }) =>
    Boolean(now?.backup?.lastSuccess?.source?.address.includes('bao-green-0')),
  );
  expect(await bao.asAdmin('bao write secret/precious value=last-write')).toEqual(succeeds());
  await saveSealKey(space(), terminal());

  await expectGreenDisk('Only the green disk is freed', await bao.comeBackWith(disks.green));
}, 900_000);

test('INIT-9: the retired disk is left alone if it is freed too', async () => {
  await expectGreenDisk('Both disks are freed', await bao.comeBackWith(disks.retired, disks.green));
}, 900_000);

test('INIT-9, INIT-13: the green disk is taken without initFrom too', async () => {
  await bao.manifest();
  await expectGreenDisk('Both disks are freed, without initFrom', await bao.comeBackWith(disks.green));
}, 900_000);

test('INIT-8, RESCUE-1: after an empty start the retired disk does not serve and is not rescued, and the printed command leads to the newer data', async () => {
  // The retired disk is still free.
  const started = await bao.comeBackEmpty(disks.green);
  await untilCondition(space(), 'bao', { type: 'Stalled', status: 'True', reason: 'BackupAhead' });
  const output = await bao.status('Both disks are freed, after an empty start', started);
  const text = output.replace(/\s+/g, ' ');
  expect(text).toMatch(/a backup is ahead of the disks: \S+ was made by bao-green-0/);
  expect(text).toContain('kubectl openbao rescue bao --allow-behind');
  expect(text).not.toMatch(/restore no backup|no verified backup yet/);
  expect(await bao.volumes()).toEqual([disks.retired]);

  const refused = await terminal().type('kubectl openbao rescue --yes');
  await bao.record('rescue of the retired disk', refused.output);
  expect(refused.code).toBe(2);
  const refusal = refused.output.replace(/\s+/g, ' ');
  expect(refusal).toMatch(/the survivors (are|may be) behind: .* the backup \w+, made .* by bao-green-0, has index/);
  expect(refusal).toContain(`${disks.green} of bao-green-0`);

  await bao.manifest({ initFrom: {} });
  const [command = ''] = commandsIn(output);
  const again = performance.now();
  expect(await terminal().type(command.replace('MANIFEST', 'manifests/'))).toEqual(succeeds());
  await expectGreenDisk('The printed command was run', again);
  await setReclaimPolicy(space(), 'Delete', [disks.retired, disks.green]);
}, 900_000);
