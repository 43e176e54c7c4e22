import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import tls from 'node:tls';
import { beforeAll, expect, test } from '@jest/globals';
import { ConfigMap, Secret, StatefulSet } from '../../kube/kinds.ts';
import { restartOnIn } from '../../model/server-pod.ts';
import { digestOf } from '../../seal-keys/keys.ts';
import { issueCertificate, type KeyPair, makeAuthority } from '../manifests/certificates.ts';
import { CONFIGURATION_FILE } from '../manifests/configuration.ts';
import { contextOf } from '../model/context.ts';
import { member } from '../testing/member.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import { checkCertificates, fingerprintOf } from './served-certificate.ts';

const { signal } = new AbortController();
const HOSTS = ['localhost', '127.0.0.1', '*.bao-internal.team.svc'];
let authority: KeyPair;
let before: KeyPair;
let after: KeyPair;

beforeAll(async () => {
  authority = await makeAuthority('team/bao', new Date());
  before = await issueCertificate(authority, HOSTS, new Date());
  after = await issueCertificate(authority, HOSTS, new Date());
});

const base64 = (text: string): string => Buffer.from(text).toString('base64');

/** What the operator makes of a cluster whose certificate was changed. */
async function renewed(version: string) {
  const kube = new OperatorFixture();
  kube.putSealKey('bao');
  const cluster = kube.putCluster('bao', { version }, { initialized: true });
  const setWith = async ({ certificate, key }: KeyPair) => {
    const data = {
      'tls.crt': base64(certificate),
      'tls.key': base64(key),
      'ca.crt': base64(authority.certificate),
    };
    kube.put(Secret, { metadata: { name: 'tls' }, data });
    await kube.reconcile('bao');
    return kube.get(StatefulSet, 'bao');
  };
  return { kube, cluster, first: await setWith(before), second: await setWith(after) };
}

test.each([
  ['2.6.2', false],
  ['2.7.0', true],
])('whether %s gets a new certificate without a restart', async (version, expected) => {
  const { kube, first, second } = await renewed(version);
  expect(restartOnIn(first) === restartOnIn(second)).toBe(expected);
  const text = kube.get(ConfigMap, 'bao-config')?.data?.[CONFIGURATION_FILE] ?? '';
  expect(text.includes('"tls_auto_reload": true')).toBe(expected);
});

/** Which members have to be replaced, some minutes after a new certificate was made. */
async function lateAfter(minutes: number, served: Readonly<Record<string, KeyPair | undefined>>, secret = after) {
  const { kube, cluster } = await renewed('2.7.0');
  const members = [0, 1, 2].map((ordinal) => member(ordinal, { current: true, version: '2.7.0' }));
  for (const { pod } of members) kube.putMember('bao', pod, { ready: true });
  const then = new Date(kube.operator.now().getTime() + minutes * 60_000);
  const operator = { ...kube.operator, now: () => then };
  const data = { 'tls.crt': base64(secret.certificate), 'tls.key': base64(secret.key) };
  kube.put(Secret, { metadata: { name: 'tls' }, data });
  const found = await checkCertificates(
    contextOf(operator, cluster, signal),
    members,
    { certificate: secret.certificate, certificateDigest: digestOf(after.certificate) },
    (host) => {
      const pair = served[host.slice(0, 5)];
      return Promise.resolve(pair && new X509Certificate(pair.certificate).fingerprint256);
    },
  );
  return found.filter(({ current }) => !current).map(({ pod }) => pod);
}

test('a member that does not read its new certificate in time is replaced, and no other', async () => {
  const served = { 'bao-0': after, 'bao-1': before, 'bao-2': undefined };
  expect(await lateAfter(2, served)).toEqual([]);
  expect(await lateAfter(6, served)).toEqual(['bao-1']);
});

test.each([
  ['of another key', () => after.certificate],
  ['that cannot be read', () => 'no certificate'],
])('no member is replaced for a certificate %s', async (_what, certificate) => {
  const broken = { certificate: certificate(), key: before.key };
  await expect(lateAfter(6, { 'bao-1': before }, broken)).rejects.toThrow('does not belong to tls.crt');
});

test('the fingerprint is that of the served certificate, and undefined without a server', async () => {
  const server = tls.createServer({ cert: before.certificate, key: before.key });
  server.listen(0, 'localhost');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const { fingerprint256 } = new X509Certificate(before.certificate);
  expect(await fingerprintOf('localhost', signal, port)).toBe(fingerprint256);
  server.close();
  await once(server, 'close');
  expect(await fingerprintOf('localhost', signal, port)).toBeUndefined();
});
