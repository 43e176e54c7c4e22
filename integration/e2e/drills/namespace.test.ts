import { randomBytes } from 'node:crypto';
import { expect, test } from '@jest/globals';
import type { Reason } from '../../../src/api/reasons.ts';
import { Secret } from '../../../src/kube/kinds.ts';
import { textIn } from '../../../src/kube/secret-value.ts';
import { OpenBaoClusters } from '../../../src/model/clusters.ts';
import { PATHS } from '../../../src/model/server-pod.ts';
import { shared } from '../../servers/shared.ts';
import { CPU_SHARE } from '../harness/cpu-share.ts';
import { saveSealKey, writeManifests } from '../harness/git.ts';
import { endOf } from '../harness/job.ts';
import { type SpecInput, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { Terminal } from '../harness/terminal.ts';
import { drill } from './drill.ts';

const space = shared(() => TestNamespace.create('drill-namespace'));
const s3 = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.open(space().name));
let password = '';

const sync = (): Promise<string> => space().kubectl('apply', `--filename=${terminal().folder}/manifests`);
const untilReady = () => untilCondition(space(), 'bao', { type: 'Ready', status: 'True' });
const untilWaiting = (reason: Reason<'Initialized'>) =>
  untilCondition(space(), 'bao', { type: 'Initialized', status: 'False', reason });
const secret = (name: string) => space().client.get(Secret, { namespace: space().name, name });

/** Runs commands of bao as the first administrator. */
function asAdmin(script: string): Promise<string> {
  const login = `export BAO_ADDR=https://localhost:8200 BAO_CACERT=${PATHS.tls}/ca.crt
    export BAO_TOKEN=$(bao login -token-only -method=userpass username=admin password=${password})`;
  return space().kubectl('exec', 'bao-0', '--container=openbao', '--', 'sh', '-ec', `${login}\n${script}`);
}

async function backUp(name: string): Promise<void> {
  await space().kubectl('create', 'job', '--from=cronjob/bao-backup', name);
  expect(await endOf(space(), name)).toMatchObject({ succeeded: true });
}

test('INIT-3: with ifNone Initialize, the manifest from Git also makes the first installation', async () => {
  const { target } = await s3().backupFrom(space());
  const initFrom = { ifNone: 'Initialize' } as const;
  await writeManifests(terminal(), { replicas: 1, resources: CPU_SHARE, backup: { target }, initFrom }, s3());
  await sync();
  await untilReady();
  await untilCondition(space(), 'bao', { type: 'Initialized', status: 'True', reason: 'StartedEmpty' });
  const admin = await secret('bao-admin');
  password = (admin && textIn(admin, 'password')) ?? '';
  await asAdmin('bao secrets enable -path=secret kv; bao write secret/precious value=backed-up');
  await backUp('before');
  await saveSealKey(space(), terminal());
});

test('INIT-1: a namespace that is created again waits for the right seal key, and generates none', async () => {
  // An exact name deletes the namespace first.
  (await TestNamespace.create(space().name, { exactName: true })).client.close();
  await sync();
  await untilWaiting('SealKeyMissing');
  expect(await space().kubectl('get', 'secrets,statefulsets,cronjobs,services', '--output=name')).toBe('secret/s3');
  const { output } = await terminal().type('kubectl openbao status');
  expect(output).toContain('kubectl openbao seal-key load');

  await space().kubectl(
    'create',
    'secret',
    'generic',
    'bao-unseal-key',
    `--from-literal=key=${randomBytes(32).toString('hex')}`,
  );
  await untilWaiting('WrongSealKey');
  expect(await space().kubectl('get', 'pvc', '--output=name')).toBe('');
  expect(await terminal().type('kubectl openbao list')).toEqual({
    code: 0,
    output: expect.stringMatching(/^[a-z]{8} .* latest\b/m),
  });
});

test('DRILL-6: after the loss of the namespace, the saved seal key brings back data, administrator and backups', async () => {
  await drill(terminal(), 'The namespace is lost', {
    verify: async () => {
      await untilReady();
      expect(await asAdmin('bao read -field=value secret/precious')).toBe('backed-up');
    },
  });
  await backUp('after');
  expect(await secret('bao-admin')).toBeUndefined();
  const { status } = (await space().client.get(OpenBaoClusters, { namespace: space().name, name: 'bao' })) ?? {};
  expect(status?.backup?.predecessor).toBeUndefined();
  expect(status?.conditions).toContainEqual(expect.objectContaining({ type: 'Initialized', reason: 'Restored' }));
});

test('INIT-2: a cluster that is created again keeps what its volume has, even without its labels', async () => {
  await asAdmin('bao write secret/precious value=newer');
  await space().kubectl('delete', 'openbaocluster', 'bao', '--cascade=foreground');
  // Like a new claim that is bound to the old disk.
  await space().kubectl('label', 'pvc', 'data-bao-0', 'openbao.org/set-up-');
  await sync();
  await untilCondition(space(), 'bao', { type: 'Initialized', status: 'True', reason: 'HadData' });
  await untilReady();
  expect(await asAdmin('bao read -field=value secret/precious')).toBe('newer');
  expect(await space().kubectl('get', 'openbaorestores', '--output=name')).toBe('');
});

/** The commands of the candidates in an output, newest first. */
const commandsIn = (output: string): string[] => output.match(/(?<=^ {2})kubectl .*/gm) ?? [];

test('HISTORY-3: a refused restore and initFrom print a command for each candidate, which works as it is printed', async () => {
  await asAdmin('bao secrets enable -path=spare kv; for n in 1 2 3 4; do bao write spare/$n value=spare; done');
  await backUp('with-spare');
  await asAdmin('bao secrets disable spare');
  await backUp('without-spare');
  await untilCondition(space(), 'bao', { type: 'RetentionHeld', status: 'True' });
  const refused = await terminal().type('kubectl openbao restore --yes --wait');
  const restore = expect.stringMatching(/^kubectl openbao restore bao --wait --backup=[a-z]{8} --yes$/);
  expect([refused.code, commandsIn(refused.output)]).toEqual([2, [restore, restore]]);
  expect(refused.output).toMatch(/made .* ago\n[^]*Servers +bao-0[^]*Loses/);
  expect(await terminal().type(commandsIn(refused.output)[1] ?? '')).toMatchObject({ code: 0 });
  expect(await asAdmin('bao read -field=value spare/1')).toBe('spare');

  (await TestNamespace.create(space().name, { exactName: true })).client.close();
  await sync();
  await untilWaiting('SourceUnusable');
  const { output } = await terminal().type('kubectl openbao status');
  const choose = expect.stringMatching(/^kubectl annotate .*\.snap$/);
  expect(commandsIn(output)).toEqual([choose, choose]);
  expect(output).toMatch(/Loses[^]*seal-key load FILE[^]*kept the disks/);
  expect(await terminal().type(commandsIn(output)[1] ?? '')).toMatchObject({ code: 0 });
  await untilWaiting('SealKeyMissing');
  const loaded = await terminal().type('kubectl openbao seal-key load bao-seal-key.yaml');
  expect(loaded).toMatchObject({ code: 0 });
  await untilReady();
  expect(await asAdmin('bao read -field=value spare/1')).toBe('spare');
}, 900_000);

test('DRILL-18, KEYFILE-5: a cluster that came back empty gets its data with the commands that status prints', async () => {
  await backUp('last');
  const { spec } = (await space().client.get(OpenBaoClusters, { namespace: space().name, name: 'bao' })) ?? {};
  (await TestNamespace.create(space().name, { exactName: true })).client.close();
  await writeManifests(terminal(), { ...(spec as SpecInput), initFrom: undefined }, s3());
  await sync();
  await untilWaiting('BackupsFound');
  const offered = (await terminal().type('kubectl openbao status')).output.replaceAll('\\\n', '');
  const [empty = 'false'] = /kubectl annotate .*=none/.exec(offered) ?? [];
  expect(await terminal().type(empty)).toMatchObject({ code: 0 });
  await untilCondition(space(), 'bao', { type: 'PredecessorBackups', status: 'True' });
  const { output } = await terminal().type('kubectl openbao status');
  expect(output).toMatch(/kubectl openbao seal-key load FILE[^]*kubectl openbao restore/);
  const [, backup = ''] = /--backup=(\S+)/.exec(output) ?? [];

  await drill(terminal(), 'The cluster came back empty', {
    env: { backup },
    verify: async () => {
      // The backup lets the rotation take the old seal key away, which restarts the member.
      await space().until(OpenBaoClusters, 'bao', 'runs without the old seal key', ({ status }) =>
        ['Rehearsing', 'Completed'].includes(status?.sealKeyRotation?.phase ?? ''),
      );
      expect(await asAdmin('bao read -field=value secret/precious')).toBe('newer');
    },
  });
  await untilCondition(space(), 'bao', { type: 'PredecessorBackups', status: 'False' });
}, 900_000);
