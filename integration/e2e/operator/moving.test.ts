import { createHash } from 'node:crypto';
import { beforeAll, expect, test } from '@jest/globals';
import { desired } from '../../../src/kube/apply.ts';
import { Secret } from '../../../src/kube/kinds.ts';
import { OpenBaoRestores } from '../../../src/model/restores.ts';
import { enterKey } from '../../servers/enter-key.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { ForeignOpenBao } from '../harness/foreign-openbao.ts';
import { endOf } from '../harness/job.ts';
import { applyCluster, type SpecInput, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { createRestore, restore, untilPhase } from '../harness/restored.ts';
import { StoreInCluster } from '../harness/stores/store.ts';

const space = shared(() => TestNamespace.create('moving'));
const store = shared(() => StoreInCluster.open('s3'));
/** An OpenBao with a Shamir seal, which the operator does not run. */
let old: ForeignOpenBao;
beforeAll(async () => {
  old = await ForeignOpenBao.start(space(), 'old');
});

const GREETING = ['kv', 'get', '-field=value', 'secret/greeting'];
const CA = '-ca-cert=/openbao/tls/ca.crt';

test('an OpenBao with a Shamir seal moves into a cluster, as the manual describes', async () => {
  await space().apply(store().secret('bucket'));
  const bucket = await store().newBucket();
  const target = { ...store().target(bucket), credentialsSecretRef: { name: 'bucket' } };
  await old.bao(['kv', 'put', 'secret/greeting', 'value=moved']);
  const token = (await old.bao(['token', 'create', '-policy=root', '-field=token'])).trim();
  const login = (name: string) => desired(Secret, { metadata: { name }, stringData: { token } });
  await space().apply(login('old-token'), login('bao-admin-token'));

  const backup = { tokenSecretRef: { name: 'old-token' }, target };
  const before = { external: { addresses: [old.address] }, backup } as SpecInput;
  const bao = { replicas: 1, backup: { jwtAuthRole: 'backup', target } } as SpecInput;
  await Promise.all([applyCluster(space(), 'before-the-move', before), applyCluster(space(), 'bao', bao)]);
  await untilCondition(space(), 'before-the-move', { type: 'BackupReady', status: 'True' });
  await space().kubectl('create', 'job', '--from=cronjob/before-the-move-backup', 'last-backup');
  expect(await endOf(space(), 'last-backup')).toMatchObject({ succeeded: true });

  const wanted = { cluster: 'bao', source: { cluster: 'before-the-move' }, preRestoreSnapshot: false };
  const refused = await restore(space(), 'without-force', wanted);
  expect(refused).toMatchObject({ phase: 'Failed', message: expect.stringContaining('force: true') });

  await createRestore(space(), 'move-in', { ...wanted, force: true });
  const command = `kubectl exec -it bao-0 --namespace=${space().name} -- bao operator unseal -migrate ${CA}`;
  await space().until(OpenBaoRestores, 'move-in', 'asks for the old keys', ({ status }) =>
    Boolean(status?.message?.endsWith(command)),
  );
  await enterKey(
    () => old.typeAt('bao-0', ['operator', 'unseal', '-migrate', CA, old.unsealKey ?? '']),
    () => old.typeAt('bao-0', ['status', '-format=json', CA]),
  );
  const { status } = await untilPhase(space(), 'move-in', 'Completed', 'Failed', 'Unknown');
  expect(status).toMatchObject({ phase: 'Completed', message: expect.not.stringContaining('log in.') });
  expect(await old.typeAt('bao-0', GREETING, 'BAO_CACERT=/openbao/tls/ca.crt')).toBe('moved');

  const secret = { namespace: space().name, name: 'bao-admin-token' };
  expect(await space().client.get(Secret, secret)).toBeUndefined();
  await untilCondition(space(), 'bao', { type: 'OperatorAccess', status: 'True' });
  await untilCondition(space(), 'bao', { type: 'BackupReady', status: 'True' });
  await space().kubectl('create', 'job', '--from=cronjob/bao-backup', 'first-backup');
  expect(await endOf(space(), 'first-backup')).toMatchObject({ succeeded: true });
});

test('the data of a cluster moves out into a plain server that gets its seal key', async () => {
  const { data } = (await space().client.get(Secret, { namespace: space().name, name: 'bao-unseal-key' })) ?? {};
  const id = createHash('sha256')
    .update(Buffer.from(data?.['key'] ?? '', 'base64'))
    .digest('hex')
    .slice(0, 8);
  const seal = `seal "static" {
    current_key_id = "${id}"
    current_key    = "file:///secrets/bao-unseal-key/key"
  }`;
  const plain = await ForeignOpenBao.start(space(), 'plain', {
    seal,
    secrets: ['bao-unseal-key', 'bao-tls'],
  });
  const snapshot = '/tmp/move.snap';
  const service = [`BAO_ADDR=https://bao.${space().name}.svc:8200`, 'BAO_CACERT=/secrets/bao-tls/ca.crt'];
  await old.typeAt('plain-0', ['operator', 'raft', 'snapshot', 'save', snapshot], ...service);
  await plain.bao(['operator', 'raft', 'snapshot', 'restore', snapshot]);
  expect(await until('it has the data of the cluster', () => plain.bao(GREETING, old))).toBe('moved');
});
