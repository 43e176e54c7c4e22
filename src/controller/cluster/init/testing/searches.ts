import { DEFAULT_OPENBAO_VERSION } from '../../../../api/cluster/spec.ts';
import { merge } from '../../../../api/testing/examples.ts';
import { Job, PersistentVolumeClaim, Pod } from '../../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../../model/clusters.ts';
import { digestOf } from '../../../../seal-keys/keys.ts';
import { endJob } from '../../../testing/end-job.ts';
import { OperatorFixture } from '../../../testing/operator-fixture.ts';
import { PLACEHOLDER_MOUNT } from '../placeholder.ts';
import { CHOSEN_BACKUP } from './waiting.ts';

/** A cluster that starts from its own folder. */
export const SPEC = { backup: { schedule: '0 3 * * *', target: { bucket: 'backups' } }, initFrom: {} };
/** The key of {@link BACKUP}. */
export const KEY = 'team/bao/20261218T030000.000Z-scheduled-1a2b3c4d.snap';
/** What a search finds by default. */
export const BACKUP = {
  key: KEY,
  sealKeyId: digestOf('key'),
  started: '2026-12-18T03:00:00Z',
  openbaoVersion: DEFAULT_OPENBAO_VERSION,
};

/** Changes the OpenBaoCluster by a merge patch, as a user does. */
export function change(kube: OperatorFixture, fields: object): void {
  kube.api.patch(OpenBaoClusters, { namespace: kube.namespace, name: 'bao' }, fields);
}

/** Lets a new cluster start without looking for backups. */
export function chooseEmptyStart(kube: OperatorFixture): void {
  change(kube, { metadata: { annotations: { [CHOSEN_BACKUP]: 'none' } } });
}

/** Reconciles until the search for the present state exists, and ends it. */
export async function find(
  kube: OperatorFixture,
  report: object = { verified: BACKUP },
  name = 'bao-find',
): Promise<void> {
  await kube.reconcile('bao');
  if (kube.get(Job, name) === undefined) kube.delete(Pod, `${name}-pod`);
  await kube.reconcile('bao');
  endJob(kube, name, report);
  await kube.reconcile('bao');
}

/** A new cluster whose search has ended. */
export async function searched(
  report?: object,
  spec: object = {},
  key: string | null = 'key',
): Promise<OperatorFixture> {
  const kube = new OperatorFixture();
  kube.putCluster('bao', merge(SPEC, spec));
  if (key !== null) kube.putSealKey('bao', key);
  await find(kube, report);
  return kube;
}

/** Lets the first member serve. */
export function serve(kube: OperatorFixture, data: 'placeholder' | 'real'): void {
  if (kube.get(PersistentVolumeClaim, 'data-bao-0') === undefined) kube.putVolume('bao', 'bao-0');
  kube.putMember('bao', 'bao-0', { ready: true, labels: { 'openbao-active': 'true' } });
  kube.openbao.serve(['bao-0']);
  if (data === 'placeholder') kube.openbao.request('POST', `sys/auth/${PLACEHOLDER_MOUNT}`, { type: 'userpass' });
  kube.openbao.override('bao-0', 'sys/health', { cluster_id: data });
}

/** A cluster whose placeholder serves. */
export async function started(): Promise<OperatorFixture> {
  const kube = await searched();
  serve(kube, 'placeholder');
  return kube;
}
