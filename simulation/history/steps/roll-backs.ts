import * as fc from 'fast-check';
import type { InKubernetes } from '../../model/scene.ts';
import { rollBack, type RollBackTrouble } from '../../people/roll-back.ts';
import { servingLeader, writeSecrets } from '../../people/secrets.ts';
import type { KubernetesSite } from '../../world/kubernetes-site.ts';
import { counted, oneOf, stepsFor } from '../step.ts';
import { upgrade } from './kubernetes-life.ts';

const step = stepsFor<KubernetesSite>();

/** The writes of a roll-back of three members from its record on, and one more. */
export const ROLL_BACK_WRITES = 16;

/** Whether the cluster is healthy, and no fault of the store is in the way of a backup or a restore. */
async function isWell(scene: InKubernetes): Promise<boolean> {
  const { world, site, ask } = scene;
  const { bucket, nextTrouble } = site;
  if (bucket.isDown || bucket.isFull || !world.mayBackups('write', 'list', 'read')) return false;
  if (nextTrouble !== undefined || servingLeader(scene) === undefined) return false;
  return (await ask.status())?.state === 'healthy';
}

/** An upgrade that is taken back. */
export const ROLL_BACK_STEPS = [
  step('rollBack', {
    weight: 1,
    parameters: {
      strategy: oneOf('RollingUpdate', 'BlueGreen'),
      stopsAfter: fc.integer({ min: 0, max: ROLL_BACK_WRITES }),
      how: oneOf<RollBackTrouble['how']>('kill', 'Ctrl-C'),
      isSynced: fc.boolean(),
    },
    async run(scene, { strategy, ...trouble }) {
      const { site, model } = scene;
      const { cluster } = site;
      if (!(await isWell(scene))) return undefined;
      const version = upgrade(site, strategy);
      await site.settle();
      const leader = servingLeader(scene);
      if (leader?.settings.version !== version) return `A person upgrades OpenBao to ${version}, which does not end.`;
      model.acknowledge(writeSecrets(scene, leader, 'secret', 1));
      await rollBack(scene, cluster.version, trouble);
      const { stopsAfter, how, isSynced } = trouble;
      const stop = ` The command gets a ${how} after ${counted(stopsAfter, 'write')}, and the person follows status.`;
      const sync = isSynced ? ' beside a sync from Git' : '';
      return `A person upgrades OpenBao to ${version}, and rolls back${sync}.${stopsAfter === 0 ? '' : stop}`;
    },
  }),
];
