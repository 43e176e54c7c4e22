import { expect, test } from '@jest/globals';
import { shared } from '../../servers/shared.ts';
import { CPU_SHARE } from '../harness/cpu-share.ts';
import { writeManifests } from '../harness/git.ts';
import { untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { succeeds, Terminal } from '../harness/terminal.ts';
import { loseNamespace, setReclaimPolicy, startWithLastWrite } from './disks.ts';
import { drill } from './drill.ts';

const space = shared(() => TestNamespace.create('kept-disks'));
const s3 = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.withBao(space().name));
let backup = {};

const untilReady = () => untilCondition(space(), 'bao', { type: 'Ready', status: 'True' });
const asAdmin = (commands: string) => terminal().inLogin('--emergency', commands);
const READ = 'bao read -field=value secret/precious';

const manifest = (more: object = {}) =>
  writeManifests(terminal(), { replicas: 3, resources: CPU_SHARE, backup, ...more } as never, s3());

test('DRILL-16: three kept disks start again after the loss of the namespace, with the write after the last backup', async () => {
  backup = { target: (await s3().backupFrom(space())).target };
  await manifest();
  await startWithLastWrite(space(), terminal());
  const volumes = await loseNamespace(space(), [0, 1, 2]);

  await manifest({ initFrom: {} });
  await drill(terminal(), 'The namespace is lost, and its disks are kept', {
    env: { volumes: volumes.join(' ') },
    verify: async () => {
      await untilReady();
      expect(await asAdmin(READ)).toEqual(succeeds('last-write'));
    },
  });
  await untilCondition(space(), 'bao', { type: 'Initialized', status: 'True', reason: 'HadData' });
}, 900_000);

test('INIT-7: without the first disk, the others do not serve beside restored data, and the printed command continues with them', async () => {
  const volumes = await loseNamespace(space(), [1, 2]);
  const start = `kubectl patch pv ${volumes.join(' ')} --type=json \
    --patch='[{"op":"remove","path":"/spec/claimRef/uid"}]'
    kubectl apply --filename=manifests/
    kubectl openbao seal-key load bao-seal-key.yaml`;
  expect(await terminal().type(start)).toEqual(succeeds());
  await untilCondition(space(), 'bao', { type: 'Stalled', status: 'True', reason: 'OtherData' });
  expect(await space().kubectl('get', 'pods', '--selector=openbao-active=true', '--output=name')).toBe('pod/bao-0');
  expect(await asAdmin(READ)).toEqual(succeeds('backed-up'));

  const { output } = await terminal().type('kubectl openbao status');
  const [first = ''] = output.match(/^ +kubectl patch pv (.*\\\n)*.*$/m) ?? [];
  expect(await terminal().type(first)).toEqual(succeeds('data-bao-0'));
  await untilReady();
  expect(await asAdmin(READ)).toEqual(succeeds('last-write'));
}, 900_000);

test('kept disks that came back before their key ask for it, and start with it', async () => {
  const volumes = await loseNamespace(space(), [0, 1, 2]);
  await manifest();
  const start = `kubectl patch pv ${volumes.join(' ')} --type=json \
    --patch='[{"op":"remove","path":"/spec/claimRef/uid"}]'
    kubectl apply --filename=manifests/`;
  expect(await terminal().type(start)).toEqual(succeeds());
  await untilCondition(space(), 'bao', { type: 'Initialized', status: 'False', reason: 'BackupsFound' });
  expect((await terminal().type('kubectl openbao status')).output).toContain('kubectl openbao seal-key load FILE');
  expect(await terminal().type('kubectl openbao seal-key load bao-seal-key.yaml')).toEqual(succeeds());
  await untilReady();
  expect(await asAdmin(READ)).toEqual(succeeds('last-write'));
  await setReclaimPolicy(space(), 'Delete', volumes);
}, 900_000);
