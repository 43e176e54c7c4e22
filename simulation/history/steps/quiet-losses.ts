import { addPrivateKey, deletePrivateKey } from '../../openbao/private-keys.ts';
import { changeStorage, deleteSecrets, servingLeader, writeSecrets } from '../../people/secrets.ts';
import type { Site } from '../../world/site.ts';
import { MINUTE } from '../../world/world.ts';
import { counted, oneOf, stepsFor } from '../step.ts';
import { engine } from './data.ts';

const step = stepsFor<Site>();
const type = oneOf('transit', 'pki', 'ssh');

/** The share of an engine that a runaway job deletes between two backups. Half would be noticed at once. */
const DELETED_SHARE = 0.4;

/**
 * Losses that halve nothing from one backup to the next. They are only for servers: a rehearsal in Kubernetes would
 * send requests to the engines with keys.
 */
export const QUIET_LOSS_STEPS = [
  step('addPrivateKey', {
    isOrdinary: true,
    weight: 3,
    parameters: { type },
    run(scene, { type: kind }) {
      const isDone = changeStorage(scene, (context) => addPrivateKey(context, kind));
      return isDone ? `A person creates a key in the ${kind} engine.` : undefined;
    },
  }),
  step('deletePrivateKey', {
    isReaction: true,
    parameters: { type },
    run(scene, { type: kind }) {
      const isDone = changeStorage(scene, (context) => deletePrivateKey(context, kind));
      return isDone ? `A person deletes a key of the ${kind} engine by mistake.` : undefined;
    },
  }),
  step('loseSlowly', {
    weight: 1,
    parameters: { engine, rounds: oneOf(2, 5) },
    async run(scene, { engine: path, rounds }) {
      const { world, site, model } = scene;
      const leader = servingLeader(scene);
      if (leader === undefined) return undefined;
      model.acknowledge(writeSecrets(scene, leader, path, 100));
      for (let round = 0; round < rounds; round += 1) {
        await site.backUp();
        await world.pass(MINUTE);
        const secrets = model.liveIn(path);
        if (servingLeader(scene) === leader)
          deleteSecrets(scene, leader, secrets.slice(0, Math.ceil(secrets.length * DELETED_SHARE)));
      }
      return `${path}/ gets 100 secrets. After each of ${counted(rounds, 'backup')}, a job deletes 40 % of them.`;
    },
  }),
];
