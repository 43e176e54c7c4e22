import { describe, expect, test } from '@jest/globals';
import { Secret } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { labelsOf } from '../../../model/names.ts';
import { digestOf, LOADED } from '../../../seal-keys/keys.ts';
import { NOT_SAVED, SAVED } from '../../../seal-keys/saved.ts';
import { RebuiltCluster } from '../disk-check/testing/rebuilt-cluster.ts';

const REF = { namespace: 'team', name: 'bao-unseal-key' };

async function backedUp(spec = {}): Promise<RebuiltCluster> {
  const kube = await new RebuiltCluster().start(spec);
  kube.api.patch(Secret, REF, { metadata: { labels: labelsOf('bao', 'server') } });
  await kube.backUp();
  return kube;
}

const finalizers = (kube: RebuiltCluster) => kube.get(Secret, REF.name)?.metadata.finalizers ?? [];
const keyId = (kube: RebuiltCluster) => digestOf(Buffer.from(kube.get(Secret, REF.name)?.data?.key ?? '', 'base64'));

describe('KEYFILE-7: a seal key that only the cluster has', () => {
  test('makes backups not restorable, and leaves Ready and BackupHealthy alone', async () => {
    const kube = await backedUp();
    expect(kube.condition('BackupRestorable')).toMatchObject({ status: 'False', reason: 'SealKeyNotSaved' });
    expect([kube.condition('Ready')?.status, kube.condition('BackupHealthy')?.status]).toEqual(['True', 'True']);
    expect(kube.advice.attention).toMatchObject([
      { commands: ['kubectl openbao seal-key save bao --file=bao-seal-key.yaml'] },
    ]);
  });

  test('outlasts the deletion of its Secret', async () => {
    const kube = await backedUp();
    const id = keyId(kube);
    kube.api.delete(Secret, REF);
    await kube.live(2);
    expect(keyId(kube)).toBe(id);
  });

  test.each([
    ['it is saved', (id: string) => ({ annotations: { [SAVED]: id } })],
    ['its file is applied', () => ({ annotations: { [LOADED]: 'file' } })],
    ['Flux manages it', () => ({ labels: { 'kustomize.toolkit.fluxcd.io/name': 'secrets' } })],
  ])('is safe once %s', async (_, metadataFor) => {
    const kube = await backedUp();
    kube.api.patch(Secret, REF, { metadata: metadataFor(keyId(kube)) });
    await kube.live(1);
    expect([finalizers(kube), kube.condition('BackupRestorable')?.status]).toEqual([[], 'Unknown']);
  });

  test('is not safe if another key was saved, or it was loaded from a member', async () => {
    const kube = await backedUp();
    kube.api.patch(Secret, REF, { metadata: { annotations: { [SAVED]: '0badc0de', [LOADED]: 'now' } } });
    await kube.live(1);
    expect([finalizers(kube), kube.condition('BackupRestorable')?.status]).toEqual([[NOT_SAVED], 'False']);
  });

  test('has no finalizer with deletionPolicy Delete, and goes with its cluster', async () => {
    const kube = await backedUp();
    kube.change({ deletionPolicy: 'Delete' });
    await kube.live(1);
    expect([finalizers(kube), kube.condition('BackupRestorable')?.status]).toEqual([[], 'False']);
    kube.api.patch(Secret, REF, { metadata: { finalizers: [NOT_SAVED] } });
    kube.api.delete(OpenBaoClusters, kube.cluster.metadata);
    await kube.reconcile('bao');
    expect(kube.get(Secret, REF.name)).toBeUndefined();
  });

  test('keeps its finalizer while a cluster that was created again does not know its backups', async () => {
    const kube = await backedUp();
    kube.world.bucketNamed('backups').isDown = true;
    await kube.rebuild(kube.copies);
    await kube.live(6);
    expect(finalizers(kube)).toEqual([NOT_SAVED]);
  });

  test('has no finalizer while no backup needs it', async () => {
    const kube = await new RebuiltCluster().start({ backup: undefined });
    kube.api.patch(Secret, REF, { metadata: { labels: labelsOf('bao', 'server') } });
    await kube.live(1);
    expect(finalizers(kube)).toEqual([]);
  });
});
