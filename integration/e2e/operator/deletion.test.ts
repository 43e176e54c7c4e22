import { expect, test } from '@jest/globals';
import { run } from '../../../scripts/run.ts';
import { sleep } from '../../../src/base/time.ts';
import { Namespace, Pod } from '../../../src/kube/kinds.ts';
import { OpenBaoClusters } from '../../../src/model/clusters.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { applyCluster, ManagedCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { RELEASE } from '../harness/release.ts';

const DELETE = { deletionPolicy: 'Delete' } as const;
const DATA = ['persistentvolumeclaim/data-bao-0', 'secret/bao-ca', 'secret/bao-unseal-key'];

const space = shared(() => TestNamespace.create('deletion'));
const bao = shared(() => ManagedCluster.start(space(), 'bao', DELETE));

/** The volumes and keys that exist, and are not being deleted. */
async function dataIn(where = space()): Promise<string[]> {
  const template = '{{range .items}}{{if not .metadata.deletionTimestamp}}{{.kind}}/{{.metadata.name}} {{end}}{{end}}';
  const all = await where.kubectl('get', 'pvc,secrets', `--output=go-template=${template}`);
  return all
    .toLowerCase()
    .split(' ')
    .filter((name) => DATA.includes(name));
}

async function expectSecretAfterApply(): Promise<void> {
  await using again = await ManagedCluster.start(space(), 'bao', { ...DELETE, paused: false });
  expect(await until('the secret is read', () => again.secret('greeting'))).toBe('kept');
}

test('deleting the StatefulSet of a cluster with Delete keeps its data', async () => {
  await bao().setSecret('greeting', 'kept');
  const { metadata } = await space().until(Pod, 'bao-0', 'exists', () => true);
  await space().kubectl('delete', 'statefulset', 'bao');
  await space().until(Pod, 'bao-0', 'is replaced', (pod) => pod.metadata.uid !== metadata.uid);
  expect(await until('the secret is read', () => bao().secret('greeting'), 180_000)).toBe('kept');
});

test('exported keys stay in another namespace, and that is not held up by a cluster with Delete', async () => {
  await using other = await TestNamespace.create('deletion-copy');
  const exported = await space().kubectl('get', 'secret', 'bao-ca', 'bao-unseal-key', '--output=json');
  expect(exported).not.toContain('ownerReferences');
  await other.applyText(exported.replaceAll(space().name, other.name));
  await applyCluster(other, 'bao', { ...DELETE, replicas: 1, paused: true });
  await other.until(OpenBaoClusters, 'bao', 'has its finalizer', ({ metadata }) => metadata.finalizers !== undefined);
  expect(await dataIn(other)).toEqual(DATA.slice(1));
  await run('kubectl', ['delete', 'namespace', other.name, '--timeout=120s']);
  expect(await other.client.get(Namespace, { name: other.name })).toBeUndefined();
});

test('Retain applies while the cluster is paused', async () => {
  await bao().change({ paused: true });
  await untilCondition(space(), 'bao', { type: 'Reconciling', status: 'False', reason: 'Paused' });
  await bao().change({ deletionPolicy: 'Retain' });
  await space().kubectl('delete', 'openbaocluster', 'bao', '--cascade=foreground');
  expect(await dataIn()).toEqual(DATA);
  await expectSecretAfterApply();
});

test('--cascade=orphan keeps the data of a cluster with Delete', async () => {
  await space().kubectl('delete', 'openbaocluster', 'bao', '--cascade=orphan');
  expect(await dataIn()).toEqual(DATA);
  await expectSecretAfterApply();
});

test('--cascade=orphan right after a change leaves the members running', async () => {
  const uids = () =>
    space().kubectl('get', 'statefulset/bao', 'service/bao', 'secret/bao-tls', '--output=jsonpath={..metadata.uid}');
  const before = await uids();
  for (const deletionPolicy of ['Retain', 'Delete', 'Retain'] as const) {
    const change = JSON.stringify({
      spec: { deletionPolicy, network: { service: { annotations: { policy: deletionPolicy } } } },
    });
    await space().kubectl('patch', 'openbaocluster/bao', '--type=merge', `--patch=${change}`);
    // The operator collects changes for 250 ms, and the deletion has to meet its reconcile.
    await sleep(200);
    await space().kubectl('delete', 'openbaocluster', 'bao', '--cascade=orphan');
    await sleep(5_000);
    expect([await uids(), await dataIn()]).toEqual([before, DATA]);
    expect(await bao().secret('greeting')).toBe('kept');
    await expectSecretAfterApply();
  }
});

test('the controller may change nothing of a cluster but its finalizers', async () => {
  const asController = `--as=system:serviceaccount:${RELEASE.namespace}:${RELEASE.name}`;
  const patching = space().kubectl(
    'patch',
    'openbaocluster/bao',
    '--type=merge',
    '--patch={"spec":{"paused":true}}',
    asController,
  );
  await expect(patching).rejects.toThrow('only the finalizers');
});

test('kubectl cannot delete the CRDs', async () => {
  const deleting = run('kubectl', ['delete', 'crd', 'openbaoclusters.openbao.org', '--dry-run=server']);
  await expect(deleting).rejects.toThrow('kubectl annotate crd openbaoclusters.openbao.org helm.sh/resource-policy-');
});

test('with Delete, volume and keys go with the cluster', async () => {
  await space().kubectl('delete', 'openbaocluster', 'bao');
  expect(await dataIn()).toEqual([]);
  const left = () => space().kubectl('get', 'pvc,secrets,pods', '--output=name');
  await until('nothing is left', async () => (await left()) === '');
});
