import { describeKeyChanges, type KeyChange, stepsForKeys } from '../../api/key-changes.ts';
import { describeSteps } from '../../archive/describe-fit.ts';
import { withoutStop } from '../../base/failure.ts';
import { adminTokenHint } from '../openbao/admin-token.ts';
import type { RestoreObservation } from './observed.ts';

/** The message of a restore that has completed: what came back, and what is left to the user. */
export function completedMessage(seen: RestoreObservation): string {
  const { restore, cluster = '', hasAccess } = seen;
  const { key = 'the backup' } = restore.status ?? {};
  const sentences = [
    `restored ${key}`,
    'Log in again: users, policies and tokens are now the ones from the backup',
    ...[...keysAndSteps(seen), ...followUpIn(seen)].map(withoutStop),
  ];
  if (hasAccess === false)
    sentences.push(
      'The operator can no longer log in',
      adminTokenHint({ namespace: restore.metadata.namespace, cluster }),
    );
  return sentences.join('. ');
}

/** The steps that the Job has reported for a person, as sentences. */
export function followUpIn({ job }: RestoreObservation): string[] {
  return job?.outcome?.report?.followUp?.map((step) => `${withoutStop(step)}.`) ?? [];
}

/** What a rotation of the static seal key replaces. */
const ROTATED: ReadonlySet<KeyChange['key']> = new Set(['SealKey', 'RootKey', 'EncryptionKey']);
const ROTATES_AGAIN =
  'The earlier seal key, root key and encryption key have come back, and the operator now rotates them again';

/** The keys that a restore has put back, and the steps that are left to the user. */
function keysAndSteps({ restore: { status = {} }, external, rotatesAgain }: RestoreObservation): string[] {
  const { keys: all = { changes: [] }, steps = [], sealType } = status;
  const keys = rotatesAgain ? { ...all, changes: all.changes.filter(({ key }) => !ROTATED.has(key)) } : all;
  const product = external?.product;
  const ofServers = external ? describeSteps(steps, { backup: { sealType }, servers: { product } }) : [];
  return [
    ...(rotatesAgain ? [ROTATES_AGAIN] : []),
    ...describeKeyChanges(keys),
    ...(ofServers.length === 0 ? [] : ['The servers need these steps, unless you have done them', ...ofServers]),
    ...stepsForKeys(keys, product, sealType),
  ];
}
