import { X509Certificate } from 'node:crypto';
import { expect, test } from '@jest/globals';
import { clusterSpecSchema } from '../../../src/api/cluster/spec.ts';
import type { Reason } from '../../../src/api/reasons.ts';
import { authority } from '../../../src/base/testing/certificates.ts';
import { fingerprintOf } from '../../../src/controller/cluster/served-certificate.ts';
import { certificateHosts } from '../../../src/controller/manifests/access.ts';
import { desired } from '../../../src/kube/apply.ts';
import { Pod, Secret } from '../../../src/kube/kinds.ts';
import { textIn } from '../../../src/kube/secret-value.ts';
import { namesOf } from '../../../src/model/names.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { ManagedCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';

const space = shared(() => TestNamespace.create('external-certificate'));

/** Puts a new certificate and key into the Secret, as cert-manager does, and gives the fingerprint. */
async function renew(): Promise<string> {
  const ca = await authority();
  const names = namesOf({ metadata: { name: 'bao', namespace: space().name, uid: '', generation: 1 } });
  const { cert, key } = await ca.issue(...certificateHosts(names, clusterSpecSchema.parse({})));
  const stringData = { 'tls.crt': cert, 'tls.key': key, 'ca.crt': ca.pem };
  // The harness looks for the CA under this name.
  const metadata = { name: names.certificate };
  await space().apply(desired(Secret, { metadata, type: 'kubernetes.io/tls', stringData }));
  return new X509Certificate(cert).fingerprint256;
}

test('a certificate that cert-manager has renewed is served, and the data stays', async () => {
  const first = await renew();
  const tls = { mode: 'External', secretRef: { name: 'bao-tls' } } as const;
  await using bao = await ManagedCluster.start(space(), 'bao', { tls });
  const { port } = new URL(bao.addresses[0] ?? '');
  const served = (): Promise<string | undefined> =>
    fingerprintOf('localhost', AbortSignal.timeout(10_000), Number(port));
  expect(await served()).toBe(first);
  await bao.write('secret/kept', { value: 'yes' });

  const second = await renew();
  // The operator looks at Secrets every few minutes, and at once when the cluster changes.
  await space().kubectl('annotate', 'openbaocluster/bao', 'test=look-again');
  await until('the new certificate is served', async () => (await served()) === second, 300_000);
  expect(await bao.read('secret/kept')).toEqual({ value: 'yes' });
});

test('READY-4: a certificate for only an outside name reaches no member, whichever Secret it is written to', async () => {
  const ca = await authority();
  const refTo = (name: string) => ({ namespace: space().name, name });
  const textOf = async (key: string) => {
    const secret = await space().client.get(Secret, refTo('own-tls'));
    return secret && textIn(secret, key);
  };
  const podUid = async () => (await space().client.get(Pod, refTo('own-0')))?.metadata.uid;
  const give = async (...hosts: string[]) => {
    const { cert, key } = await ca.issue(...hosts);
    const stringData = { 'tls.crt': cert, 'tls.key': key, 'ca.crt': ca.pem };
    await space().apply(desired(Secret, { metadata: { name: 'mine' }, stringData }));
  };
  const untilReason = (reason: Reason<'CertificatesValid'>) =>
    untilCondition(space(), 'own', { type: 'CertificatesValid', status: 'False', reason });
  await using bao = await ManagedCluster.start(space(), 'own');
  await bao.write('secret/kept', { value: 'yes' });
  const uid = await podUid();
  const own = await space().client.get(Secret, refTo('own-tls'));

  // As cert-manager does for an Ingress.
  const { cert, key } = await ca.issue('bao.example.com');
  await space().client.patch(Secret, refTo('own-tls'), { stringData: { 'tls.crt': cert, 'tls.key': key } });
  await space().kubectl('annotate', 'openbaocluster/own', 'test=look-again');
  await untilReason('SecretTaken');
  expect(await textOf('tls.crt')).toBe(cert);
  await space().client.patch(Secret, refTo('own-tls'), { data: own?.data });

  await give('bao.example.com');
  await bao.change({ tls: { mode: 'External', secretRef: { name: 'mine' } } });
  const { message } = await untilReason('NamesMissing');
  expect(message).toContain(`Secret mine lacks the names own-0.own-internal.${space().name}.svc`);
  expect(await podUid()).toBe(uid);
  expect(await bao.read('secret/kept')).toEqual({ value: 'yes' });

  await give(`*.own-internal.${space().name}.svc`);
  await until('own-tls has the new CA', async () => (await textOf('ca.crt')) === ca.pem, 300_000);
  await untilCondition(space(), 'own', { type: 'Ready', status: 'True' });
  expect(await podUid()).not.toBe(uid);
}, 600_000);
