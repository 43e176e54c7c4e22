import type { Condition } from '../../api/condition.ts';
import { shellWord } from '../../base/shell.ts';
import { acceptCommand } from '../../model/backup/history.ts';
import { partsOf } from '../../model/backup/login.ts';
import type { Member } from '../../model/members.ts';
import { missingSealKey } from '../../model/seal-keys.ts';
import { PATHS, UNSEAL_KEY_FILE } from '../../model/server-pod.ts';
import type { Advice, Subject } from './commands-by-reason.ts';
import type { ClusterState } from '../state/cluster-state.ts';

/** File for a seal key that is copied from a member. */
const RESCUED = 'rescued-seal-key';

/** How to save a seal key that is gone or wrong. What the Secret holds now comes first: the operator does not watch it. */
export function adviceOnSealKey(
  scene: ClusterState,
  members: readonly Member[],
  { kubectl, names }: Subject,
): Advice[] {
  const says = sealKeyProblem(scene, names.unsealKey);
  if (says === undefined) return [];
  const { pod = `${names.members}-0` } = members.find(({ ready }) => ready) ?? {};
  const exec = `${kubectl(`exec ${pod}`)} --`;
  // noclobber: a second attempt must not overwrite the key that the first one saved.
  const save = (command: string, file: string): string => `(umask 077; set -C; ${exec} ${command} > ${file})`;
  if (scene.sealKeys?.state === 'present') {
    // During a change of the key, the one that is needed may be in any file. Its SHA-256 begins with its ID.
    const all = save(`tar -chf - -C ${PATHS.unseal} .`, `${RESCUED}s.tar`);
    return [{ says, commands: [all, `${exec} sh -c 'sha256sum ${PATHS.unseal}/*'`] }];
  }
  const create = kubectl(
    `create secret generic ${names.unsealKey} --from-file=${UNSEAL_KEY_FILE}=${RESCUED}`,
  );
  const copy = save(`cat ${PATHS.unseal}/${UNSEAL_KEY_FILE}`, RESCUED);
  return [{ says, commands: [copy, `test -s ${RESCUED} && ${create}`] }];
}

function sealKeyProblem(
  { cluster: { status = {} }, sealKeys }: ClusterState,
  secret: string,
): string | undefined {
  const { conditions = [], backup } = status;
  const reported = conditions.find(({ reason }) => reason === 'SealKeyMissing');
  const lack = sealKeys === undefined ? reported?.message : missingSealKey(sealKeys, backup?.lastSuccess);
  return lack ?? conditions.find((condition) => isStalledByKey(condition, secret))?.message;
}

/** Whether a condition is `Stalled` and names the Secret of the seal key. */
export function isStalledByKey({ type, reason, message }: Condition, secret: string): boolean {
  return type === 'Stalled' && reason === 'NeedsAttention' && message.includes(secret);
}

/** Where retention is held: the ways to get the data back come before the command that accepts its loss. */
export function adviceOnRetention(
  { cluster: { status } }: ClusterState,
  held: Condition | undefined,
  { kubectl, names: { cluster } }: Subject,
): Advice[] {
  if (held?.status !== 'True') return [];
  const { message, backup, lastGood } = status?.backup?.retentionHeld ?? {};
  if (backup === undefined) return [{ says: partsOf(held.message).description, commands: [] }];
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

/** Where the bucket has backups of an earlier cluster with the same name. */
export function adviceOnPredecessor(
  { cluster: { status } }: ClusterState,
  found: Condition | undefined,
  { kubectl, names: { cluster } }: Subject,
): Advice[] {
  const { backup } = status?.backup?.predecessor ?? {};
  if (found?.status !== 'True' || backup === undefined) return [];
  const commands = [
    `openbao restore ${cluster} --backup=${shellWord(backup)}`,
    acceptCommand(cluster, backup),
  ];
  return [{ says: partsOf(found.message).description, commands: commands.map(kubectl) }];
}
