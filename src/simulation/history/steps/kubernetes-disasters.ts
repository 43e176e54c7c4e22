import * as fc from 'fast-check';
import { Namespace, PersistentVolumeClaim, Secret } from '../../../kube/kinds.ts';
import { PersistentVolume } from '../../kubernetes/objects.ts';
import type { Scene } from '../../model/scene.ts';
import { claimsOf, createAgain, deleteClaims, untilGone } from '../../people/deletions.ts';
import type { KubernetesSite } from '../../world/kubernetes-site.ts';
import { CLUSTER, NAMESPACE } from '../../world/site.ts';
import { oneOf, stepsFor } from '../step.ts';

const step = stepsFor<KubernetesSite>();
type InKubernetes = Scene<KubernetesSite>;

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
      if (!model.isDataGone || site.resource === undefined) return undefined;
      await createAgain(scene);
      await loadKey(scene);
      return 'A person deletes the cluster and its claims, applies it with initFrom, and loads the key, as the manual says.';
    },
  }),
];
