import { appendFile, mkdir } from 'node:fs/promises';
import { expect, test } from '@jest/globals';
import { VERSIONS } from '../../../emulators/versions.ts';
import { PersistentVolumeClaim } from '../../../src/kube/kinds.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { CPU_SHARE } from '../harness/cpu-share.ts';
import { saveSealKey, writeManifests } from '../harness/git.ts';
import { untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { succeeds, Terminal } from '../harness/terminal.ts';
import { loseNamespace, setReclaimPolicy } from './disks.ts';
import { runSection } from './drill.ts';

const space = shared(() => TestNamespace.create('retired-disks'));
const s3 = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.withBao(space().name));
let backup = {};
/** The PersistentVolumes from before and after the upgrade. */
const disks = { retired: '', green: '' };

const untilReady = () => untilCondition(space(), 'bao', { type: 'Ready', status: 'True' });
const asAdmin = (commands: string) => terminal().inLogin('--emergency', commands);
const READ = 'bao read -field=value secret/precious';

function manifest(more: object = {}): Promise<string> {
  const upgrade = { strategy: 'BlueGreen', blueGreen: { verification: { minSyncDuration: '1s' } } };
  const spec = { replicas: 1, version: VERSIONS.nextOpenbao, resources: CPU_SHARE, backup, upgrade, ...more };
  return writeManifests(terminal(), spec as never, s3());
}

const claims = () => space().client.list(PersistentVolumeClaim, { namespace: space().name });

/** Retains the disk of the only member, and returns its name. */
async function retainDisk(): Promise<string> {
  const volume = (await claims())[0]?.spec?.volumeName ?? '';
  await setReclaimPolicy(space(), 'Retain', [volume]);
  return volume;
}

/** Loses the namespace, and follows the manual with these disks. Returns when that began. */
async function comeBackWith(...volumes: readonly string[]): Promise<number> {
  await loseNamespace(space());
  const started = performance.now();
  await runSection(terminal(), 'The namespace is lost, and its disks are kept', {
    env: { volumes: volumes.join(' ') },
  });
  return started;
}

/** Keeps what a command has printed in the test results. */
async function record(heading: string, output: string): Promise<void> {
  await mkdir('test-results', { recursive: true });
  await appendFile('test-results/retired-disks.txt', `# ${heading}\n${output}\n`);
}

/** What `status` prints. It is recorded with the seconds since `started`. */
async function status(scene: string, started: number): Promise<string> {
  const seconds = Math.ceil((performance.now() - started) / 1_000);
  const { output } = await terminal().type('kubectl openbao status');
  await record(`${scene}, after ${seconds} s`, output);
  return output;
}

async function expectGreenDisk(scene: string, started: number): Promise<void> {
  await untilReady();
  await untilCondition(space(), 'bao', { type: 'Initialized', status: 'True', reason: 'HadData' });
  const isHealthy = async () => (await terminal().type('kubectl openbao status')).output.includes('healthy');
  await until('status says healthy', isHealthy, 120_000);
  expect(await status(scene, started)).toContain('bao-green-0');
  expect(await asAdmin(READ)).toEqual(succeeds('last-write'));
  expect((await claims()).map(({ spec }) => spec?.volumeName)).toEqual([disks.green]);
}

test('INIT-9: after a blue/green upgrade, the kept disk of bao-green-0 starts with the write after the last backup', async () => {
  backup = { target: (await s3().backupFrom(space())).target };
  await manifest({ version: VERSIONS.openbao });
  expect(await terminal().type('kubectl apply --filename=manifests/')).toEqual(succeeds());
  await untilReady();
  expect(await asAdmin('bao secrets enable -path=secret kv; bao write secret/precious value=before-upgrade')).toEqual(
    succeeds(),
  );
  // Its data says that this cluster has initialized it.
  expect(await space().kubectl('get', 'openbaocluster', 'bao', '--output=jsonpath={.status.diskCheck}')).toBe('');
  disks.retired = await retainDisk();
  await manifest({ initFrom: {} });
  expect(await terminal().type('kubectl apply --filename=manifests/')).toEqual(succeeds());
  const isGreen = async () => String((await claims()).map(({ metadata }) => metadata.name)) === 'data-bao-green-0';
  await until('only the new member is left', isGreen, 420_000);
  await untilCondition(space(), 'bao', { type: 'Upgraded', status: 'True' });
  await untilReady();
  disks.green = await retainDisk();
  expect(await asAdmin('bao write secret/precious value=backed-up')).toEqual(succeeds());
  expect(await terminal().type('kubectl openbao backup --wait')).toEqual(succeeds());
  expect(await asAdmin('bao write secret/precious value=last-write')).toEqual(succeeds());
  await saveSealKey(space(), terminal());

  await expectGreenDisk('Only the green disk is freed', await comeBackWith(disks.green));
}, 900_000);

test('INIT-9: the retired disk is left alone if it is freed too', async () => {
  await expectGreenDisk('Both disks are freed', await comeBackWith(disks.retired, disks.green));
}, 900_000);

test('INIT-8, RESCUE-1: without initFrom the retired disk does not serve and is not rescued, and the printed command leads to the newer data', async () => {
  await manifest();
  // The retired disk is still free.
  const started = await comeBackWith(disks.green);
  await untilCondition(space(), 'bao', { type: 'Stalled', status: 'True', reason: 'BackupAhead' });
  const output = await status('Both disks are freed, without initFrom', started);
  const text = output.replace(/\s+/g, ' ');
  expect(text).toMatch(/a backup is ahead of the disks: \S+ was made by bao-green-0/);
  expect(text).toContain('kubectl openbao rescue bao --allow-behind');
  expect(text).not.toMatch(/restore no backup|no verified backup yet/);
  expect((await claims()).map(({ spec }) => spec?.volumeName)).toEqual([disks.retired]);

  const refused = await terminal().type('kubectl openbao rescue --yes');
  await record('rescue of the retired disk', refused.output);
  expect(refused.code).toBe(2);
  const refusal = refused.output.replace(/\s+/g, ' ');
  expect(refusal).toMatch(/the survivors are behind: .* the backup \w+, made .* by bao-green-0, has index/);
  expect(refusal).toContain(`${disks.green} of bao-green-0`);

  await manifest({ initFrom: {} });
  const [command = ''] = output.match(/^ +kubectl patch pv (.*\\\n)*.*$/m) ?? [];
  const again = performance.now();
  expect(await terminal().type(command.replace('MANIFEST', 'manifests/'))).toEqual(succeeds());
  await expectGreenDisk('The printed command was run', again);
  await setReclaimPolicy(space(), 'Delete', [disks.retired, disks.green]);
}, 900_000);
