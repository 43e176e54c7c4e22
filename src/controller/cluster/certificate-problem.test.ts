import { describe, expect, test } from '@jest/globals';
import { attentionFor } from '../../advice/attention.ts';
import { adviceSubject } from '../../advice/subject.ts';
import { CronJob, Job, Secret, StatefulSet } from '../../kube/kinds.ts';
import { textIn } from '../../kube/secret-value.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { digestOf } from '../../seal-keys/keys.ts';
import { issueCertificate, makeAuthority } from '../manifests/certificates.ts';
import { contextOf } from '../model/context.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import { RunningCluster, type SpecFields } from '../testing/running-cluster.ts';

const hostsOf = (...members: string[]): string[] => members.map((one) => `${one}.bao-internal.team.svc`);
const ALL = hostsOf('*');
const THREE = hostsOf('bao-0', 'bao-1', 'bao-2');
const OUTSIDE = ['bao.example.com'];
const MINE = { tls: { mode: 'External', secretRef: { name: 'mine' } } };
const MANAGED = { tls: { mode: 'OperatorManaged', secretRef: null } };
const BLUE_GREEN = { version: '2.6.2', upgrade: { strategy: 'BlueGreen', preUpgradeSnapshot: false } };
const refTo = (name: string) => ({ namespace: 'team', name });

const CA = await makeAuthority('company', new Date('2026-12-01'));
/** A certificate that neither the operator nor {@link CA} has issued. */
const THEIRS = await makeAuthority('other', new Date('2026-12-01'));

/** Puts a new certificate for these hosts into the Secret `mine`. */
async function give(kube: OperatorFixture, hosts: readonly string[], changes: object = {}): Promise<void> {
  const { certificate, key } = await issueCertificate(CA, hosts, kube.operator.now());
  const stringData = { 'tls.crt': certificate, 'tls.key': key, 'ca.crt': CA.certificate, ...changes };
  kube.put(Secret, { metadata: { name: 'mine' }, stringData });
}

const statusOf = (kube: OperatorFixture) => kube.get(OpenBaoClusters, 'bao')?.status;
const conditionOf = (kube: OperatorFixture, wanted = 'CertificatesValid') =>
  statusOf(kube)?.conditions?.find(({ type }) => type === wanted);
const isStopped = (kube: OperatorFixture): boolean => conditionOf(kube, 'Stalled')?.reason === 'NeedsAttention';
const membersOf = (kube: OperatorFixture) => kube.get(StatefulSet, 'bao')?.spec;
const caIn = (kube: OperatorFixture, name: string, key = 'ca.crt') => {
  const secret = kube.get(Secret, name);
  return secret && textIn(secret, key);
};

async function change(kube: OperatorFixture, spec: object): Promise<void> {
  kube.api.patch(OpenBaoClusters, refTo('bao'), { spec });
  await kube.reconcile('bao');
}

/** A cluster whose StatefulSet has a certificate of the user for these hosts. */
async function clusterWith(hosts: readonly string[], spec: SpecFields = {}): Promise<OperatorFixture> {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { ...MINE, version: '2.6.2', replicas: 3, ...spec }, { initialized: true });
  kube.putSealKey('bao');
  await give(kube, hosts);
  await kube.reconcile('bao');
  return kube;
}

/** Makes one more backup, and returns whether it has succeeded. */
async function backsUp(kube: RunningCluster): Promise<boolean> {
  const { spec } = kube.get(CronJob, 'bao-backup')?.spec.jobTemplate ?? {};
  await kube.client.create(Job, { metadata: refTo('once'), spec });
  await kube.pass(60_000);
  return kube.get(Job, 'once')?.status?.succeeded === 1;
}

describe("a certificate of the user's", () => {
  test('is not rolled out without the names of the members, and is once it has them', async () => {
    const kube = await new RunningCluster().start({ tls: {} });
    const before = [membersOf(kube), kube.get(CronJob, 'bao-backup')?.spec];
    await give(kube, OUTSIDE);
    kube.change(MINE);
    await kube.run(3);
    expect(conditionOf(kube, 'BackupReady')?.status).toBe('True');
    expect([membersOf(kube), kube.get(CronJob, 'bao-backup')?.spec]).toEqual(before);
    expect(kube.restarted).toEqual([]);
    expect(conditionOf(kube)).toMatchObject({
      status: 'False',
      reason: 'NamesMissing',
      message: expect.stringMatching(
        /Secret mine lacks the names bao-0\.bao-internal\.team\.svc\. Members and backups keep Secret bao-tls\. Issue it also for \*\.bao-internal\.team\.svc/,
      ),
    });
    expect(statusOf(kube)?.certificate).toEqual({ secretName: 'bao-tls' });
    expect(
      await contextOf(kube.operator, kube.cluster, new AbortController().signal).openbao.findLagging(['bao-0']),
    ).toEqual(new Map());
    expect(await backsUp(kube)).toBe(true);

    await give(kube, ALL);
    await kube.run(4);
    expect(kube.restarted).toEqual(['bao-0']);
    expect(conditionOf(kube)).toMatchObject({ reason: 'Valid' });
    expect(statusOf(kube)?.certificate).toEqual({ secretName: 'mine' });
  });

  test.each([
    ['NamesMissing', 'lacks the names bao-2.bao-internal.team.svc.', THREE.slice(0, 2), {}],
    ['NamesMissing', 'lacks the names bao-0', ['*.team.svc', 'bao.team.svc'], {}],
    ['NotTrusted', 'has no CA that has signed', ALL, { 'ca.crt': THEIRS.certificate }],
    ['NotTrusted', 'has no CA that has signed', ALL, { 'ca.crt': 'TODO' }],
    ['NotUsable', 'does not belong to tls.crt', ALL, { 'tls.key': CA.key }],
    ['NotUsable', 'is not a certificate', ALL, { 'tls.crt': 'TODO' }],
  ])('that is renewed in its Secret replaces no member: %s, %s', async (reason, says, hosts, changes) => {
    const kube = await clusterWith(ALL);
    const before = membersOf(kube);
    await give(kube, hosts, changes);
    // The second reconcile must not take the problem for one that members have already.
    await kube.reconcile('bao');
    await kube.reconcile('bao');
    expect(membersOf(kube)).toEqual(before);
    expect(isStopped(kube)).toBe(true);
    expect(conditionOf(kube)).toMatchObject({
      status: 'False',
      reason,
      message: expect.stringContaining(says),
    });
  });

  test('that is refused needs attention once, with what members do meanwhile', async () => {
    const kube = await new RunningCluster().start({ tls: {} });
    await give(kube, OUTSIDE);
    kube.change(MINE);
    await kube.run(3);
    const now = kube.operator.now();
    const subject = adviceSubject({ cluster: kube.cluster, pods: [], restores: [], unseen: [], now });
    expect(isStopped(kube)).toBe(true);
    expect(attentionFor(subject).filter(({ says }) => says.includes('lacks the names'))).toMatchObject([
      { says: expect.stringContaining('Members and backups keep Secret bao-tls') },
    ]);
  });

  test.each([
    ['2.6.2', 'Delete no pod'],
    ['2.7.0', 'reloads the Secret by itself'],
  ])('that is refused in its Secret says what OpenBao %s does with it', async (version, says) => {
    const kube = await clusterWith(ALL, { version });
    await give(kube, OUTSIDE);
    await kube.reconcile('bao');
    expect(conditionOf(kube)?.message).toContain(says);
  });

  test('starts no new cluster without the names of all members', async () => {
    const kube = await clusterWith(hostsOf('bao-0'));
    expect(membersOf(kube)).toBeUndefined();
    expect(conditionOf(kube)?.message).toContain(`lacks the names ${THREE.slice(1).join(', ')}. Issue`);
  });

  test.each([
    ['lists each member', THREE, {}],
    ['lacks the members of an upgrade that is not due', THREE, BLUE_GREEN],
    ['has a wildcard that only joining members refuse', hostsOf('bao-*'), {}],
  ])('is rolled out if it %s', async (_what, hosts, spec) => {
    const kube = await clusterWith(ALL, spec);
    const before = membersOf(kube);
    await give(kube, hosts);
    await kube.reconcile('bao');
    expect(membersOf(kube)).not.toEqual(before);
    expect(conditionOf(kube)).toMatchObject({ reason: 'Valid' });
  });

  test.each([
    ['more members', THREE, { replicas: 5 }, 'bao-3.bao-internal.team.svc, bao-4'],
    ['more members, which verify as Go does', hostsOf('bao-*'), { replicas: 5 }, 'bao-0'],
    ['a blue/green upgrade', THREE, { version: '2.6.3' }, 'bao-green-0'],
  ])('stops %s that it has no names for, until that is reverted', async (_what, hosts, spec, says) => {
    const kube = await clusterWith(ALL, BLUE_GREEN);
    await give(kube, hosts);
    await kube.reconcile('bao');
    kube.api.patchStatus(OpenBaoClusters, refTo('bao'), { readyReplicas: 3 });
    for (const member of ['bao-0', 'bao-1', 'bao-2']) kube.putMember('bao', member, { ready: true });
    const before = membersOf(kube);
    await change(kube, spec);
    expect(conditionOf(kube)?.message).toContain(`lacks the names ${says}`);
    expect([isStopped(kube), membersOf(kube), kube.get(StatefulSet, 'bao-green')]).toEqual([true, before, undefined]);
    await change(kube, { replicas: 3, version: '2.6.2' });
    expect([isStopped(kube), conditionOf(kube)?.reason]).toEqual([false, 'Valid']);
  });

  test('that members have already is reported, and stops neither the cluster nor its renewal', async () => {
    const kube = await clusterWith(ALL, { replicas: 1 });
    await give(kube, OUTSIDE);
    const annotations = {
      'openbao.org/certificate': `${digestOf(caIn(kube, 'mine', 'tls.crt') ?? '')} 2026-12-01`,
    };
    kube.api.patch(StatefulSet, refTo('bao'), { metadata: { annotations } });
    await kube.reconcile('bao');
    expect([isStopped(kube), conditionOf(kube)?.reason]).toEqual([false, 'NamesMissing']);

    const before = membersOf(kube);
    await give(kube, OUTSIDE);
    await kube.reconcile('bao');
    expect(membersOf(kube)).not.toEqual(before);
    expect([isStopped(kube), conditionOf(kube)?.reason]).toEqual([false, 'NamesMissing']);
  });

  test('that is refused does not hide the expiry of the one that members keep', async () => {
    const kube = await clusterWith(ALL, { tls: {} });
    kube.later(340 * 24 * 60);
    await give(kube, OUTSIDE);
    await change(kube, MINE);
    expect(conditionOf(kube)).toMatchObject({
      reason: 'ExpiresSoon',
      message: expect.stringMatching(/^the certificate in Secret bao-tls expires.*Stalled.*Secret mine lacks/),
    });
  });

  test('is not recorded while a cluster waits for its first data, so that the spec may still name another', async () => {
    const kube = new OperatorFixture();
    kube.putCluster('bao', { paused: true, initFrom: {}, backup: { target: { bucket: 'b' } } });
    await kube.reconcile('bao');
    expect([conditionOf(kube)?.reason, statusOf(kube)?.certificate]).toEqual(['NotChecked', undefined]);
  });

  test('is rolled out although the earlier Secret is gone', async () => {
    const kube = await new RunningCluster().start();
    kube.delete(Secret, 'tls');
    await give(kube, ALL);
    kube.change(MINE);
    await kube.run(4);
    expect(kube.restarted).toEqual(['bao-0']);
    expect(conditionOf(kube, 'Ready')).toMatchObject({ status: 'True' });
  });
});

describe('the Secret bao-tls', () => {
  /** As cert-manager and `kubectl apply` do: labels, owner and CA stay. */
  function overwrite(kube: OperatorFixture, { certificate, key } = THEIRS): void {
    kube.api.patch(Secret, refTo('bao-tls'), {
      data: { 'tls.crt': btoa(certificate), 'tls.key': btoa(key) },
    });
  }

  test('keeps a certificate that the operator has not issued, and restarts no member for it', async () => {
    const kube = await new RunningCluster().start({ tls: {} });
    overwrite(kube);
    const before = [kube.get(Secret, 'bao-tls'), membersOf(kube)];
    await kube.run(3);
    expect([kube.get(Secret, 'bao-tls'), membersOf(kube)]).toEqual(before);
    expect(kube.restarted).toEqual([]);
    expect(conditionOf(kube)).toMatchObject({
      status: 'False',
      reason: 'SecretTaken',
      message: expect.stringMatching(/^Secret bao-tls .*give that another Secret\. Then delete bao-tls/),
    });
    expect(await backsUp(kube)).toBe(true);

    kube.delete(Secret, 'bao-tls');
    await kube.run(4);
    expect([isStopped(kube), conditionOf(kube)?.reason]).toEqual([false, 'Valid']);
  });

  test('is not renewed once another controller owns it', async () => {
    const kube = await clusterWith(ALL, { tls: {} });
    const owner = { apiVersion: 'cert-manager.io/v1', kind: 'Certificate', name: 'bao', uid: '1' };
    kube.api.patch(Secret, refTo('bao-tls'), {
      metadata: { ownerReferences: [{ ...owner, controller: true }] },
    });
    const before = kube.get(Secret, 'bao-tls');
    await change(kube, { tls: { extraNames: OUTSIDE } });
    expect(kube.get(Secret, 'bao-tls')).toEqual(before);
    expect(conditionOf(kube)?.reason).toBe('SecretTaken');
  });

  test.each([
    ['created', true],
    ['changed', false],
  ])('is not overwritten if it was %s since the operator read it', async (_how, isNew) => {
    const kube = await clusterWith(ALL, { tls: {} });
    if (isNew) kube.delete(Secret, 'bao-tls');
    kube.beforeRequest = ({ kind, verb }) => {
      if (kind !== Secret.kind || verb === 'get') return;
      if (isNew) kube.put(Secret, { metadata: { name: 'bao-tls' } });
      overwrite(kube);
    };
    await expect(change(kube, { tls: { extraNames: OUTSIDE } })).rejects.toThrow(/already exists|modified/);
    expect(caIn(kube, 'bao-tls', 'tls.crt')).toBe(THEIRS.certificate);
  });

  test.each([
    ['its CA was deleted', (kube: OperatorFixture) => kube.delete(Secret, 'bao-ca')],
    ['it was damaged', (kube: OperatorFixture) => overwrite(kube, { certificate: 'x', key: 'y' })],
  ])('gets a new certificate after %s', async (_what, damage) => {
    const kube = await clusterWith(ALL, { tls: {} });
    const before = caIn(kube, 'bao-tls', 'tls.crt');
    damage(kube);
    await kube.reconcile('bao');
    expect(caIn(kube, 'bao-tls', 'tls.crt')).not.toBe(before);
    expect(conditionOf(kube)?.reason).toBe('Valid');
  });

  test('has the CA of the members after a switch to External, and after the switch back', async () => {
    const kube = await new RunningCluster().start({ tls: {} });
    const own = caIn(kube, 'bao-ca', 'tls.crt');
    await give(kube, ALL);
    await change(kube, MINE);
    expect(caIn(kube, 'bao-tls')).toBe(own);
    await kube.run(4);
    expect(caIn(kube, 'bao-tls')).toBe(CA.certificate);
    await change(kube, MANAGED);
    expect(caIn(kube, 'bao-tls')).toBe(own);
  });

  test('of a user is left alone with mode External', async () => {
    const kube = await clusterWith(ALL, { tls: {} });
    overwrite(kube);
    const before = kube.get(Secret, 'bao-tls');
    await change(kube, MINE);
    await kube.reconcile('bao');
    expect([kube.get(Secret, 'bao-tls'), conditionOf(kube)?.reason]).toEqual([before, 'Valid']);
  });
});
