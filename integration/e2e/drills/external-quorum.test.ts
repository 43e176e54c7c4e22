/** Three servers of the official chart with a Shamir seal, of which two lose their volumes. */
import { expect, test } from '@jest/globals';
import { examplesFor } from '../../../scripts/docs/examples.ts';
import type { Overview } from '../../../src/kubectl/diagnosis/overview.ts';
import { SNAPSHOT_POLICY } from '../../../src/model/backup-login.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { ForeignOpenBao } from '../harness/foreign-openbao.ts';
import { type Differences, typeExample } from '../harness/manual.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { Terminal } from '../harness/terminal.ts';

const PAGE = 'docs/outage/external-servers.md';
const OTHERS = ['openbao-1', 'openbao-2'];
const STEP_MS = 240_000;

const examples = examplesFor(import.meta.filename);
const space = shared(() => TestNamespace.create('drill-external-quorum'));
const s3 = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.withBao(space().name));

async function type(script: string): Promise<string> {
  const typed = await terminal().type(script);
  expect({ ...typed, script }).toEqual({ code: 0, output: typed.output, script });
  return typed.output;
}

const untilResponds = (pod: string) =>
  until(`${pod} responds`, () => space().kubectl('exec', pod, '--', 'sh', '-c', 'bao status; test $? != 1'), STEP_MS);

function untilAdvised(words: string): Promise<Overview['attention'][number]> {
  const advised = async () => {
    const { attention } = JSON.parse(await type('kubectl openbao status backups --output=json')) as Overview;
    return attention.find(({ says }) => says.includes(words));
  };
  return until(`status says "${words}"`, advised, STEP_MS);
}

test('status names the lost quorum, and the manual keeps the write from after the last backup', async () => {
  const openbao = await ForeignOpenBao.start(space(), 'openbao', { hasVolume: true, replicas: 3 });
  const key = openbao.unsealKey ?? '';
  const unsealOthers = async () => {
    for (const pod of OTHERS) await openbao.typeAt(pod, ['operator', 'unseal', key]);
    await until('all vote', () => openbao.shell('bao operator raft list-peers | grep -c true | grep 3'), STEP_MS);
  };
  for (const pod of OTHERS) {
    await untilResponds(pod);
    await openbao.typeAt(pod, ['operator', 'raft', 'join', 'http://openbao-0.openbao-internal:8200']);
  }
  await unsealOthers();
  const token = await openbao.shell(
    `echo '${SNAPSHOT_POLICY}' | bao policy write backup - >/dev/null; bao token create -policy=backup -field=token`,
  );
  await space().apply(s3().secret('bucket'));
  await space().kubectl('create', 'secret', 'generic', 'token', `--from-literal=token=${token}`);
  const target = { ...s3().target(await s3().newBucket()), credentialsSecretRef: { name: 'bucket' } };
  const spec = { external: { addresses: [openbao.address] }, backup: { tokenSecretRef: { name: 'token' }, target } };
  await space().applyText(
    JSON.stringify({ apiVersion: 'openbao.org/v1alpha1', kind: 'OpenBaoCluster', metadata: { name: 'backups' }, spec }),
  );
  await type('kubectl wait --for=condition=BackupReady openbaocluster/backups --timeout=3m');
  await type('kubectl openbao backup backups --wait');
  await openbao.bao(['write', 'secret/later', 'value=precious']);

  await space().kubectl('delete', ...OTHERS.flatMap((pod) => [`pvc/data-${pod}`, `pod/${pod}`]));
  for (const pod of OTHERS) await untilResponds(pod);
  expect((await untilAdvised('The quorum is lost')).says).toContain('Keep the volumes');

  const id = await openbao.shell('cat /openbao/data/node-id');
  const env = { data: '/openbao/data', id, address: 'openbao-0.openbao-internal:8201' };
  const step = (differences: Differences = {}) =>
    typeExample(terminal(), space().name, examples.take(PAGE, 'The quorum is lost'), { env, ...differences });
  expect(await step()).toContain('raft/raft.db');
  await step();
  await untilResponds('openbao-0');
  expect((await untilAdvised('Unseal it')).commands).toEqual(['kubectl exec -it openbao-0 -- bao operator unseal']);
  await step({ replies: [[/Unseal Key/, key]] });
  await until('it leads', () => openbao.bao(['secrets', 'list']), STEP_MS);
  await step();
  await unsealOthers();

  expect(await openbao.typeAt('openbao-2', ['read', '-field=value', 'secret/later'])).toContain('precious');
  await type('kubectl openbao backup backups --wait');
}, 900_000);
