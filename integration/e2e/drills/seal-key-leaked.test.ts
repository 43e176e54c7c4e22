import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { beforeAll, expect, test } from '@jest/globals';
import { RECOVERY_MOUNT, RECOVERY_ROLE, recoveryToken } from '../../../src/controller/openbao/operator-login.ts';
import { desired } from '../../../src/kube/apply.ts';
import { ConfigMap, CronJob, Job, Secret } from '../../../src/kube/kinds.ts';
import type { KubeManifest } from '../../../src/kube/object.ts';
import { OpenBaoClusters } from '../../../src/model/clusters.ts';
import { jobFromCronJob } from '../../../src/model/job-from-cron-job.ts';
import { formatSealKeyFile, keysById, parseSealKeyFile } from '../../../src/seal-keys/key-file.ts';
import { digestOf } from '../../../src/seal-keys/keys.ts';
import { recoveryKey } from '../../../src/seal-keys/recovery-key.ts';
import { jsonOf } from '../../servers/openbao-client.ts';
import { shared } from '../../servers/shared.ts';
import { endOf } from '../harness/job.ts';
import { applyCluster, ManagedCluster, type SpecInput, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { restore } from '../harness/restored.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { Terminal } from '../harness/terminal.ts';
import { drill } from './drill.ts';

const space = shared(() => TestNamespace.create('drill-leak'));
const store = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.open(space().name));
const bao = shared(async () => {
  const backup = await store().backupFrom(space());
  known.bucket = backup.target.bucket;
  return ManagedCluster.start(space(), 'bao', { backup });
});

/** `earlier` is the key of the backup from before the rotation. */
const known = { bucket: '', leaked: Buffer.alloc(0), earlier: '' };

beforeAll(async () => {
  const secret = await space().client.get(Secret, { namespace: space().name, name: bao().names.unsealKey });
  known.leaked = Buffer.from(secret?.data?.key ?? '', 'base64');
  await bao().setSecret('precious', 'before');
  await space().kubectl('create', 'job', 'before', '--from=cronjob/bao-backup');
  known.earlier = (await endOf(space(), 'before')).report?.backup?.key ?? '';
});

function logIn(sealKey: Buffer) {
  const body = { role: RECOVERY_ROLE, jwt: recoveryToken(recoveryKey(sealKey), new Date()) };
  return bao().sendToLeader(`auth/${RECOVERY_MOUNT}/login`, { method: 'POST', body });
}

/** Rehearses the latest backup with only this key. */
async function rehearseWith(key: Buffer) {
  const { client, name: namespace } = space();
  await space().apply(desired(Secret, { metadata: { name: 'leaked' }, data: { key: key.toString('base64') } }));
  const cronJob = await client.get(CronJob, { namespace, name: 'bao-rehearsal' });
  const job = JSON.stringify(cronJob && jobFromCronJob(cronJob, 'leaked')).replace('"bao-unseal-key"', '"leaked"');
  await client.create(Job, JSON.parse(job) as KubeManifest<Job>);
  return endOf(space(), 'leaked');
}

test('ROTATE-5: the key stays as it is unless the user confirms that the new one is saved', async () => {
  const secrets = () => space().kubectl('get', 'secrets', '--output=jsonpath={.items[*].data.key}');
  const before = await secrets();
  const { code, output } = await terminal().type('kubectl openbao seal-key rotate --file=unconfirmed.yaml', {
    replies: [[/Type yes when it is saved/, 'no']],
  });
  expect({ isRefused: code !== 0, output }).toEqual({
    isRefused: true,
    output: expect.stringContaining('the key was not changed'),
  });
  const { keys } = parseSealKeyFile(await readFile(join(terminal().folder, 'unconfirmed.yaml')), 'file');
  expect([...keysById(keys).keys()]).toEqual([digestOf(keys.key), digestOf(known.leaked)]);
  expect(await secrets()).toBe(before);
});

test('DRILL-11, ROTATE-1: after a rotation the leaked key neither logs in nor opens a new backup', async () => {
  await bao().setSecret('precious', 'after');
  const { auth } = jsonOf(await logIn(known.leaked), 'login') as { auth: { accessor: string } };
  await bao().write('auth/token/lookup-accessor', { accessor: auth.accessor });
  const output = await drill(terminal(), 'The seal key has leaked', {
    verify: async () => expect(await bao().secret('precious')).toBe('after'),
  });

  const { keys } = parseSealKeyFile(await readFile(join(terminal().folder, 'new-seal-key.yaml')), 'file');
  const id = digestOf(keys.key);
  expect([...keysById(keys).keys()]).toEqual([id, digestOf(known.leaked)]);
  const { status } = await bao().until('has rotated', ({ sealKeyRotation }) => sealKeyRotation?.phase === 'Completed');
  const { key = '', ...latest } = status?.backup?.lastSuccess ?? {};
  expect(output).toContain(`the data needs only the seal key ${id}, and ${key} was rehearsed`);
  expect(latest).toMatchObject({ sealKeyId: id, rootKeyRead: true });
  expect(latest).not.toHaveProperty('rootSealKeyId');
  const configuration = await space().client.get(ConfigMap, { namespace: space().name, name: 'bao-config' });
  expect(configuration?.data?.['server.json']).not.toContain('previous_key');

  expect((await logIn(known.leaked)).status).toBe(400);
  expect((await logIn(keys.key)).status).toBe(200);
  const lookup = await bao().request('POST', 'auth/token/lookup-accessor', { accessor: auth.accessor });
  expect(lookup.body.toString()).toContain('invalid accessor');
  expect((await rehearseWith(known.leaked)).failure?.code).toBe('rehearsal-failed');
  // With the keyring of an old backup, that entry would lead to the new keys.
  const entries = gunzipSync(await store().content(known.bucket, key)).toString('latin1');
  expect(entries).toContain('core/keyring');
  expect(entries).not.toContain('core/upgrade/');
  expect(await bao().read('sys/key-status')).toMatchObject({ term: 2 });
}, 660_000);

test('with only the old key file, the plugin shows the backups that it opens, and a cluster without spec.backup starts with one', async () => {
  const { spec } = await bao().until('is there', () => true);
  const source = { cluster: 'bao', target: (spec as SpecInput).backup?.target };
  await applyCluster(space(), 'second', {
    replicas: 1,
    initFrom: { source },
  });
  await untilCondition(space(), 'second', { type: 'Initialized', status: 'False', reason: 'SealKeyMissing' });
  await writeFile(join(terminal().folder, 'old.yaml'), formatSealKeyFile('bao-unseal-key', { key: known.leaked }));
  const load = 'kubectl openbao seal-key load old.yaml --for=second';
  const { code, output } = await terminal().type(load);
  const [choose = ''] = /kubectl annotate .*/.exec(output) ?? [];
  expect({ code, choose }).toEqual({ code: 2, choose: expect.stringContaining(known.earlier) });

  expect(await terminal().type(choose)).toMatchObject({ code: 0 });
  await space().until(
    OpenBaoClusters,
    'second',
    'has found it',
    ({ status }) => status?.initFrom?.backup === known.earlier,
  );
  expect(await terminal().type(load)).toMatchObject({ code: 0 });
  await using second = await ManagedCluster.reach(space(), 'second', 1);
  expect(await second.secret('precious')).toBe('before');
}, 600_000);

test('ROTATE-3: a backup from before is restored with its own key, and the login of that key is closed again', async () => {
  const status = await restore(space(), 'earlier', {
    cluster: 'bao',
    source: { key: known.earlier },
    preRestoreSnapshot: false,
  });
  expect(status).toMatchObject({ phase: 'Completed', sealKeyId: digestOf(known.leaked) });
  expect(await bao().secret('precious')).toBe('before');
  await bao().until('is re-encrypted', ({ sealKeyRotation }) => sealKeyRotation?.phase === 'Settling');
  expect((await logIn(known.leaked)).status).toBe(400);
});
