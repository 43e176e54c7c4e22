import { mountAt } from '../../openbao/mounts.ts';
import { addNamespace, removeNamespaces } from '../../openbao/namespaces.ts';
import { addPrivateKey, deletePrivateKey } from '../../openbao/private-keys.ts';
import { administer, changeStorage, deleteSecrets, servingLeader, writeSecrets } from '../../people/secrets.ts';
import type { Site } from '../../world/site.ts';
import { MINUTE } from '../../world/world.ts';
import { counted, oneOf, stepsFor } from '../step.ts';
import { engine } from './data.ts';

const step = stepsFor<Site>();
const type = oneOf('transit', 'pki', 'ssh');

/** The path of the auth method that people log in with. */
const PEOPLE = 'staff';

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
  step('replacePrivateKey', {
    isReaction: true,
    weight: 1,
    parameters: { type },
    run(scene, { type: kind }) {
      const isDone =
        changeStorage(scene, (context) => deletePrivateKey(context, kind)) &&
        changeStorage(scene, (context) => addPrivateKey(context, kind));
      return isDone ? `A person deletes a key of the ${kind} engine by mistake, and creates another.` : undefined;
    },
  }),
  step('addAuthMethod', {
    isOrdinary: true,
    run(scene) {
      const leader = servingLeader(scene);
      const isDone =
        leader !== undefined &&
        administer(scene, leader, `POST sys/auth/${PEOPLE}`, { type: 'userpass' }) &&
        administer(scene, leader, `POST auth/${PEOPLE}/users/ann`, { password: 'ann' });
      return isDone ? `A person enables the auth method ${PEOPLE}/, with a user.` : undefined;
    },
  }),
  step('disableAuthMethod', {
    isOrdinary: true,
    isReaction: true,
    run(scene) {
      const leader = servingLeader(scene);
      if (!leader?.replica || mountAt(leader.replica.entries, 'auth', PEOPLE) === undefined) return undefined;
      administer(scene, leader, `DELETE sys/auth/${PEOPLE}`);
      return `A person disables the auth method ${PEOPLE}/.`;
    },
  }),
  step('addNamespace', {
    isOrdinary: true,
    weight: 1,
    run(scene) {
      const isDone = changeStorage(scene, (context) => addNamespace(context, true));
      return isDone ? 'A person creates a namespace with a policy.' : undefined;
    },
  }),
  step('removeNamespaces', {
    isOrdinary: true,
    isReaction: true,
    weight: 1,
    run(scene) {
      const isDone = changeStorage(scene, (context) => removeNamespaces(context, true));
      return isDone ? 'A person deletes the namespaces that have a policy.' : undefined;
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
