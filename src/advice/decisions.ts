/**
 * The conditions that leave a decision about backups to a person. The operator and the plugin both describe them from
 * `status.backup`.
 */
import type { Condition, Finding } from '../api/condition.ts';
import { type BackupStatus, hasSeveralPredecessors, successorBackup } from '../health/history.ts';
import { BACKUPS_INTACT, isRecentLoss, type LostBackups } from '../health/intact.ts';
import type { ClusterPlace } from '../model/names.ts';
import { acceptanceOffer, KEEP_PRESENT_DATA } from './acceptance.ts';
import { action } from './actions.ts';
import { type Advice, conditionMessage } from './advice.ts';
import { type ExternalServers, stepsToReplaceData, wayForEmptyServers } from './on-external.ts';

/** The stored conditions of a cluster. */
type Known = readonly Pick<Condition, 'type'>[];

/**
 * Whether old backups are kept until the latest one is accepted.
 * @param accepted name of the accepted backup
 */
export function retentionFinding(
  status: BackupStatus,
  { namespace, cluster }: ClusterPlace,
  accepted: string | undefined,
): Finding[] {
  const type = 'RetentionHeld';
  const { retentionHeld, lastSuccess } = status;
  if (retentionHeld === undefined || retentionHeld.backup === accepted) {
    const message =
      retentionHeld === undefined
        ? 'no backup waits to be accepted'
        : `${retentionHeld.backup} was accepted: from the next backup on, ` +
          'only spec.backup.retention decides what is kept';
    return lastSuccess === undefined ? [] : [{ type, status: 'False', reason: 'NotHeld', message }];
  }
  const { reason, message: cause, backup, lastGood } = retentionHeld;
  const kept =
    lastGood === undefined
      ? 'No old backup is deleted until you accept this one'
      : `${lastGood} has the data from before, and is kept until you accept this one`;
  const offer = acceptanceOffer(status, { cluster, backup });
  const run = offer.givenUp ? 'run the last command' : 'run';
  const says =
    reason === 'SnapshotsMissing'
      ? `${cause}. If those backups are no longer needed, ${run}`
      : `${cause}. ${kept}. If its data is right, ${run}`;
  const message = conditionMessage({ says, ...offer }, namespace);
  return [{ type, status: 'True', reason, message }];
}

/** Whether backups of an earlier cluster with this name wait for a decision. */
export function predecessorFinding(
  status: BackupStatus,
  names: ClusterPlace,
  known: Known = [],
  servers?: ExternalServers,
): Finding[] {
  const type = 'PredecessorBackups';
  const choice =
    wayForEmptyServers(servers, status, names.cluster) ?? predecessorChoice(status, names.cluster, servers);
  if (choice !== undefined)
    return [{ type, status: 'True', reason: 'Undecided', message: conditionMessage(choice, names.namespace) }];
  const message = 'no backups of an earlier cluster wait for a decision';
  return known.some((one) => one.type === type) ? [{ type, status: 'False', reason: 'Settled', message }] : [];
}

/** The choice about a predecessor, if there is one: restore it, or keep the present data. */
export function predecessorChoice(
  status: BackupStatus,
  cluster: string,
  servers?: ExternalServers,
): Advice | undefined {
  const { predecessor } = status;
  if (predecessor === undefined) return undefined;
  const areSeveral = hasSeveralPredecessors(status);
  const backup = successorBackup(status);
  const says = describePredecessor(predecessor, areSeveral, servers);
  const named = areSeveral ? undefined : predecessor.backup;
  const steps = servers && stepsToReplaceData(servers, cluster, backup && named);
  const restoreIt = action('restore', { cluster, backup: named });
  // Keeping the present data accepts a backup of it, so there has to be one.
  const backUp = action('backUp', { cluster });
  if (backup === undefined)
    return { says, ...steps, actions: [...(steps?.actions ?? [restoreIt]), backUp], alternative: KEEP_PRESENT_DATA };
  const what =
    `all data of the earlier cluster${areSeveral ? 's' : ''}: ` +
    `retention may then delete ${predecessor.count} backup(s) of it`;
  const { givenUp = {}, ...offer } = acceptanceOffer(status, { cluster, backup }, steps?.actions ?? [restoreIt]);
  // The losses of a hold include the predecessor.
  const own = status.retentionHeld?.losses === undefined ? [{ what }] : [];
  return { says, ...steps, givenUp: { ...givenUp, losses: [...own, ...(givenUp.losses ?? [])] }, ...offer };
}

function describePredecessor(
  { count, time }: NonNullable<BackupStatus['predecessor']>,
  areSeveral: boolean,
  servers: ExternalServers | undefined,
): string {
  if (areSeveral) {
    return (
      'the bucket has backups of several earlier clusters with this name and other data. ' +
      'If this cluster should have the data of one, ' +
      'restore lists the backups to choose from. It needs the seal key of that cluster'
    );
  }
  return servers
    ? `the servers have another cluster ID than the backups in the bucket, the latest from ${time}. ` +
        'If they have lost their data, follow these steps'
    : `the bucket has ${count} backup(s) of an earlier cluster with this name and other data, the latest from ` +
        `${time}. If this cluster should have that data, restore it, which needs the seal key of that cluster`;
}

/** Whether backups have recently vanished or changed. A cluster that never lost one has no such condition. */
export function intactFinding(
  { lastLoss }: BackupStatus,
  { namespace, cluster }: ClusterPlace,
  now: Date,
  known: Known = [],
): Finding[] {
  const type = BACKUPS_INTACT;
  const intactSince = (when: string): Finding[] => [
    { type, status: 'True', reason: 'NoRecentLoss', message: `no backup has vanished or changed ${when}` },
  ];
  // The status forgets a loss when the target changes.
  if (lastLoss === undefined) return known.some((one) => one.type === type) ? intactSince('in this target') : [];
  if (!isRecentLoss(lastLoss, now)) return intactSince(`since ${lastLoss.time}`);
  const { overwritten, asOf } = lastLoss;
  const actions = asOf === undefined ? [] : [action('restore', { cluster, asOf })];
  const message = conditionMessage({ says: describeLoss(lastLoss), actions }, namespace);
  return [{ type, status: 'False', reason: overwritten === undefined ? 'Vanished' : 'Overwritten', message }];
}

/** What has happened to backups, and what to do. For a bucket with versions, the way to restore has to follow. */
export function describeLoss({ time, count, overwritten, asOf }: LostBackups): string {
  const losses = [
    ...(count > 0 ? [`${count} backup(s) vanished, and retention did not delete them`] : []),
    ...(overwritten === undefined ? [] : [`${overwritten} backup(s) were overwritten`]),
  ];
  const what =
    `${losses.join('; ')} (noticed at ${time}). ` +
    'Find out who did it, replace the credentials of the bucket, and back up';
  return asOf === undefined
    ? what
    : `${what}. The bucket has versions. Only if the cluster has lost data too, restore it`;
}
