import { expect } from '@jest/globals';
import { PersistentVolume, PersistentVolumeClaim, Pod, StatefulSet } from '../../../src/kube/kinds.ts';
import type { Stored } from '../../../src/kube/object.ts';
import { isReady } from '../../../src/model/members.ts';
import { isTerminating } from '../objects.ts';
import { type Scenarios, type Stage, verdictOn } from './stage.ts';
import { CLAIM, podOf, podSpec, statefulSetOf } from './workloads.ts';

const REVISION = 'controller-revision-hash';
const BOUND_BY_CONTROLLER = 'pv.kubernetes.io/bound-by-controller';

const claimOf = ({ ref }: Stage, ordinal = 0): Stage['ref'] => ({
  ...ref,
  name: `data-${ref.name}-${ordinal}`,
});

/** Waits until a pod of the scenario's StatefulSet is ready, and is not the one from before. */
function member(stage: Stage, ordinal = 0, before?: Stored<Pod>): Promise<Stored<Pod>> {
  const isNew = (pod: Stored<Pod>): boolean => isReady(pod) && pod.metadata.uid !== before?.metadata.uid;
  return stage.untilIs(Pod, stage.named(String(ordinal)), isNew);
}

/** The volume of the first member. */
async function volumeOf(stage: Stage): Promise<{ readonly name: string }> {
  const { spec } = await stage.untilIs(
    PersistentVolumeClaim,
    claimOf(stage),
    ({ status }) => status?.phase === 'Bound',
  );
  return { name: spec?.volumeName ?? '' };
}

/** StatefulSets, claims and volumes. */
export const STATEFUL_SETS: Scenarios = {
  async 'a StatefulSet gives each pod a claim, which stays when the pod or the set goes'(stage) {
    const { client, ref, labels } = stage;
    const set = await client.create(StatefulSet, statefulSetOf(stage, { replicas: 2 }));
    const { name } = stage.named('1');
    expect(await member(stage, 1)).toMatchObject({
      metadata: {
        labels: {
          ...labels,
          'statefulset.kubernetes.io/pod-name': name,
          'apps.kubernetes.io/pod-index': '1',
        },
        ownerReferences: [{ uid: set.metadata.uid, controller: true }],
      },
      spec: { hostname: name, subdomain: ref.name },
    });
    const { status } = await stage.untilIs(StatefulSet, ref, (one) => one.status?.readyReplicas === 2);
    expect(status).toMatchObject({ replicas: 2, observedGeneration: 1 });
    await client.scale(StatefulSet, ref, 1);
    await stage.untilGone(Pod, stage.named('1'));
    await client.delete(StatefulSet, ref);
    await stage.untilGone(Pod, stage.named('0'));
    const claims = await client.list(PersistentVolumeClaim, stage.selection);
    expect(claims.map(({ metadata }) => metadata.name)).toEqual([claimOf(stage).name, claimOf(stage, 1).name]);
    for (const claim of claims) {
      expect(isTerminating(claim)).toBe(false);
      expect(claim).toMatchObject({
        metadata: { annotations: { [BOUND_BY_CONTROLLER]: 'yes' } },
        spec: { volumeName: `pvc-${claim.metadata.uid}` },
      });
    }
  },

  async 'a new template reaches a pod only when that is deleted, and the pod keeps its volume'(stage) {
    const { client, ref } = stage;
    await client.create(StatefulSet, statefulSetOf(stage));
    const old = await member(stage);
    const volume = await volumeOf(stage);
    await client.patch(StatefulSet, ref, { spec: { template: { metadata: { annotations: { a: '1' } } } } });
    const { status } = await stage.untilIs(StatefulSet, ref, (set) => set.status?.observedGeneration === 2);
    expect(status?.updateRevision).toMatch(new RegExp(`^${ref.name}-\\w+$`));
    expect(status?.updateRevision).not.toBe(old.metadata.labels?.[REVISION]);
    expect((await member(stage)).metadata).toMatchObject({
      uid: old.metadata.uid,
      labels: old.metadata.labels,
    });
    await client.delete(Pod, old.metadata);
    expect((await member(stage, 0, old)).metadata).toMatchObject({
      labels: { [REVISION]: status?.updateRevision },
      annotations: { a: '1' },
    });
    expect(await volumeOf(stage)).toEqual(volume);
  },

  async 'with the policy Delete, the claims and their volumes go with the StatefulSet'(stage) {
    const { client, ref } = stage;
    await client.create(StatefulSet, statefulSetOf(stage));
    const volume = await volumeOf(stage);
    for (const whenDeleted of ['Delete', 'Retain', 'Delete']) {
      await client.patch(StatefulSet, ref, {
        spec: { persistentVolumeClaimRetentionPolicy: { whenDeleted } },
      });
      const owner = whenDeleted === 'Delete' ? 'StatefulSet' : undefined;
      await stage.untilIs(
        PersistentVolumeClaim,
        claimOf(stage),
        ({ metadata }) => metadata.ownerReferences?.[0]?.kind === owner,
      );
    }
    await client.delete(StatefulSet, ref);
    await stage.untilGone(PersistentVolume, volume);
    expect(await client.get(PersistentVolumeClaim, claimOf(stage))).toBeUndefined();
  },

  async 'a StatefulSet that is created again adopts the pods that the old one has left'(stage) {
    const { client, ref } = stage;
    await client.create(StatefulSet, statefulSetOf(stage));
    const pod = await member(stage);
    await client.delete(StatefulSet, ref, { dependents: 'Orphan' });
    await stage.untilGone(StatefulSet, ref);
    const { uid } = (await client.create(StatefulSet, statefulSetOf(stage))).metadata;
    const adopted = await stage.untilPod(({ metadata }) => metadata.ownerReferences?.[0]?.uid === uid);
    expect(adopted.metadata.uid).toBe(pod.metadata.uid);
    const { status } = await stage.untilIs(StatefulSet, ref, (set) => set.status?.replicas === 1);
    expect(status?.updateRevision).toBe(pod.metadata.labels?.[REVISION]);
  },

  async 'a StatefulSet with a further claim creates no pod behind one that lacks it'(stage) {
    const { client, ref } = stage;
    await client.create(StatefulSet, statefulSetOf(stage, { replicas: 2 }));
    const first = await member(stage);
    const second = await member(stage, 1);
    await client.delete(StatefulSet, ref, { dependents: 'Orphan' });
    await stage.untilGone(StatefulSet, ref);
    const volumeClaimTemplates = ['data', 'audit'].map((name) => ({ metadata: { name }, spec: CLAIM }));
    await client.create(StatefulSet, statefulSetOf(stage, { replicas: 2, volumeClaimTemplates }));
    await client.delete(Pod, second.metadata);
    await stage.untilGone(Pod, stage.named('1'));
    await stage.idle();
    expect(await client.get(Pod, stage.named('1'))).toBeUndefined();
    await client.delete(Pod, first.metadata);
    const { spec } = await stage.untilIs(Pod, stage.named('1'), () => true);
    expect(spec?.volumes?.map(({ name }) => name)).toContain('audit');
  },

  async 'a deleted claim stays while its pod does, and the next pod gets an empty volume'(stage) {
    const { client } = stage;
    await client.create(StatefulSet, statefulSetOf(stage));
    const pod = await member(stage);
    const volume = await volumeOf(stage);
    await client.delete(PersistentVolumeClaim, claimOf(stage));
    await stage.idle();
    expect((await client.get(PersistentVolumeClaim, claimOf(stage)))?.metadata).toMatchObject({
      deletionTimestamp: expect.any(String),
      finalizers: ['kubernetes.io/pvc-protection'],
    });
    await client.delete(Pod, pod.metadata);
    await member(stage, 0, pod);
    expect(await volumeOf(stage)).not.toEqual(volume);
    await stage.untilGone(PersistentVolume, volume);
  },

  async 'a retained volume is released with its claim, and bound again once it forgets the UID'(stage) {
    const { client, ref } = stage;
    await client.create(StatefulSet, statefulSetOf(stage));
    const volume = await volumeOf(stage);
    await client.patch(PersistentVolume, volume, { spec: { persistentVolumeReclaimPolicy: 'Retain' } });
    try {
      await client.scale(StatefulSet, ref, 0);
      await client.delete(PersistentVolumeClaim, claimOf(stage));
      const { spec } = await stage.untilIs(PersistentVolume, volume, ({ status }) => status?.phase === 'Released');
      expect(spec?.claimRef).toMatchObject({ ...claimOf(stage), uid: expect.any(String) });
      await client.patch(PersistentVolume, volume, {
        spec: { claimRef: { uid: null, resourceVersion: null } },
      });
      await stage.untilIs(PersistentVolume, volume, ({ status }) => status?.phase === 'Available');
      await client.scale(StatefulSet, ref, 1);
      expect(await volumeOf(stage)).toEqual(volume);
      const claim = await client.get(PersistentVolumeClaim, claimOf(stage));
      expect(claim?.metadata.annotations?.[BOUND_BY_CONTROLLER]).toBe('yes');
    } finally {
      // Otherwise it would outlast the namespace.
      await client.patch(PersistentVolume, volume, { spec: { persistentVolumeReclaimPolicy: 'Delete' } });
    }
  },

  async 'a claim is bound only for a pod, and a pod is not scheduled without its claim'(stage) {
    const { client, ref } = stage;
    const unused = stage.named('unused');
    await client.create(PersistentVolumeClaim, { metadata: unused, spec: CLAIM });
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: ref.name } }];
    await client.create(Pod, podOf(stage, podSpec({}, { volumes })));
    const waiting = await stage.untilPod(({ status }) => status?.conditions !== undefined);
    expect(waiting.status?.conditions).toMatchObject([
      {
        type: 'PodScheduled',
        status: 'False',
        reason: 'Unschedulable',
        message: expect.stringContaining(`persistentvolumeclaim "${ref.name}" not found`),
      },
    ]);
    await client.create(PersistentVolumeClaim, { metadata: ref, spec: CLAIM });
    await stage.untilPod(isReady);
    expect((await client.get(PersistentVolumeClaim, unused))?.status?.phase).toBe('Pending');
    const otherClass = client.patch(PersistentVolumeClaim, ref, { spec: { storageClassName: 'other' } });
    expect(await verdictOn(otherClass)).toBe('422 Invalid');
  },
};
