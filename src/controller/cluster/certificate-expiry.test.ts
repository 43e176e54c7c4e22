import { expect, test } from '@jest/globals';
import { findCondition } from '../../api/condition.ts';
import { Secret } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { issueCertificate, makeAuthority } from '../manifests/certificates.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';

const daysFromNow = (days: number): Date => new Date(Date.parse('2026-12-18T10:00:00Z') + days * 86_400_000);

/** Puts a certificate and its CA into a Secret. They have so many days left. */
async function putCertificate(kube: OperatorFixture, name: string, days: number, caDays = 3_000): Promise<void> {
  const authority = await makeAuthority('team/bao', daysFromNow(caDays - 3_650));
  const expired = await makeAuthority('team/bao', daysFromNow(-4_000));
  const { certificate, key } = await issueCertificate(authority, ['*.bao-internal.team.svc'], daysFromNow(days - 365));
  const bundle = `${expired.certificate}\n${authority.certificate}`;
  kube.put(Secret, {
    metadata: { name },
    stringData: { 'tls.crt': certificate, 'tls.key': key, 'ca.crt': bundle },
  });
}

async function reconciled(kube: OperatorFixture) {
  await kube.reconcile('bao');
  const { certificateExpiry, conditions = [] } = kube.get(OpenBaoClusters, 'bao')?.status ?? {};
  return { certificateExpiry, ...findCondition(conditions, 'CertificatesValid') };
}

function clusterWith(spec: object = {}): OperatorFixture {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { replicas: 1, version: '2.6.2', ...spec }, { initialized: true });
  kube.putSealKey('bao');
  return kube;
}

test.each([
  [100, 3_000, 'True', 'Valid', /^the certificates are valid until 2027-03-28/],
  [29, 3_000, 'False', 'ExpiresSoon', /^the certificate in Secret tls expires at 2027-01-16.*Renew it/],
  [-1, 3_000, 'False', 'Expired', /^the certificate in Secret tls expired at 2026-12-17/],
  [300, 80, 'False', 'ExpiresSoon', /^the CA in Secret tls expires at 2027-03-08/],
])(
  'an external certificate with %d days left, and a CA with %d',
  async (...[days, caDays, status, reason, message]) => {
    const kube = clusterWith();
    await putCertificate(kube, 'tls', days, caDays);
    expect(await reconciled(kube)).toMatchObject({
      status,
      reason,
      message: expect.stringMatching(message),
      certificateExpiry: daysFromNow(Math.min(days, caDays)).toISOString(),
    });
  },
);

test.each([
  [10, 3_000, 'Set spec.paused to false'],
  [300, 10, '"Replace the CA"'],
])('a paused cluster warns of its own certificate with %d days left, or its CA with %d', async (days, caDays, fix) => {
  const kube = clusterWith({ paused: true, tls: {} });
  await putCertificate(kube, 'bao-tls', days, caDays);
  expect(await reconciled(kube)).toMatchObject({
    reason: 'ExpiresSoon',
    message: expect.stringContaining(fix),
  });
});

test('a renewal does not end the warning while the cluster is paused, and its members serve the old certificate', async () => {
  const kube = clusterWith();
  await putCertificate(kube, 'tls', 10);
  await kube.reconcile('bao');
  const pause = (paused: boolean) =>
    kube.operator.client.patch(OpenBaoClusters, { namespace: 'team', name: 'bao' }, { spec: { paused } });
  await pause(true);
  await putCertificate(kube, 'tls', 300);
  expect((await reconciled(kube)).message).toMatch(/^the certificate that members still serve expires/);
  await pause(false);
  expect(await reconciled(kube)).toMatchObject({ reason: 'Valid' });
});

test('a certificate that cannot be read is not called valid', async () => {
  expect(await reconciled(clusterWith())).toMatchObject({
    status: 'Unknown',
    reason: 'NotChecked',
    certificateExpiry: undefined,
  });
});
