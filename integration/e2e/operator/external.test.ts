import { expect, test } from '@jest/globals';
import { partsOf } from '../../../src/advice/testing/parts.ts';
import { backupSchema } from '../../../src/api/cluster/backup.ts';
import { authority } from '../../../src/base/testing/certificates.ts';
import { desired } from '../../../src/kube/apply.ts';
import { Pod, Secret, StatefulSet } from '../../../src/kube/kinds.ts';
import { OpenBaoClusters } from '../../../src/model/clusters.ts';
import { shared } from '../../servers/shared.ts';
import { endOf, restoreJob } from '../harness/job.ts';
import { applyCluster, type SpecInput, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { OpenBaoInCluster } from '../harness/openbao.ts';
import { StoreInCluster } from '../harness/stores/store.ts';

const space = shared(() => TestNamespace.create('external'));
const store = shared(() => StoreInCluster.open('s3'));
/** A server that the operator did not install. */
const openbao = shared(() => OpenBaoInCluster.start(space(), { name: 'theirs' }));

/** What must stay as it is: the server's StatefulSet, and its pod with its restarts. */
async function serverNow(): Promise<unknown> {
  const { client, name: namespace } = space();
  const set = await client.get(StatefulSet, { namespace, name: 'theirs' });
  const pod = await client.get(Pod, { namespace, name: 'theirs-0' });
  const restarts = pod?.status?.containerStatuses?.map(({ restartCount }) => restartCount);
  return [set?.metadata.uid, set?.metadata.resourceVersion, pod?.metadata.uid, restarts];
}

/** Does in OpenBao what `echo 'POLICY' | bao policy write NAME -` or `echo 'JSON' | bao write PATH - …` does. */
async function type(command: string): Promise<void> {
  const [, policy, policyName] = /^echo '(.*)' \| bao policy write (\S+) -$/.exec(command) ?? [];
  if (policyName !== undefined) {
    await openbao().write(`sys/policies/acl/${policyName}`, { policy });
    return;
  }
  const [, json = '', path = '', fields = ''] = /^echo '(.*)' \| bao write (\S+) - (.*)$/.exec(command) ?? [];
  const body = JSON.parse(json) as Record<string, unknown>;
  for (const field of fields.split(' ')) {
    const [name = '', value = ''] = field.split(/=(.*)/s);
    body[name] = value;
  }
  await openbao().write(path, body);
}

test('an OpenBao that others run is backed up after one manifest and the commands in its status', async () => {
  const bucket = await store().newBucket();
  const before = await serverNow();
  const backup = {
    jwtAuthRole: 'of-backups',
    target: { ...store().target(bucket), credentialsSecretRef: { name: 'store' } },
  };
  const external = {
    addresses: [`https://theirs-0.theirs-internal.${space().name}.svc:8200`],
    caSecretRef: { name: openbao().names.certificate },
  };
  await openbao().setSecret('greeting', 'as it was');
  await space().apply(store().secret('store'));
  await applyCluster(space(), 'backups', { external, backup } as SpecInput);
  await untilCondition(space(), 'backups', { type: 'Ready', status: 'True', reason: 'Serving' });

  const refused = await untilCondition(space(), 'backups', {
    type: 'BackupReady',
    reason: 'LoginRefused',
    status: 'False',
  });
  for (const command of partsOf(refused.message).commands) await type(command);
  await untilCondition(space(), 'backups', { type: 'BackupReady', status: 'True' });

  await space().kubectl('create', 'job', 'now', '--from=cronjob/backups-backup');
  expect(await endOf(space(), 'now')).toMatchObject({ succeeded: true });
  await untilCondition(space(), 'backups', { type: 'BackupHealthy', status: 'True', reason: 'Proven' });
  expect(await serverNow()).toEqual(before);

  await openbao().setSecret('greeting', 'later');
  const copy = await OpenBaoInCluster.start(space(), { name: 'copy', sealKey: openbao().sealKey });
  await space().apply(...restoreJob('restore', 'backups', copy, backupSchema.parse(backup)));
  expect(await endOf(space(), 'restore')).toMatchObject({ succeeded: true });
  expect(await copy.secret('greeting')).toBe('as it was');
  await copy[Symbol.asyncDispose]();
});

test('servers are reached under another name than their certificate has, and backups log in by certificate', async () => {
  const ca = await authority();
  const { cert, key } = await ca.issue('backups');
  await openbao().write('sys/auth/cert', { type: 'cert' });
  await openbao().write('auth/cert/certs/backup', { certificate: ca.pem, token_policies: ['backup'] });
  const stringData = { 'tls.crt': cert, 'tls.key': key };
  await space().apply(store().secret('store'), desired(Secret, { metadata: { name: 'client' }, stringData }));
  const target = { ...store().target(await store().newBucket()), credentialsSecretRef: { name: 'store' } };
  const apply = (more: object): Promise<void> => {
    const external = {
      addresses: ['https://theirs-internal:8200'],
      caSecretRef: { name: openbao().names.certificate },
      clientCertSecretRef: { name: 'client' },
      certAuthRole: 'backup',
      ...more,
    };
    return applyCluster(space(), 'by-cert', { external, backup: { target } } as SpecInput);
  };
  await expect(apply({ clientCertSecretRef: undefined })).rejects.toThrow('set clientCertSecretRef');
  await apply({});
  await untilCondition(space(), 'by-cert', { type: 'Ready', status: 'False', reason: 'WrongServerName' });

  await apply({ tlsServerName: 'localhost' });
  await untilCondition(space(), 'by-cert', { type: 'Ready', status: 'True', reason: 'Serving' });
  await space().kubectl('create', 'job', 'with-cert', '--from=cronjob/by-cert-backup');
  expect(await endOf(space(), 'with-cert')).toMatchObject({ succeeded: true });
});

test('fields of servers are refused beside external, and external cannot be added or removed', async () => {
  const external = { addresses: ['http://theirs:8200'] };
  const refusalOf = (name: string, spec: object): Promise<string> =>
    applyCluster(space(), name, spec, '--dry-run=server').then(
      () => 'accepted',
      (error: unknown) => String(error),
    );
  expect(await refusalOf('new', { external })).toBe('accepted');
  expect(await refusalOf('new', { external, replicas: 5, image: 'bao' })).toMatch(
    /spec.image.*image is only for servers that the operator runs[^]*spec.replicas/,
  );
  expect(await refusalOf('new', { external: { addresses: ['openbao:8200'] } })).toContain(
    'is not the address of a server: write it like https://openbao-internal:8200',
  );
  const { client, name: namespace } = space();
  const removed = client.patch(OpenBaoClusters, { namespace, name: 'backups' }, { spec: { external: null } });
  await expect(removed).rejects.toThrow('external cannot be added to or removed from an existing cluster');
});
