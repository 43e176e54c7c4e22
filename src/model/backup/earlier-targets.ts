import type { ClusterStatus } from '../../api/cluster/status.ts';

type Status = NonNullable<ClusterStatus['backup']>;
type EarlierTarget = NonNullable<Status['earlierTargets']>[number];

/** Bounds the size of the status. */
const MAX_TARGETS = 3;

/** The earlier targets once `current` is the target. That of the status joins them if it had backups. */
export function earlierTargetsOf(status: Status, current: string): Status['earlierTargets'] {
  const { target, count = 0, recent, sealKeys, earlierTargets = [] } = status;
  const left =
    target === undefined || count === 0
      ? []
      : [{ target, count, latest: recent?.[0]?.key, sealKeyIds: sealKeys?.map(({ id }) => id) }];
  const earlier = [...left, ...earlierTargets].filter((each) => each.target !== current);
  return earlier.length === 0 ? undefined : earlier.slice(0, MAX_TARGETS);
}

/** An earlier target for people: `30 earlier backup(s) in s3://old, latest KEY, seal key 1215f4fd`. */
export function describeEarlierTarget({ target, count, latest, sealKeyIds }: EarlierTarget): string {
  return [
    `${count} earlier backup(s) in ${target}`,
    ...(latest === undefined ? [] : [`latest ${latest}`]),
    ...(sealKeyIds === undefined ? [] : [`seal key ${sealKeyIds.join(' and ')}`]),
  ].join(', ');
}
