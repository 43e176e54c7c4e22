import type { UnusableSecret } from '../../api/cluster/status.ts';
import type { Condition } from '../../api/condition.ts';
import { shellWord } from '../../base/shell.ts';
import { acceptCommand, isInherited, predecessorCommands } from '../../health/history.ts';
import { withoutCommands } from '../../model/backup-login.ts';
import type { Member } from '../../model/members.ts';
import { missingSealKey } from '../../seal-keys/keys.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { SEAL_KEY_FIELD, type Advice, type Subject } from './subject.ts';

/** The command that puts a seal key into its Secret: from a file, or else from a member. */
export function loadKeyCommand({ kubectl, names }: Subject, ...file: readonly string[]): string {
  return kubectl(['openbao seal-key load', ...file, `--for=${names.cluster}`].join(' '));
}

/** Advice on a seal key that is gone or wrong. */
export function adviceOnSealKey(state: ClusterState, members: readonly Member[], subject: Subject): Advice[] {
  const says = sealKeyProblem(state);
  if (says === undefined) return [];
  const fromFile = loadKeyCommand(subject, 'FILE');
  if (hasInheritedBackup(state) && hasSealSecret(state) && stalledByKey(state) === undefined)
    return [
      { says, commands: [fromFile, subject.kubectl(`openbao backup ${subject.names.cluster} --wait`)] },
    ];
  const mayServe = members.some(({ serves }) => serves) || state.unseen.includes('pods');
  if (!mayServe) return [{ says, commands: [fromFile] }];
  // Members may have received the wrong key too.
  return [{ says, commands: [loadKeyCommand(subject), ...(hasSealSecret(state) ? [fromFile] : [])] }];
}

function hasInheritedBackup({ cluster: { status } }: ClusterState): boolean {
  return isInherited(status?.backup ?? {}, status?.initFrom?.backup);
}

/** Why the seal key is gone or wrong. The Secret takes precedence over the conditions, which may lag. */
export function sealKeyProblem(state: ClusterState): string | undefined {
  const { cluster, sealKeys } = state;
  const { conditions = [], backup } = cluster.status ?? {};
  const problem =
    typeof sealKeys === 'object'
      ? missingSealKey(sealKeys, backup?.lastSuccess, hasInheritedBackup(state))
      : conditions.find(({ reason }) => reason === 'SealKeyMissing')?.message;
  return problem ?? stalledByKey(state)?.message;
}

/** The condition `Stalled`, if the Secret of the seal key causes it. */
export function stalledByKey(state: ClusterState): Condition | undefined {
  if (unusableSealSecret(state) === undefined) return undefined;
  const { conditions = [] } = state.cluster.status ?? {};
  return conditions.find(({ type, reason }) => type === 'Stalled' && reason === 'NeedsAttention');
}

/** Whether the operator's status asks for a seal key, for the data or for the backup of `spec.initFrom`. */
export function reportsMissingKey(cluster: ClusterState['cluster']): boolean {
  const isAwaited = cluster.status?.conditions?.some((one) => one.type === 'Initialized' && awaitsKey(one));
  return isAwaited === true || unusableSealSecret({ cluster }) !== undefined;
}

/** Whether the condition `Initialized` waits for a seal key. */
export function awaitsKey({ reason }: Condition): boolean {
  return reason === 'SealKeyMissing' || reason === 'WrongSealKey';
}

function unusableSealSecret({ cluster }: Pick<ClusterState, 'cluster'>): UnusableSecret | undefined {
  return cluster.status?.unusableSecrets?.find(({ field }) => field === SEAL_KEY_FIELD);
}

/** Whether the Secret has a key, although not the right one. */
function hasSealSecret(state: ClusterState): boolean {
  if (typeof state.sealKeys === 'object') return state.sealKeys.state === 'present';
  const { exists = false, missingKeys = [] } = unusableSealSecret(state) ?? {};
  return exists && missingKeys.length === 0;
}

/** Advice on held retention. The commands that recover the data come before the one that accepts its loss. */
export function adviceOnRetention(
  { cluster: { status } }: ClusterState,
  held: Condition | undefined,
  { kubectl, names: { cluster } }: Subject,
): Advice[] {
  if (held?.status !== 'True') return [];
  const { message = held.reason, backup, lastGood } = status?.backup?.retentionHeld ?? {};
  if (backup === undefined) return [{ says: withoutCommands(held.message), commands: [] }];
  const accept = acceptCommand(cluster, backup);
  const { says, commands } =
    held.reason === 'SnapshotsMissing'
      ? adviceOnMissingBackups(message)
      : adviceOnLostData(message, lastGood, cluster);
  return [{ says, commands: [...commands, accept].map(kubectl) }];
}

function adviceOnMissingBackups(message: string): Advice {
  const fix =
    'Find out what deletes them, such as a lifecycle rule. Run the command if they are no longer needed.';
  return { says: `Backups are missing: ${message}. ${fix}`, commands: [] };
}

function adviceOnLostData(message: string, lastGood: string | undefined, cluster: string): Advice {
  const source = lastGood === undefined ? '--before=TIME' : `--backup=${shellWord(lastGood)}`;
  const says =
    `Retention is held: ${message}. If data was lost, recover a folder or an engine, or restore everything, from ` +
    `${lastGood ?? 'a backup before the loss'}. Run the last command only if the present data is right: it lets retention delete the old data.`;
  const commands = [
    `openbao recover PATH/ ${cluster} --recursive ${source}`,
    `openbao restore ${cluster} ${source}`,
  ];
  return { says, commands };
}

/** Advice on backups of an earlier cluster with the same name. */
export function adviceOnPredecessor(
  state: ClusterState,
  found: Condition | undefined,
  subject: Subject,
): Advice[] {
  const { kubectl, names } = subject;
  const commands = predecessorCommands(state.cluster.status?.backup ?? {}, names.cluster).map(kubectl);
  if (found?.status !== 'True' || commands.length === 0) return [];
  const says = withoutCommands(found.message);
  const lacking = lackingKeys(state).join(' or ');
  if (lacking === '') return [{ says, commands }];
  return [
    {
      says: `${says.replace(/[.:]$/, '')}. Backups need the seal key ${lacking}, which this cluster does not have: load its file before a restore.`,
      commands: [loadKeyCommand(subject, 'FILE'), ...commands],
    },
  ];
}

/** A hint on older backups whose key is not in the Secret. It may have been removed on purpose. */
export function hintOnEarlierKeys(state: ClusterState, subject: Subject): Advice[] {
  const lacking = lackingKeys(state).join(' or ');
  const hasPredecessor = predecessorCommands(state.cluster.status?.backup ?? {}, '').length > 0;
  if (lacking === '' || hasPredecessor || sealKeyProblem(state) !== undefined) return [];
  const says = `Older backups need the seal key ${lacking}, which this cluster does not have. To restore them, load its file:`;
  return [{ says, commands: [loadKeyCommand(subject, 'FILE')] }];
}

/** IDs of the keys that backups need and the Secret lacks. */
function lackingKeys({ cluster, sealKeys }: ClusterState): string[] {
  if (typeof sealKeys !== 'object' || sealKeys.state !== 'present') return [];
  const needed = cluster.status?.backup?.sealKeys ?? [];
  return needed.map(({ id }) => id).filter((id) => !sealKeys.ids.includes(id));
}
