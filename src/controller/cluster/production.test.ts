import { expect, test } from '@jest/globals';
import { clusterSpecSchema, DEFAULT_OPENBAO_VERSION } from '../../api/cluster/spec.ts';
import { productionFinding } from './production.ts';

const healthy = { type: 'BackupHealthy', status: 'True', reason: 'Proven', message: 'k is healthy' } as const;
const target = { bucket: 'b' };
const whole = {
  profile: 'Hardened',
  initFrom: {},
  upgrade: { rehearse: true },
  unseal: { type: 'awskms' },
  resources: { requests: { memory: '1Gi' } },
  backup: { schedule: '@daily', jwtAuthRole: 'backup', target },
} as const;

test('a cluster from which nothing is missing is ready for production', () => {
  expect(productionFinding(clusterSpecSchema.parse(whole), [healthy])).toMatchObject({ status: 'True' });
});

test('so is one without initFrom, which waits for a person after a loss', () => {
  const spec = clusterSpecSchema.parse({ ...whole, initFrom: undefined });
  expect(productionFinding(spec, [healthy]).status).toBe('True');
});

test('one that a mistyped prefix would start empty is not', () => {
  const spec = clusterSpecSchema.parse({ ...whole, initFrom: { ifNone: 'Initialize' } });
  expect(productionFinding(spec, [healthy]).message).toMatch(/^spec.initFrom.ifNone: remove it/);
});

test('what is missing is listed with its field and what to do about it', () => {
  const { status, message } = productionFinding(clusterSpecSchema.parse({ replicas: 1 }), []);
  expect(status).toBe('False');
  for (const field of ['profile', 'replicas', 'unseal.type', 'resources.requests', 'backup']) {
    expect(message).toContain(`spec.${field}: `);
  }
});

test('backups have to be verified, scheduled and encrypted in transit', () => {
  const spec = clusterSpecSchema.parse({
    ...whole,
    backup: { jwtAuthRole: 'backup', target: { ...target, endpoint: 'http://minio' } },
  });
  const { message } = productionFinding(spec, [{ ...healthy, status: 'False', message: 'no such bucket' }]);
  expect(message.split('; ')).toEqual([
    'spec.backup.schedule: not set, so backups are made on demand only',
    'spec.backup.target.endpoint: use https to encrypt credentials in transit',
    'a verified backup: no such bucket',
  ]);
});

test.each([
  [{}, 'spec.version: %s. Upgrade to'],
  [{ image: 'mirror.test/bao:2.6.2', version: '2.6.2' }, 'spec.version and spec.image: %s. Upgrade to'],
  [
    {
      external: { addresses: ['https://bao:8200'] },
      initFrom: undefined,
      unseal: undefined,
      resources: undefined,
    },
    'spec.external: %s. Upgrade the servers to',
  ],
])('with %j a critical advisory is named with its fix and the field', (fields, advice) => {
  const spec = clusterSpecSchema.parse({ ...whole, ...fields });
  const problem = 'OpenBao 2.6.2 gets no more security fixes, and has the critical advisory GHSA-j6wc-jpvg-xfxq';
  expect(productionFinding(spec, [healthy], { version: '2.6.2' })).toMatchObject({
    status: 'False',
    reason: 'Incomplete',
    message: `${advice.replace('%s', problem)} ${DEFAULT_OPENBAO_VERSION} or later`,
  });
  expect(productionFinding(spec, [healthy], { version: '2.7.0' })).toMatchObject({ status: 'True' });
});

test('a minor version without fixes is not ready, even without a known advisory', () => {
  expect(productionFinding(clusterSpecSchema.parse(whole), [healthy], { version: '2.6.6' })).toMatchObject({
    status: 'False',
    message: `spec.version: OpenBao 2.6.6 gets no more security fixes. Upgrade to ${DEFAULT_OPENBAO_VERSION} or later`,
  });
});

test('several advisories come before all else, with the versions that fix them all', () => {
  const { message } = productionFinding(clusterSpecSchema.parse({}), [], { version: '2.6.1' });
  expect(message.split('; ')[0]).toBe(
    'spec.version: OpenBao 2.6.1 gets no more security fixes, and has the critical advisories ' +
      'GHSA-j6wc-jpvg-xfxq, GHSA-rh46-vc3j-w2w3. ' +
      `Upgrade to ${DEFAULT_OPENBAO_VERSION} or later`,
  );
});

test('rehearsed upgrades are only recommended, and not where no pod can use the seal', () => {
  const findingWith = (type: string) =>
    productionFinding(clusterSpecSchema.parse({ ...whole, upgrade: { rehearse: false }, unseal: { type } }), [healthy]);
  expect(findingWith('awskms')).toMatchObject({
    status: 'True',
    message: expect.stringMatching(/^spec.upgrade.rehearse: set true/),
  });
  expect(findingWith('pkcs11').message).toBe('all recommendations are met');
});
