import { expect, jest, test } from '@jest/globals';
import { OWN_VERSION, PLUGIN_AGENT, PLUGIN_VERSION } from '../../api/same-version.ts';
import { Job, Pod } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { OpenBaoRestores } from '../../model/restores.ts';
import { RestoringCluster } from './testing/restoring-cluster.ts';

const prepare = () => RestoringCluster.prepare({ replicas: 1 });

/** Gives the cluster another UID, as if it had been deleted and applied again while the operator was down. */
function replaceCluster(kube: RestoringCluster): void {
  const cluster = kube.get(OpenBaoClusters, 'bao');
  kube.put(OpenBaoClusters, { ...cluster, metadata: { ...cluster?.metadata, name: 'bao', uid: 'next' } });
}

test.each([
  ['Preparing', 'Failed'],
  ['Restoring', 'Unknown'],
])('a restore that is %s ends as %s with its cluster, and leaves the next one alone', async (phase, end) => {
  const kube = await prepare();
  await kube.until(phase);
  replaceCluster(kube);
  await kube.reconcileRestore();
  expect(kube.status).toMatchObject({ phase: end, message: expect.stringContaining('has been deleted') });
  await kube.pass(60_000);
  expect([kube.get(Job, 'undo-restore'), kube.replacements]).toEqual([undefined, 0]);
});

test('a restore that is applied before its cluster waits for it, and then belongs to it', async () => {
  const kube = await prepare();
  const cache = jest.spyOn(kube.operator.clusters, 'get').mockReturnValue(undefined);
  await kube.reconcileRestore();
  expect(kube.status).toMatchObject({ phase: 'Pending', message: expect.stringContaining('does not exist') });
  cache.mockRestore();
  await kube.until('Completed');
  expect(kube.restore.metadata.annotations?.['openbao.org/cluster-uid']).toBe(
    kube.get(OpenBaoClusters, 'bao')?.metadata.uid,
  );
});

test('a restore outlasts a cache that lacks its cluster', async () => {
  const kube = await prepare();
  await kube.until('Preparing');
  jest.spyOn(kube.operator.clusters, 'get').mockReturnValue(undefined);
  await kube.reconcileRestore();
  expect(kube.status.phase).toBe('Pending');
});

test('the copy of a restore that was cancelled before it ran does not run either', async () => {
  const kube = await prepare();
  await kube.until('Preparing');
  const { metadata, spec } = kube.restore;
  kube.api.delete(OpenBaoRestores, metadata);
  const { namespace, name, annotations } = metadata;
  kube.api.create(OpenBaoRestores, { metadata: { namespace, name, annotations }, spec });
  await kube.reconcileRestore();
  expect(kube.status).toMatchObject({ phase: 'Failed', message: expect.stringContaining('is a copy') });
});

test.each([
  [PLUGIN_AGENT, undefined, 'Failed', 'the plugin is older than 0.7, and the operator has version'],
  [PLUGIN_AGENT, '9.0.0', 'Failed', 'the plugin has version 9.0.0, and the operator has version'],
  [PLUGIN_AGENT, OWN_VERSION, 'Completed', 'restored'],
  ['kubectl-client-side-apply', '9.0.0', 'Completed', 'restored'],
])('a restore by %s with the plugin version %s ends as %s', async (manager, version, phase, message) => {
  const kube = await prepare();
  const { metadata, spec } = kube.restore;
  kube.api.delete(OpenBaoRestores, metadata);
  const { namespace, name } = metadata;
  const annotations = version === undefined ? {} : { [PLUGIN_VERSION]: version };
  kube.api.create(OpenBaoRestores, { metadata: { namespace, name, annotations }, spec }, { manager });
  await kube.until(phase);
  expect(kube.status.message).toContain(message);
  expect(kube.replacements).toBe(phase === 'Completed' ? 1 : 0);
});

const podOf = (kube: RestoringCluster, job: string) =>
  kube.api.list(Pod, { labels: `batch.kubernetes.io/job-name=${job}` })[0];

test('a copy of the Job does not replace the data again, whatever its executor', async () => {
  const kube = await prepare();
  await kube.until('Settling');
  const { spec } = { ...kube.get(Job, 'undo-restore') };
  const template = { ...spec?.template, metadata: { annotations: spec?.template.metadata?.annotations } };
  const metadata = { namespace: kube.namespace, name: 'copy' };
  kube.api.create(Job, { metadata, spec: { ...spec, selector: undefined, template } });
  await kube.pass(120_000);
  expect(podOf(kube, 'copy')?.status).toMatchObject({ conditions: [{ reason: 'SchedulingGated' }] });
  expect(kube.replacements).toBe(1);
});

test('nor does a copy of its pod', async () => {
  const kube = await prepare();
  await kube.until('Settling');
  const { metadata, spec } = { ...podOf(kube, 'undo-restore') };
  const copy = { namespace: kube.namespace, name: 'copy', annotations: metadata?.annotations };
  kube.api.create(Pod, { metadata: copy, spec: { ...spec, nodeName: undefined } });
  await kube.pass(120_000);
  const terminated = { exitCode: 2, message: expect.stringContaining('it is a copy') };
  expect(kube.get(Pod, 'copy')?.status).toMatchObject({ containerStatuses: [{ state: { terminated } }] });
  expect(kube.replacements).toBe(1);
});
