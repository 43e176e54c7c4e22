import { expect, test } from '@jest/globals';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';

/** The version whose advisories `ProductionReady` names after a reconcile. */
async function affectedVersion(kube: OperatorFixture): Promise<string | undefined> {
  await kube.reconcile('bao');
  const conditions = kube.get(OpenBaoClusters, 'bao')?.status?.conditions;
  const condition = conditions?.find(({ type }) => type === 'ProductionReady');
  expect(condition).toBeDefined();
  return /OpenBao (\S+) [^;]*has the critical/.exec(condition?.message ?? '')?.[1];
}

test.each([
  [{}, undefined],
  [{ version: '2.6.2' }, '2.6.2'],
  [{ version: '2.6.2', image: 'mirror.test/bao:stable' }, undefined],
])('before it has members, a cluster with %j is told of the advisories of %s', async (spec, version) => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', spec);
  expect(await affectedVersion(kube)).toBe(version);
});

test('while no member reports a version, the last known one counts', async () => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { version: '2.6.3' }, { version: '2.6.2' });
  expect(await affectedVersion(kube)).toBe('2.6.2');
});

test.each([
  [['2.6.2', '2.6.2', '2.6.2'], '2.6.2'],
  [['2.6.3', '2.6.2', '2.6.3'], '2.6.2'],
  [['2.6.3', '2.6.3', '2.6.3'], undefined],
])('the oldest of the members %j counts, and not the spec', async (versions, version) => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { version: '2.6.3' }, { initialized: true });
  await kube.reconcile('bao');
  for (const [ordinal, runs] of versions.entries()) {
    const labels = { 'openbao-active': String(ordinal === 0), 'openbao-version': runs };
    kube.putMember('bao', `bao-${ordinal}`, { ready: true, labels });
  }
  expect(await affectedVersion(kube)).toBe(version);
});

test.each([
  [{ version: '2.6.2' }, '2.6.2'],
  [{ version: '2.7.0' }, undefined],
  [{ version: '1.14.8' }, undefined],
  [{ version: '2.0.1', enterprise: false }, undefined],
])('external servers that report %j have the advisories of %s: Vault has none', async (health, version) => {
  const kube = new OperatorFixture();
  const external = { addresses: ['https://openbao-0.openbao-internal:8200'] };
  const backup = { authPath: 'kubernetes', jwtAuthRole: 'backup', target: { bucket: 'backups' } };
  kube.putCluster('bao', { tls: undefined, external, backup });
  kube.openbao.domain = 'openbao-internal';
  kube.openbao.serve(['openbao-0'], { foreign: true });
  kube.openbao.intercept = ({ path }) =>
    path === 'sys/health' ? { body: { initialized: true, ...health } } : undefined;
  expect(await affectedVersion(kube)).toBe(version);
});
