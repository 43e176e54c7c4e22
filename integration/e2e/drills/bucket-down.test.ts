import { expect, test } from '@jest/globals';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { CPU_SHARE } from '../harness/cpu-share.ts';
import { writeManifests } from '../harness/git.ts';
import { untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { succeeds, Terminal } from '../harness/terminal.ts';
import { loseNamespace, setReclaimPolicy, startWithLastWrite } from './disks.ts';
import { runSection } from './drill.ts';

const space = shared(() => TestNamespace.create('bucket-down'));
const s3 = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.withBao(space().name));
let bucket = '';

const untilReady = () => untilCondition(space(), 'bao', { type: 'Ready', status: 'True' });
const asAdmin = (commands: string) => terminal().inLogin('--emergency', commands);
const READ = 'bao read -field=value secret/precious';
const NOT_COMPARED = 'The disks were not compared with the latest backup';

const unwrapped = (text: string) => text.replaceAll(/\s+/g, ' ');
const status = async () => unwrapped((await terminal().type('kubectl openbao status')).output);
const resultOfCheck = () =>
  space().kubectl('get', 'openbaocluster', 'bao', '--output=jsonpath={.status.diskCheck.result}');

/** Loses the namespace and the way to the bucket, and follows the manual with the disks of these members. */
async function comeBackWith(...members: readonly number[]): Promise<string[]> {
  const volumes = await loseNamespace(space(), members);
  await s3().cutOff(bucket);
  await runSection(terminal(), 'The namespace is lost, and its disks are kept', {
    env: { volumes: volumes.join(' ') },
  });
  return volumes;
}

test('INIT-10: kept disks with a quorum serve while the bucket is down, and are compared when it is back', async () => {
  const { target } = await s3().backupFrom(space());
  bucket = target.bucket;
  const spec = { replicas: 3, resources: CPU_SHARE, backup: { target } };
  await writeManifests(terminal(), spec as never, s3());
  await startWithLastWrite(space(), terminal());
  await writeManifests(terminal(), { ...spec, initFrom: {} } as never, s3());

  const volumes = await comeBackWith(0, 1, 2);
  await untilReady();
  expect(await asAdmin(READ)).toEqual(succeeds('last-write'));
  const endpoints = ['get', 'endpointslices', '--selector=kubernetes.io/service-name=bao', '--output=yaml'];
  expect(await space().kubectl(...endpoints)).toMatch(/kind: Pod\s+name: bao-\d/);
  expect(await status()).toMatch(new RegExp(`${NOT_COMPARED}.* The operator keeps trying`));

  await s3().connect(bucket);
  await until('the disks have passed', async () => (await resultOfCheck()) === 'Passed', 480_000);
  expect(await status()).not.toContain(NOT_COMPARED);
  await setReclaimPolicy(space(), 'Delete', volumes);
}, 1_500_000);

test('RESCUE-7: for a disk without a quorum, status and rescue say that it was not compared, and rescue then asks', async () => {
  const volumes = await comeBackWith(0);
  await until('the comparison has failed', async () => (await resultOfCheck()) === 'NotCompared', 480_000);
  await untilCondition(space(), 'bao', { type: 'Stalled', status: 'True', reason: 'QuorumLost' });
  const advice = await status();
  expect(advice).toContain(NOT_COMPARED);
  expect(advice).toContain('kubectl openbao rescue');
  expect(advice).not.toContain('restore no backup');

  const question = /Type yes\b/;
  const rescued = await terminal().type('kubectl openbao rescue', { replies: [[question, 'yes']] });
  expect(rescued).toEqual(succeeds());
  const [beforeQuestion = ''] = unwrapped(rescued.output).split(question);
  expect(beforeQuestion).toContain('the disks were not compared with the bucket, which may have newer data');
  await untilReady();
  expect(await asAdmin(READ)).toEqual(succeeds('last-write'));
  await setReclaimPolicy(space(), 'Delete', volumes);
}, 1_200_000);
