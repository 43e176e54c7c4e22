import * as fc from 'fast-check';
import { Namespace, PersistentVolumeClaim, Pod, Secret } from '../../../kube/kinds.ts';
import type { KubeObject } from '../../../kube/object.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { OpenBaoRestores } from '../../../model/restores.ts';
import { isTerminating, PersistentVolume } from '../../kubernetes/objects.ts';
import type { Scene } from '../../model/scene.ts';
import { type KubernetesSite, PRODUCTION } from '../../world/kubernetes-site.ts';
import { CLUSTER, NAMESPACE } from '../../world/site.ts';
import { MINUTE } from '../../world/world.ts';
import { oneOf, stepsFor } from '../step.ts';

const step = stepsFor<KubernetesSite>();
type InKubernetes = Scene<KubernetesSite>;

const claimsOf = ({ site }: InKubernetes): string[] =>
  site.kubernetes.api
    .list(PersistentVolumeClaim, { namespace: NAMESPACE })
    .map(({ metadata }) => metadata.name);

/** Deletes claims and the pods that mount them. The data is gone unless a volume is retained, or another member has it. */
async function deleteClaims(scene: InKubernetes, claims: readonly string[]): Promise<void> {
  const { api } = scene.site.kubernetes;
  for (const name of claims) {
    api.delete(PersistentVolumeClaim, { namespace: NAMESPACE, name });
    const pod = api.get(Pod, { namespace: NAMESPACE, name: name.replace(/^data-/, '') });
    if (pod !== undefined) api.delete(Pod, pod.metadata);
  }
  await scene.world.clock.run(2_000);
}

/** Waits for a deletion. If finalizers hold it up, the person removes them. */
async function untilGone({ world, site }: InKubernetes, find: () => unknown): Promise<void> {
  if (await world.clock.run(5 * MINUTE, () => find() === undefined)) return;
  const { api } = site.kubernetes;
  for (const kind of [OpenBaoClusters, OpenBaoRestores]) {
    for (const { metadata } of api.list<KubeObject>(kind).filter(isTerminating))
      api.patch<KubeObject>(kind, metadata, { metadata: { finalizers: null } });
  }
  await world.clock.run(5 * MINUTE, () => find() === undefined);
}

async function loadKey({ site }: InKubernetes): Promise<void> {
  await site.plugin(['seal-key', 'load', site.keys.fileAtHand ?? '', `--for=${CLUSTER}`]);
}

/** What destroys parts of a cluster, and how people bring it back by the manual. */
export const KUBERNETES_DISASTER_STEPS = [
  step('loseVolume', {
    parameters: { member: oneOf(0, 1, 2) },
    async run(scene, { member }) {
      const { site, model } = scene;
      const claims = claimsOf(scene);
      const claim = claims[member % claims.length];
      if (claim === undefined) return undefined;
      await deleteClaims(scene, [claim]);
      model.isDataGone ||= !site.disks().some((disk) => model.isOn(disk));
      return `The claim ${claim} and its pod are deleted.`;
    },
  }),
  step('loseAllVolumes', {
    async run(scene) {
      if (claimsOf(scene).length === 0) return undefined;
      scene.model.isDataGone = true;
      await deleteClaims(scene, claimsOf(scene));
      return 'All volumes are lost.';
    },
  }),
  step('loseKeySecret', {
    weight: 1,
    run({ site: { kubernetes } }) {
      const secret = kubernetes.api.get(Secret, { namespace: NAMESPACE, name: `${CLUSTER}-unseal-key` });
      return (
        secret && `The Secret ${kubernetes.api.delete(Secret, secret.metadata).metadata.name} is deleted.`
      );
    },
  }),
  step('loseNamespace', {
    weight: 3,
    parameters: {
      keepsVolumes: fc.boolean(),
      loadsKey: oneOf('after', 'before', 'later'),
      losesDisk: oneOf(-1, -1, 0, 1),
    },
    async run(scene, { keepsVolumes, loadsKey, losesDisk }) {
      const { world, site, model } = scene;
      const { api } = site.kubernetes;
      const changeVolumes = (spec: object): void => {
        for (const { metadata } of api.list(PersistentVolume))
          api.patch(PersistentVolume, metadata, { spec });
      };
      changeVolumes({ persistentVolumeReclaimPolicy: keepsVolumes ? 'Retain' : 'Delete' });
      const lost = api.get(PersistentVolumeClaim, {
        namespace: NAMESPACE,
        name: `data-${CLUSTER}-${losesDisk}`,
      })?.spec?.volumeName;
      if (lost !== undefined)
        api.patch(PersistentVolume, { name: lost }, { spec: { persistentVolumeReclaimPolicy: 'Delete' } });
      Object.assign(model, { isDataGone: true, orders: [] });
      model.hasKeptDisks ||= keepsVolumes;
      api.delete(Namespace, { name: NAMESPACE });
      await untilGone(scene, () => api.get(Namespace, { name: NAMESPACE }));
      await world.clock.run(1_000);
      changeVolumes({ claimRef: { uid: null }, persistentVolumeReclaimPolicy: 'Delete' });
      api.create(Namespace, { metadata: { name: NAMESPACE } });
      if (loadsKey === 'before') await loadKey(scene);
      site.apply();
      if (loadsKey === 'after') await site.settle().then(() => loadKey(scene));
      const kept = `, but its volumes${lost === undefined ? '' : ` except that of member ${losesDisk}`} are kept and reserved again`;
      const key = {
        before: 'loads the key, and applies the manifest',
        after: 'applies the manifest, and loads the key',
        later: 'applies the manifest',
      };
      return `The namespace is lost${keepsVolumes ? kept : ''}. A person ${key[loadsKey]}.`;
    },
  }),
  step('createAgain', {
    isReaction: true,
    weight: 3,
    async run(scene) {
      const { site, model } = scene;
      const { api } = site.kubernetes;
      if (!model.isDataGone || site.resource === undefined) return undefined;
      model.orders = [];
      api.delete(OpenBaoClusters, PRODUCTION);
      await untilGone(scene, () => site.resource);
      await deleteClaims(scene, claimsOf(scene));
      site.cluster = { ...site.cluster, hasInitFrom: true };
      site.apply();
      await loadKey(scene);
      return 'A person deletes the cluster and its claims, applies it with initFrom, and loads the key, as the manual says.';
    },
  }),
];
