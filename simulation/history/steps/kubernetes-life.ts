import * as fc from 'fast-check';
import { Pod } from '../../../src/kube/kinds.ts';
import { isReleased } from '../../kubernetes/objects.ts';
import type { Scene } from '../../model/scene.ts';
import { rootKeyIn } from '../../openbao/seal.ts';
import { setReclaimPolicy, volumesOf } from '../../people/disks.ts';
import { servingLeader, writeSecrets } from '../../people/secrets.ts';
import type { KubernetesSite } from '../../world/kubernetes-site.ts';
import type { ClusterSettings } from '../../world/manifest.ts';
import { NAMESPACE } from '../../world/site.ts';
import { MINUTE } from '../../world/world.ts';
import { counted, oneOf, stepsFor } from '../step.ts';

const step = stepsFor<KubernetesSite>();

function sealKeyOfData(scene: Scene): string | undefined {
  const entries = servingLeader(scene)?.replica?.entries;
  return entries && rootKeyIn(entries).id;
}

/** Applies the next version, and returns it. */
export function upgrade(site: KubernetesSite, strategy: ClusterSettings['strategy']): string {
  const version = site.cluster.version.replace(/\d+$/, (patch) => String(Number(patch) + 1));
  site.cluster = { ...site.cluster, version, strategy };
  site.apply();
  return version;
}

/** Changes of a cluster, and what happens to the operator meanwhile. */
export const KUBERNETES_LIFE_STEPS = [
  step('scale', {
    isOrdinary: true,
    weight: 1,
    run({ site }) {
      site.cluster = { ...site.cluster, replicas: site.cluster.replicas === 1 ? 3 : 1 };
      site.apply();
      return `A person scales the cluster to ${counted(site.cluster.replicas, 'member')}.`;
    },
  }),
  step('upgrade', {
    isOrdinary: true,
    weight: 1,
    parameters: { strategy: oneOf('RollingUpdate', 'BlueGreen') },
    run({ site }, { strategy }) {
      return `A person upgrades OpenBao to ${upgrade(site, strategy)}, with the strategy ${strategy}.`;
    },
  }),
  step('retireDisks', {
    isOrdinary: true,
    async run(scene) {
      const { site } = scene;
      if (servingLeader(scene) === undefined) return undefined;
      setReclaimPolicy(scene, volumesOf(scene), 'Retain');
      const version = upgrade(site, 'BlueGreen');
      await site.settle();
      setReclaimPolicy(
        scene,
        volumesOf(scene).filter((volume) => !isReleased(volume)),
        'Delete',
      );
      const leader = servingLeader(scene);
      if (leader !== undefined) scene.model.acknowledge(writeSecrets(scene, leader, 'secret', 1));
      await site.backUp();
      return (
        `A person upgrades OpenBao to ${version} blue/green, on storage that keeps the old disks. ` +
        'A secret is written, and a backup made.'
      );
    },
  }),
  step('evictMember', {
    isOrdinary: true,
    weight: 1,
    parameters: { member: oneOf(0, 1, 2) },
    run({ site: { kubernetes } }, { member }) {
      const pods = kubernetes.api.list(Pod, { namespace: NAMESPACE, labels: 'openbao-sealed' });
      const pod = pods[member % pods.length];
      return pod && `The pod ${kubernetes.api.delete(Pod, pod.metadata).metadata.name} is evicted.`;
    },
  }),
  step('rotateKey', {
    isOrdinary: true,
    parameters: { mislaysFile: fc.boolean() },
    async run(scene, { mislaysFile }) {
      const { site, model } = scene;
      const leaked = sealKeyOfData(scene);
      if (leaked === undefined) return undefined;
      const { exitCode } = await site.plugin(
        ['seal-key', 'rotate', `--file=${site.keys.nextPath()}`, '--yes'],
        {},
        5 * MINUTE,
      );
      const file = site.keys.collect();
      if (mislaysFile && file !== undefined) site.keys.mislaid.add(file);
      if (exitCode === 0) {
        model.leakedKeys.add(leaked);
        scene.reached('a rotation completes');
      }
      return (
        `The seal key ${leaked} has leaked. ` + `A person rotates it${mislaysFile ? ', and mislays the new file' : ''}.`
      );
    },
  }),
  step('restartOperator', {
    isOrdinary: true,
    async run({ site, world }) {
      await site.stopOperator(true);
      site.startOperator();
      await world.pass(6 * MINUTE);
      return 'The operator is restarted, and six minutes pass.';
    },
  }),
  step('operatorDown', {
    weight: 1,
    async run({ site }) {
      if (site.operator !== undefined) {
        await site.stopOperator(false);
        return 'The node of the operator dies.';
      }
      site.startOperator();
      return 'The operator runs again.';
    },
  }),
  step('operatorWillDie', {
    parameters: { writes: fc.integer({ min: 1, max: 40 }) },
    run({ site: { operator } }, { writes }) {
      operator?.dieAfter(writes);
      return operator && `The operator will be killed after ${counted(writes, 'more write')}.`;
    },
  }),
  step('cacheLags', {
    weight: 1,
    parameters: {
      kind: oneOf('Pod', 'Job', 'PersistentVolumeClaim', 'StatefulSet', 'OpenBaoCluster', 'OpenBaoRestore'),
      seconds: oneOf(2, 15),
    },
    run({ site }, { kind, seconds }) {
      site.kubernetes.watches.lag.set(kind, seconds * 1_000);
      return `The operator's cache of each ${kind} lags ${seconds} seconds behind.`;
    },
  }),
];
