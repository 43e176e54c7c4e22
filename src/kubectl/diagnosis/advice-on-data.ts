import type { UnusableSecret } from '../../api/cluster/status.ts';
import type { Condition } from '../../api/condition.ts';
import { shellWord } from '../../base/shell.ts';
import { acceptCommand, predecessorCommands } from '../../model/backup/history.ts';
import { withoutCommands } from '../../model/backup/login.ts';
import type { Member } from '../../model/members.ts';
import { missingSealKey } from '../../model/seal-keys.ts';
import { PATHS, UNSEAL_KEY_FILE } from '../../model/server-pod.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { SEAL_KEY_FIELD, type Advice, type Subject } from './subject.ts';

/** File for a seal key that is copied from a member. */
const RESCUED = 'rescued-seal-key';

/** Advice on saving a seal key that is gone or wrong. */
export function adviceOnSealKey(
  state: ClusterState,
  members: readonly Member[],
  { kubectl, names }: Subject,
): Advice[] {
  const says = sealKeyProblem(state);
  if (says === undefined) return [];
  const { pod = `${names.members}-0` } = members.find(({ ready }) => ready) ?? {};
  const exec = `${kubectl(`exec ${pod}`)} --`;
  // noclobber: a second attempt must not overwrite the key that the first one saved.
  const save = (command: string, file: string): string => `(umask 077; set -C; ${exec} ${command} > ${file})`;
  if (hasSealSecret(state)) {
    // During a change of the key, the one that is needed may be in any file. Its SHA-256 begins with its ID.
    const all = save(`tar -chf - -C ${PATHS.unseal} .`, `${RESCUED}s.tar`);
    return [{ says, commands: [all, `${exec} sh -c 'sha256sum ${PATHS.unseal}/*'`] }];
  }
  const create = kubectl(
    `create secret generic ${names.unsealKey} --from-file=${UNSEAL_KEY_FILE}=${RESCUED}`,
  );
  const copy = save(`cat ${PATHS.unseal}/${UNSEAL_KEY_FILE}`, RESCUED);
  const patch = kubectl(`patch secret ${names.unsealKey} --patch-file=/dev/stdin`);
  const store = unusableSealSecret(state)?.exists
    ? `${create} --dry-run=client --output=json | ${patch}`
    : create;
  return [{ says, commands: [copy, `test -s ${RESCUED} && ${store}`] }];
}

/** Why the seal key is gone or wrong. The Secret takes precedence over the conditions, which may lag. */
export function sealKeyProblem(state: ClusterState): string | undefined {
  const { cluster, sealKeys } = state;
  const { conditions = [], backup } = cluster.status ?? {};
  const problem =
    typeof sealKeys === 'object'
      ? missingSealKey(sealKeys, backup?.lastSuccess)
      : conditions.find(({ reason }) => reason === 'SealKeyMissing')?.message;
  return problem ?? stalledByKey(state)?.message;
}

/** The condition `Stalled`, if the Secret of the seal key causes it. */
export function stalledByKey(state: ClusterState): Condition | undefined {
  if (unusableSealSecret(state) === undefined) return undefined;
  const { conditions = [] } = state.cluster.status ?? {};
  return conditions.find(({ type, reason }) => type === 'Stalled' && reason === 'NeedsAttention');
}

function unusableSealSecret({ cluster }: ClusterState): UnusableSecret | undefined {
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
  const { message, backup, lastGood } = status?.backup?.retentionHeld ?? {};
  if (backup === undefined) return [{ says: withoutCommands(held.message), commands: [] }];
  const source = lastGood === undefined ? '--before=TIME' : `--backup=${shellWord(lastGood)}`;
  const says =
    `Retention is held: ${message ?? held.reason}. If data was lost, recover single secrets or restore everything from ` +
    `${lastGood ?? 'a backup before the loss'}. Run the last command only if the present data is right: it lets retention delete the old data.`;
  const commands = [
    `openbao recover PATH ${cluster} ${source}`,
    `openbao restore ${cluster} ${source}`,
    acceptCommand(cluster, backup),
  ];
  return [{ says, commands: commands.map(kubectl) }];
}

/** Advice on backups of an earlier cluster with the same name. */
export function adviceOnPredecessor(
  { cluster: { status } }: ClusterState,
  found: Condition | undefined,
  { kubectl, names: { cluster } }: Subject,
): Advice[] {
  const commands = predecessorCommands(status?.backup ?? {}, cluster);
  if (found?.status !== 'True' || commands.length === 0) return [];
  return [{ says: withoutCommands(found.message), commands: commands.map(kubectl) }];
}
