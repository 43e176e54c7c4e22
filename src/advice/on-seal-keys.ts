import type { UnusableSecret } from '../api/cluster/status.ts';
import type { RotationStatus } from '../api/cluster/unseal-rotation.ts';
import type { Condition } from '../api/condition.ts';
import { isInherited } from '../health/history.ts';
import { namesOf } from '../model/names.ts';
import { hasUnsavedKey, KEY_NOT_SAVED, keyFileOf, missingSealKey } from '../seal-keys/keys.ts';
import { isFinal } from '../seal-keys/rotation.ts';
import { type Action, action } from './actions.ts';
import type { Advice } from './advice.ts';
import { conditionOf, type ObservedCluster, type Subject } from './subject.ts';

/** `field` of the {@link UnusableSecret} with the seal key. */
export const SEAL_KEY_FIELD = 'spec.unseal';

/** Puts the seal key of a saved file into its Secret. */
export function loadKeyFile({ names: { cluster } }: Subject): Action {
  return action('loadSealKey', { cluster, fromFile: true });
}

/** Advice on a seal key that is gone or wrong. */
export function adviceOnSealKey(subject: Subject): Advice[] {
  const says = sealKeyProblem(subject);
  if (says === undefined) return [];
  const { sealKeys, members, unseen } = subject;
  const { cluster } = subject.names;
  const { exists = false, missingKeys = [] } = unusableSealSecret(subject) ?? {};
  const hasWrongKey = typeof sealKeys === 'object' ? sealKeys.state === 'present' : exists && missingKeys.length === 0;
  const fromFile = loadKeyFile(subject);
  if (hasInheritedBackup(subject) && hasWrongKey && stalledBySealKey(subject) === undefined)
    return [{ says, actions: [fromFile, action('backUp', { cluster })] }];
  const mayServe = members.some(({ serves }) => serves) || unseen.includes('pods');
  if (!mayServe) return [{ says, actions: [fromFile] }, ...(hasWrongKey ? adviceOnLostKey(subject) : [])];
  const fromMember = action('loadSealKey', { cluster });
  // Members may have received the wrong seal key too.
  return [{ says, actions: hasWrongKey ? [fromMember, fromFile] : [fromMember] }];
}

/** Advice on a seal key that only the cluster has. The Secret takes precedence over the condition, which may lag. */
export function adviceOnUnsavedKey(subject: Subject): Advice[] {
  const {
    sealKeys,
    names: { cluster },
  } = subject;
  const isReported = conditionOf(subject, 'BackupRestorable')?.reason === 'SealKeyNotSaved';
  const isUnsaved = typeof sealKeys === 'object' ? hasUnsavedKey(sealKeys) : isReported;
  const save = action('saveSealKey', { cluster, file: keyFileOf(cluster) });
  return isUnsaved ? [{ says: `${KEY_NOT_SAVED}:`, actions: [save] }] : [];
}

/** The way on if no file opens the disks, such as those of a cluster whose generated key was never saved. */
function adviceOnLostKey(subject: Subject): Advice[] {
  const { names, status } = subject;
  if (stalledBySealKey(subject) === undefined || (status.backup?.count ?? 0) === 0) return [];
  const says =
    'Only if that seal key is lost for good, start from a backup that another file opens, ' +
    'without what was written since: ' +
    'create the cluster again. This keeps all disks:';
  return [{ says, actions: [action('createClusterAgain', { cluster: names.cluster, keepsDisks: true })] }];
}

function hasInheritedBackup({ cluster: { status } }: ObservedCluster): boolean {
  return isInherited(status?.backup ?? {}, status?.initFrom?.backup);
}

/** Why the seal key is gone or wrong. The Secret takes precedence over the conditions, which may lag. */
export function sealKeyProblem(observed: ObservedCluster): string | undefined {
  const { cluster, sealKeys } = observed;
  const { conditions = [], backup } = cluster.status ?? {};
  const problem =
    typeof sealKeys === 'object'
      ? missingSealKey(namesOf(cluster), sealKeys, backup?.lastSuccess, hasInheritedBackup(observed))
      : conditions.find(({ reason }) => reason === 'SealKeyMissing')?.message;
  return problem ?? stalledBySealKey(observed)?.message;
}

/** The condition `Stalled`, if the Secret of the seal key causes it. */
export function stalledBySealKey(observed: Pick<ObservedCluster, 'cluster'>): Condition | undefined {
  const stalled = conditionOf(observed, 'Stalled');
  return unusableSealSecret(observed) && stalled?.reason === 'NeedsAttention' ? stalled : undefined;
}

/** Whether the operator's status asks for a seal key, for the data or for the backup of `spec.initFrom`. */
export function reportsMissingKey(cluster: ObservedCluster['cluster']): boolean {
  return awaitsSealKey(conditionOf({ cluster }, 'Initialized')) || unusableSealSecret({ cluster }) !== undefined;
}

/** Whether the condition `Initialized` waits for a seal key. */
export function awaitsSealKey(init: Condition<'Initialized'> | undefined): boolean {
  return init?.reason === 'SealKeyMissing' || init?.reason === 'WrongSealKey';
}

function unusableSealSecret({ cluster }: Pick<ObservedCluster, 'cluster'>): UnusableSecret | undefined {
  return cluster.status?.unusableSecrets?.find(({ field }) => field === SEAL_KEY_FIELD);
}

/** The IDs of the seal keys that backups need and the Secret lacks, for a sentence; undefined if there are none. */
export function lackingSealKeys({ status, sealKeys }: Subject): string | undefined {
  if (typeof sealKeys !== 'object' || sealKeys.state !== 'present') return undefined;
  const needed = status.backup?.sealKeys?.map(({ id }) => id) ?? [];
  return needed.filter((id) => !sealKeys.ids.includes(id)).join(' or ') || undefined;
}

/** A hint on older backups whose seal key is not in the Secret. It may have been removed on purpose. */
export function hintOnEarlierSealKeys(subject: Subject): Advice[] {
  const lacking = lackingSealKeys(subject);
  const isAdvised = (subject.status.backup?.predecessor ?? sealKeyProblem(subject)) !== undefined;
  if (lacking === undefined || isAdvised) return [];
  const says =
    `Older backups need the seal key ${lacking}, which this cluster does not have. ` +
    'To restore them, load its file:';
  return [{ says, actions: [loadKeyFile(subject)] }];
}

/** The rotation that has not ended. A failed one has changed the seal key, and counts until a rehearsal has passed. */
export function unfinishedRotation({ status }: Subject): RotationStatus | undefined {
  const { sealKeyRotation: rotation, backup } = status;
  if (rotation === undefined || rotation.phase === 'Completed') return undefined;
  const isRehearsed = Date.parse(backup?.rehearsal?.time ?? '') > Date.parse(rotation.started);
  return rotation.phase === 'Failed' && isRehearsed ? undefined : rotation;
}

/** How far a rotation is, and how to follow it. */
export function adviceOnRotation({ phase, from, to, message }: RotationStatus, { names }: Subject): Advice {
  return {
    says: `The rotation of the seal key from ${from} to ${to} is in the phase ${phase}: ${message}`,
    actions: [action(isFinal(phase) ? 'showBackupLog' : 'rotateSealKey', { cluster: names.cluster })],
  };
}
