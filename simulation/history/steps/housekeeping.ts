import { expireCredentials, issueCredentials } from '../../openbao/credentials.ts';
import { mountAt } from '../../openbao/mounts.ts';
import { addNamespace, removeNamespaces } from '../../openbao/namespaces.ts';
import { administer, changeStorage, servingLeader } from '../../people/secrets.ts';
import type { Site } from '../../world/site.ts';
import { counted, oneOf, stepsFor } from '../step.ts';

const step = stepsFor<Site>();
const type = oneOf('ssh', 'approle');
const NOUNS = { approle: 'AppRole secret ID', ssh: 'one-time password' } as const;
/** The path of an engine into which nothing is written. */
const UNUSED = 'unused';

/** Entries that come and go without any loss for a user. */
export const HOUSEKEEPING_STEPS = [
  step('issueCredentials', {
    isOrdinary: true,
    // 80 are more than half of all entries.
    parameters: { type, count: oneOf(6, 80) },
    run(scene, { type: kind, count }) {
      const isDone = changeStorage(scene, (context) => issueCredentials(context, kind, count));
      return isDone ? `Applications get ${counted(count, NOUNS[kind])}.` : undefined;
    },
  }),
  step('credentialsExpire', {
    isOrdinary: true,
    isReaction: true,
    parameters: { type },
    run(scene, { type: kind }) {
      const isDone = changeStorage(scene, (context) => expireCredentials(context, kind));
      return isDone ? `All ${NOUNS[kind]}s expire.` : undefined;
    },
  }),
  step('addEmptyEngine', {
    isOrdinary: true,
    weight: 1,
    run(scene) {
      const leader = servingLeader(scene);
      const isDone = leader && administer(scene, leader, `POST sys/mounts/${UNUSED}`, { type: 'kv-v2' });
      return isDone ? `A person enables the engine ${UNUSED}/.` : undefined;
    },
  }),
  step('removeEmptyEngine', {
    isOrdinary: true,
    isReaction: true,
    weight: 1,
    run(scene) {
      const leader = servingLeader(scene);
      if (!leader?.replica || mountAt(leader.replica.entries, 'mounts', UNUSED) === undefined) return undefined;
      administer(scene, leader, `DELETE sys/mounts/${UNUSED}`);
      return `A person disables the engine ${UNUSED}/, which never had a secret.`;
    },
  }),
];

/**
 * Steps that create and remove empty namespaces. They are only for servers: a rehearsal in Kubernetes would send
 * requests into the namespace.
 */
export const NAMESPACE_STEPS = [
  step('addEmptyNamespace', {
    isOrdinary: true,
    weight: 1,
    run: (scene) =>
      changeStorage(scene, (context) => addNamespace(context)) ? 'A person creates a namespace.' : undefined,
  }),
  step('removeEmptyNamespaces', {
    isOrdinary: true,
    isReaction: true,
    weight: 1,
    run: (scene) =>
      changeStorage(scene, (context) => removeNamespaces(context))
        ? 'A person deletes the namespaces that nobody has used.'
        : undefined,
  }),
];
