import type { ClusterStatus } from '../api/cluster/status.ts';
import { backupName } from '../history/acceptance.ts';

type Status = NonNullable<ClusterStatus['backup']>;
type EarlierTarget = NonNullable<Status['earlierTargets']>[number];

/** The most earlier targets that the status keeps, which bounds its size. */
const MAX_TARGETS = 3;

/** The earlier targets once `current` is the target. That of the status joins them if it had backups, with its hold. */
export function earlierTargetsOf(status: Status, current: string): Status['earlierTargets'] {
  const { retentionHeld } = status;
  const left = summaryOf(status).map((summary) => ({ ...summary, ...(retentionHeld && { retentionHeld }) }));
  const all = [...left, ...(status.earlierTargets ?? [])];
  const earlier = all.filter(({ target }) => target !== current);
  return earlier.length === 0 ? undefined : earlier.slice(0, MAX_TARGETS);
}

/**
 * The status without the hold of an earlier target whose backup is accepted. The offer to accept a later one did not
 * show its losses.
 */
export function withoutAcceptedHolds(status: Status, accepted: string | undefined): Status {
  if (status.earlierTargets === undefined || accepted === undefined) return status;
  const earlierTargets = status.earlierTargets.map(({ retentionHeld, ...rest }) =>
    retentionHeld === undefined || backupName(retentionHeld.backup) === backupName(accepted)
      ? rest
      : { ...rest, retentionHeld },
  );
  return { ...status, earlierTargets };
}

/** The target of a status, if it has backups. Credentials that may only write know the last one, and no count. */
function summaryOf({ target, count, recent = [], lastSuccess, sealKeys }: Status): EarlierTarget[] {
  if (target === undefined || count === 0) return [];
  if (count !== undefined)
    return [{ target, count, latest: recent[0]?.key, sealKeyIds: sealKeys?.map(({ id }) => id) }];
  if (lastSuccess === undefined) return [];
  const { key, sealKeyId } = lastSuccess;
  return [{ target, latest: key, sealKeyIds: sealKeyId === undefined ? undefined : [sealKeyId] }];
}

/** An earlier target for people: `30 earlier backup(s) in s3://old, latest KEY, seal key 1215f4fd`. */
export function describeEarlierTarget({ target, count, latest, sealKeyIds }: EarlierTarget): string {
  return [
    `${count === undefined ? 'earlier backups' : `${count} earlier backup(s)`} in ${target}`,
    ...(latest === undefined ? [] : [`latest ${latest}`]),
    ...(sealKeyIds === undefined ? [] : [`seal key ${sealKeyIds.join(' and ')}`]),
  ].join(', ');
}
