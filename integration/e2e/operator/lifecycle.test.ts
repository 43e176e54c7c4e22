import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import tls from 'node:tls';
import { expect, test } from '@jest/globals';
import { IMAGES } from '../../../emulators/images.ts';
import { earlierVersion, missingImage, VERSIONS } from '../../../emulators/versions.ts';
import { authority } from '../../../src/base/testing/certificates.ts';
import { reloadsCertificate } from '../../../src/controller/manifests/configuration.ts';
import { CronJob, PersistentVolumeClaim, Pod, Secret, StatefulSet } from '../../../src/kube/kinds.ts';
import { OpenBaoClusters } from '../../../src/model/clusters.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { setReclaimPolicy } from '../drills/disks.ts';
import { applyCluster, ManagedCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { Terminal } from '../harness/terminal.ts';

const space = shared(() => TestNamespace.create('lifecycle'));
const bao = shared(() => ManagedCluster.start(space(), 'bao', { replicas: 3 }));

async function peers(cluster: ManagedCluster): Promise<string[]> {
  return (await cluster.peers()).map((server) => server.node_id).sort();
}

/**
 * Any member may have won the last election. OpenBao does not demote a leader, and one that removes itself may hang.
 */
async function standbys(): Promise<string[]> {
  const others = (await bao().peers()).filter(({ leader }) => !leader);
  return others.map(({ node_id: id }) => id).sort();
}

async function servesCurrentCertificate(member: string): Promise<boolean> {
  const { namespace, certificate } = bao().names;
  const { data = {} } = (await space().client.get(Secret, { namespace, name: certificate })) ?? {};
  const current = atob(data['tls.crt'] ?? '');
  const ca = atob(data['ca.crt'] ?? '');
  await using forward = await space().forward(member, 8200);
  const { hostname: host, port } = new URL(`https://${forward.host}`);
  const socket = tls.connect({ host, port: Number(port), ca });
  await once(socket, 'secureConnect');
  const served = socket.getPeerX509Certificate();
  socket.destroy();
  return served?.fingerprint256 === new X509Certificate(current).fingerprint256;
}

test('a short manifest gives three unsealed members that form one cluster', async () => {
  const { status } = await bao().until('has three members', ({ members }) => members === '3/3');
  expect(status).toMatchObject({ sealed: false, version: VERSIONS.openbao, initialized: true });
  expect(await peers(bao())).toEqual(['bao-0', 'bao-1', 'bao-2']);
});

test('no root token remains', async () => {
  const { keys } = (await bao().read('auth/token/accessors?list=true')) as { keys: string[] };
  const paths = await Promise.all(
    keys.map(async (accessor) => {
      const response = await bao().request('POST', 'auth/token/lookup-accessor', { accessor });
      return (JSON.parse(response.body.toString()) as { data?: { path: string } }).data?.path;
    }),
  );
  expect(paths).toContain('auth/jwt/login');
  expect(paths).not.toContain('auth/token/root');
});

test('kubectl diff finds nothing to change', async () => {
  const manifest = await space().kubectl('apply', 'view-last-applied', 'obc', 'bao', '--output=json');
  await space().expectNoDifference(manifest);
  await expect(space().expectNoDifference(manifest.replace('"replicas": 3', '"replicas": 5'))).rejects.toThrow(
    /replicas: 5/,
  );
});

test('members that go are taken out of the cluster first, and their volumes go with them', async () => {
  await bao().setSecret('kept', 'through all of this');
  await bao().change({ replicas: 1 });
  await bao().until('has one member', ({ members }) => members === '1/1');
  await untilCondition(space(), 'bao', { type: 'Ready', status: 'True' });
  expect(await peers(bao())).toEqual(['bao-0']);
  await until('their volumes go', async () => {
    const claims = await space().client.list(PersistentVolumeClaim, { namespace: space().name });
    const left = claims.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
    return left.map(({ metadata }) => metadata.name).join() === 'data-bao-0';
  });

  await bao().change({ replicas: 3 });
  await bao().until('has three members again', ({ members }) => members === '3/3');
  expect(await peers(bao())).toEqual(['bao-0', 'bao-1', 'bao-2']);
  expect(await bao().secret('kept')).toBe('through all of this');
});

test('members that are wanted again while they go come back as new ones', async () => {
  await bao().change({ replicas: 1 });
  await space().until(StatefulSet, 'bao', 'shrinks', ({ spec }) => spec?.replicas === 1);
  await bao().change({ replicas: 3 });
  await until('all three have joined', async () => (await peers(bao())).length === 3, 120_000);
  await untilCondition(space(), 'bao', { type: 'Ready', status: 'True' });
  await untilCondition(space(), 'bao', { type: 'MembersJoined', status: 'True' });
});

test('members that were scaled down manually come back with their data', async () => {
  await bao().change({ paused: true });
  // A reconcile that began earlier would scale them up again.
  await untilCondition(space(), 'bao', { type: 'Reconciling', status: 'False', reason: 'Paused' });
  await space().kubectl('scale', 'statefulset', 'bao', '--replicas=0');
  await space().kubectl('wait', '--for=delete', 'pod', '--selector=app.kubernetes.io/name=openbao', '--timeout=3m');
  await bao().change({ paused: false });
  await untilCondition(space(), 'bao', { type: 'Ready', status: 'True' });
  expect(await bao().secret('kept')).toBe('through all of this');
});

test('the operator updates its own login with a new CA of Kubernetes', async () => {
  const path = 'auth/openbao-operator/config';
  const login = (await bao().read(path)) as { kubernetes_ca_cert: string };
  // As long as both are there, the operator still gets in.
  const { pem } = await authority();
  await bao().write(path, { ...login, kubernetes_ca_cert: `${login.kubernetes_ca_cert}\n${pem}` });
  await bao().change({ upgrade: { blueGreen: { deadline: '17m' } } });
  await until('it is that of Kubernetes', async () => {
    const now = (await bao().read(path)) as typeof login;
    return now.kubernetes_ca_cert.trim() === login.kubernetes_ca_cert.trim();
  });
});

test('a member that lost its vote gets it back', async () => {
  // A member that has just joined has no vote either, and would end the next wait too early.
  await until('all have a vote', async () => (await bao().peers()).every(({ voter }) => voter), 120_000);
  const [member] = await standbys();
  await bao().request('POST', 'sys/storage/raft/demote', { server_id: member });
  await until('it has none', async () => (await bao().peers()).some(({ voter }) => !voter));
  await bao().change({ upgrade: { blueGreen: { deadline: '18m' } } });
  await until('it votes again', async () => (await bao().peers()).every(({ voter }) => voter));
});

test('a member that was taken out of the Raft cluster is reported, and rejoins by the steps in the status', async () => {
  // OpenBao would add one again that was to get its vote just then.
  await until('all have a vote', async () => (await bao().peers()).every(({ voter }) => voter));
  const [, member] = await standbys();
  await bao().request('POST', 'sys/storage/raft/remove-peer', { server_id: member });
  // The operator looks into OpenBao only now and then, and after each change.
  await bao().change({ upgrade: { blueGreen: { deadline: '16m' } } });
  await untilCondition(space(), 'bao', { type: 'Ready', status: 'False', reason: 'NotJoined' });
  await untilCondition(space(), 'bao', { type: 'MembersJoined', status: 'False' });
  const disk = await space().kubectl('get', `pvc/data-${member}`, '--output=jsonpath={.spec.volumeName}');
  await using terminal = await Terminal.open(space().name);
  const { output } = await terminal.type('kubectl openbao status bao');
  const [wayOut = 'false'] = /kubectl patch pv .*/.exec(output.replaceAll('\\\n', '')) ?? [];
  expect(await terminal.type(wayOut)).toMatchObject({ code: 0 });
  await untilCondition(space(), 'bao', { type: 'MembersJoined', status: 'True' });
  expect(await space().kubectl('get', `pv/${disk}`, '--output=jsonpath={.status.phase}')).toBe('Released');
  expect((await space().until(OpenBaoClusters, 'bao', 'exists', () => true)).status?.outsiders).toBeUndefined();
  await setReclaimPolicy(space(), 'Delete', [disk]);
  await untilCondition(space(), 'bao', { type: 'Ready', status: 'True' });
});

test('a certificate that is gone is made again, and members load it one by one', async () => {
  const { namespace, certificate } = bao().names;
  const before = await space().client.get(Pod, { namespace, name: 'bao-1' });
  await space().client.delete(Secret, { namespace, name: certificate });
  await space().kubectl('annotate', 'obc', 'bao', 'test=look-again');
  const isSamePod = ({ metadata }: Pod): boolean => metadata?.uid === before?.metadata.uid;
  if (reloadsCertificate(IMAGES.openbao)) {
    // The kubelet takes up to two minutes to update a mounted Secret.
    await until('bao-1 serves the new certificate', () => servesCurrentCertificate('bao-1'), 240_000);
    expect(isSamePod(await space().until(Pod, 'bao-1', 'is there', () => true))).toBe(true);
  } else await space().until(Pod, 'bao-1', 'is another one', (pod) => !isSamePod(pod));
  await bao().until('has three members again', ({ members }) => members === '3/3');
  expect(await bao().secret('kept')).toBe('through all of this');
});

test('a cluster that is deleted and made again finds its data, also without its first volume', async () => {
  await bao().setSecret('kept', 'beyond the end');
  await space().kubectl('delete', 'obc', 'bao', '--cascade=foreground', '--timeout=120s');
  // The others have all of it, and the first one joins them: it must not found a cluster of its own.
  await space().kubectl('delete', 'pvc', 'data-bao-0');
  await applyCluster(space(), 'bao', { replicas: 3, image: missingImage(earlierVersion()) });
  const { message } = await untilCondition(space(), 'bao', {
    type: 'Stalled',
    status: 'True',
    reason: 'NeedsAttention',
  });
  expect(message).toContain(`the existing data was written by OpenBao ${VERSIONS.openbao}`);
  await applyCluster(space(), 'bao', { replicas: 3 });
  await untilCondition(space(), 'bao', { type: 'Ready', status: 'True' });
  expect(await bao().secret('kept')).toBe('beyond the end');
});

test('backups that wait for a change resume while the cluster is paused', async () => {
  const untilSuspended = (wanted: boolean) =>
    space().until(
      CronJob,
      'bao-backup',
      wanted ? 'suspends runs' : 'resumes runs',
      ({ spec }) => (spec.jobTemplate.spec?.suspend ?? false) === wanted,
    );
  await using store = await StoreInCluster.open('s3');
  const backup = await store.backupFrom(space());
  await bao().change({ backup, podAnnotations: { changed: 'yes' } });
  await untilSuspended(true);
  await bao().change({ paused: true });
  await untilSuspended(false);
  await bao().change({ paused: false });
  await untilCondition(space(), 'bao', { type: 'Reconciling', status: 'False', reason: 'UpToDate' });
});

test('members get certificates of a new CA where the old one is lost, and new members join them', async () => {
  const { namespace, authority, certificate } = bao().names;
  const members = ['bao-0', 'bao-1', 'bao-2'];
  const podIds = (): Promise<(string | undefined)[]> =>
    Promise.all(members.map(async (name) => (await space().client.get(Pod, { namespace, name }))?.metadata.uid));
  const before = await podIds();
  const old = await space().client.get(Secret, { namespace, name: certificate });
  await space().client.delete(Secret, { namespace, name: authority });
  await space().kubectl('annotate', 'obc', 'bao', 'test=new-authority');
  await space().until(Secret, certificate, 'has the new CA', ({ data }) => data?.['ca.crt'] !== old?.data?.['ca.crt']);
  if (reloadsCertificate(IMAGES.openbao)) {
    for (const member of members)
      await until(`${member} serves the new certificate`, () => servesCurrentCertificate(member), 240_000);
    expect(await podIds()).toEqual(before);
  } else {
    await Promise.all(
      members.map((member) =>
        space().until(Pod, member, 'is another one', ({ metadata }) => !before.includes(metadata.uid)),
      ),
    );
  }
  await bao().change({ replicas: 1 });
  await space().kubectl('wait', '--for=delete', 'pod/bao-1', 'pod/bao-2', '--timeout=3m');
  await bao().change({ replicas: 3 });
  await using renewed = await ManagedCluster.reach(space(), 'bao', 3);
  await until('all three have joined', async () => (await peers(renewed)).length === 3);
  expect(await renewed.secret('kept')).toBe('beyond the end');
});
