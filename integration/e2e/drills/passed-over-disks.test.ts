/** The namespace is lost after a blue/green upgrade, and before the new member has made a backup. */
import { expect, test } from '@jest/globals';
import { VERSIONS } from '../../../emulators/versions.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { saveSealKey } from '../harness/git.ts';
import { untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { succeeds, Terminal } from '../harness/terminal.ts';
import { BlueGreenCluster, commandsIn } from './blue-green.ts';
import { setReclaimPolicy } from './disks.ts';

const space = shared(() => TestNamespace.create('passed-over-disks'));
const s3 = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.withBao(space().name));
// A pre-upgrade backup would show which disk is the newer one.
const bao = new BlueGreenCluster(space, s3, terminal, { preUpgradeSnapshot: false });
const disks = { retired: '', green: '' };

/** Disks that the printed commands have set aside. */
const left: string[] = [];

const READ = 'bao read -field=value secret/precious';
const untilStalled = (reason: 'BackupAhead' | 'QuorumLost') =>
  untilCondition(space(), 'bao', { type: 'Stalled', status: 'True', reason });

/** Types the first command that `status` prints, as a tired person would. */
async function typeFirst(output: string, expected: string): Promise<void> {
  const [command = ''] = commandsIn(output);
  expect(command).toContain(expected);
  expect(await terminal().type(command.replace('MANIFEST', 'manifests/'))).toEqual(succeeds());
}

/** The green disk is in use, and the latest backup is of the retired member. */
async function chooseGreenDisk(scene: string, started: number): Promise<void> {
  await untilStalled('BackupAhead');
  await until('the disk has a leader', async () => (await bao.status()).includes('accept-disks'), 120_000);
  const output = await bao.status(scene, started);
  expect(output.replace(/\s+/g, ' ')).toContain(`- ${disks.retired} of bao-0: created`);
  expect(output).not.toMatch(/newer|openbao backup/);
  // The Service is closed, and a person can still look before the choice.
  expect(await bao.asAdmin(READ)).toEqual(succeeds('last-write'));
  await typeFirst(output, 'accept-disks');
  await bao.untilReady();
  expect(await bao.asAdmin(READ)).toEqual(succeeds('last-write'));
  expect(await bao.volumes()).toEqual([disks.green]);
}

test('INIT-11: with only the green disk freed, the first printed command keeps the last write', async () => {
  await bao.manifest({ version: VERSIONS.previousOpenbao });
  await bao.apply();
  await bao.asAdmin('bao secrets enable -path=secret kv; bao write secret/precious value=backed-up');
  expect(await terminal().type('kubectl openbao backup --wait')).toEqual(succeeds());
  disks.retired = await bao.retainDisk();
  await bao.manifest({ initFrom: {} }, { suspend: true });
  await bao.upgrade();
  disks.green = await bao.retainDisk();
  expect(await bao.asAdmin('bao write secret/precious value=last-write')).toEqual(succeeds());
  await saveSealKey(space(), terminal());

  await chooseGreenDisk('Only the green disk is freed', await bao.comeBackWith(disks.green));
}, 900_000);

test('INIT-11: with both disks freed, status and rescue lead from the retired disk to the green one', async () => {
  const started = await bao.comeBackWith(disks.retired, disks.green);
  await untilStalled('QuorumLost');
  const refused = await terminal().type('kubectl openbao rescue --yes');
  await bao.record('rescue of the retired disk', refused.output);
  expect(refused).toEqual({ code: 2, output: expect.stringContaining(`"volumeName":"${disks.green}"`) });
  const output = await bao.status('Both disks are freed', started);

  const [pasted = ''] = commandsIn(output);
  const before = await bao.volumes();
  expect(await terminal().type(pasted)).toMatchObject({ code: 1 });
  expect(await bao.volumes()).toEqual(before);

  left.push(...before);
  await typeFirst(output, `"volumeName":"${disks.green}"`);
  await chooseGreenDisk('The first printed command was run', started);
}, 900_000);

test('INIT-11: after an empty start, status leads to the green disk before the restore', async () => {
  const started = await bao.comeBackEmpty(disks.green, { suspend: true });
  await untilCondition(space(), 'bao', { type: 'PredecessorBackups', status: 'True' });
  left.push(...(await bao.volumes()));
  await typeFirst(await bao.status('A lone green disk without initFrom', started), `"volumeName":"${disks.green}"`);
  await chooseGreenDisk('The first printed command was run', started);
  await setReclaimPolicy(space(), 'Delete', [disks.green, ...left]);
}, 900_000);
