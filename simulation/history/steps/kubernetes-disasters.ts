import * as fc from 'fast-check';
import { choiceAnnotation, NO_BACKUP } from '../../../src/api/cluster/init-from.ts';
import { Namespace, type PersistentVolume, Secret } from '../../../src/kube/kinds.ts';
import type { Stored } from '../../../src/kube/object.ts';
import { OpenBaoClusters } from '../../../src/model/clusters.ts';
import type { InKubernetes } from '../../model/scene.ts';
import { saveSealKey } from '../../people/advice.ts';
import { claimsOf, createAgain, deleteClaims, untilGone } from '../../people/deletions.ts';
import { free, leaveFolders, setReclaimPolicy, volumesOf } from '../../people/disks.ts';
import type { KubernetesSite } from '../../world/kubernetes-site.ts';
import { CLUSTER, NAMESPACE } from '../../world/site.ts';
import { oneOf, stepsFor } from '../step.ts';

const step = stepsFor<KubernetesSite>();

async function loadKey({ site }: InKubernetes): Promise<void> {
  await site.plugin(['seal-key', 'load', site.keys.fileAtHand ?? '', `--for=${CLUSTER}`]);
}

/** Deletes the namespace. If the seal key holds that up, the person saves it, and the result says so. */
async function deleteNamespace(scene: InKubernetes): Promise<string> {
  const { api } = scene.site.kubernetes;
  const find = (): unknown => api.get(Namespace, { name: NAMESPACE });
  api.delete(Namespace, { name: NAMESPACE });
  await untilGone(scene, find);
  if (find() === undefined) return '';
  await saveSealKey(scene);
  await untilGone(scene, find);
  return ' It goes once the seal key is saved.';
}

/** Tells a cluster without `initFrom` to start without a backup, and says so. */
function startEmpty({ site }: InKubernetes): string {
  const { metadata } = site.resource ?? {};
  if (site.cluster.hasInitFrom || metadata === undefined) return '';
  const annotations = { [choiceAnnotation(metadata)]: NO_BACKUP };
  site.kubernetes.api.patch(OpenBaoClusters, metadata, { metadata: { annotations } });
  return ' They choose an empty start.';
}

/**
 * Which kept disks come back. `retired` ones had no claim any more. With `folders`, those of the last members return
 * under new volumes.
 */
type Return = 'all' | 'last' | 'retired' | 'folders';

/**
 * Makes kept disks available to new claims, and says how.
 * @param last the volumes that members had
 */
function bringBack(scene: InKubernetes, last: readonly Stored<PersistentVolume>[], what: Return = 'all'): string {
  const names = last.map(({ metadata }) => metadata.name);
  const own = volumesOf(scene).filter(({ metadata }) => names.includes(metadata.name));
  const retired = volumesOf(scene).filter(({ metadata }) => !names.includes(metadata.name));
  if (what === 'folders') {
    leaveFolders(scene, own);
    return ' as folders, which the storage gives to new claims with their names';
  }
  if (what === 'all' || retired.length === 0) {
    free(scene, volumesOf(scene));
    return ' and reserved again';
  }
  free(scene, what === 'last' ? own : retired);
  return `, and only the ${what} ones are reserved again`;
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
      return secret && `The Secret ${kubernetes.api.delete(Secret, secret.metadata).metadata.name} is deleted.`;
    },
  }),
  step('loseNamespace', {
    weight: 3,
    parameters: {
      keepsVolumes: fc.boolean(),
      loadsKey: oneOf('after', 'before', 'later'),
      losesDisk: oneOf(-1, -1, 0, 1),
      waits: fc.boolean(),
      returns: oneOf<Return>('all', 'last', 'retired', 'folders'),
    },
    async run(scene, { keepsVolumes, loadsKey, losesDisk, returns, waits }) {
      const { world, site, model } = scene;
      const { api } = site.kubernetes;
      const ofClaims = volumesOf(scene).filter(({ status }) => status?.phase === 'Bound');
      const lost = ofClaims.filter(({ spec }) => spec?.claimRef?.name === `data-${CLUSTER}-${losesDisk}`);
      const last = ofClaims.filter((volume) => !lost.includes(volume));
      setReclaimPolicy(scene, volumesOf(scene), keepsVolumes ? 'Retain' : 'Delete');
      setReclaimPolicy(scene, lost, 'Delete');
      if (!keepsVolumes) site.folders.clear();
      model.isDataGone = true;
      model.forgetDecisions();
      model.hasKeptDisks ||= keepsVolumes;
      const saved = await deleteNamespace(scene);
      await world.clock.run(1_000);
      const how = bringBack(scene, last, returns);
      api.create(Namespace, { metadata: { name: NAMESPACE } });
      if (loadsKey === 'before') await loadKey(scene);
      site.apply();
      const empty = waits ? '' : startEmpty(scene);
      if (loadsKey === 'after') await site.settle().then(() => loadKey(scene));
      const kept = `, but its volumes${lost.length === 0 ? '' : ` except that of member ${losesDisk}`} are kept${how}`;
      const key = {
        before: 'loads the key, and applies the manifest',
        after: 'applies the manifest, and loads the key',
        later: 'applies the manifest',
      };
      return `The namespace is lost${keepsVolumes ? kept : ''}.${saved} A person ${key[loadsKey]}.${empty}`;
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
      return 'A person deletes the cluster and its claims, applies it again, and loads the key, as the manual says.';
    },
  }),
];
