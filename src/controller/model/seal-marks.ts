import type { PersistentVolumeClaim } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { memberSets } from '../../model/names.ts';
import { markedKeys, OTHER_KEYS, SEALED_BY } from '../../seal-keys/volume-keys.ts';
import { isPastAndAfter } from './backup-runs.ts';
import type { ReadContext } from './context.ts';
import { isSetUp, volumesOf } from './volumes.ts';

/** Annotation of a volume: backups that started before this time are no evidence of its key. */
export const KEYS_SINCE = 'openbao.org/seal-keys-since';

/** The static seal keys that members need to open the data. */
export interface SealMarks {
  /** IDs, the last known one first. Empty if unknown. */
  readonly keys: readonly string[];
  /** See {@link KEYS_SINCE}. */
  readonly since?: string | undefined;
}

/** Volumes with data of a cluster, in both sets of a blue/green upgrade. */
export function dataVolumes({
  operator,
  names: { namespace, cluster },
}: Pick<ReadContext, 'operator' | 'names'>): Stored<PersistentVolumeClaim>[] {
  return memberSets(cluster)
    .flatMap((members) => volumesOf(operator, { namespace, cluster, members }))
    .filter(isSetUp);
}

/** The marks of all volumes together. */
export function readMarks(ctx: Pick<ReadContext, 'operator' | 'names'>): SealMarks {
  const volumes = dataVolumes(ctx);
  const since = volumes
    .flatMap(({ metadata }) => metadata.annotations?.[KEYS_SINCE] ?? [])
    .toSorted()
    .at(-1);
  return { keys: markedKeys(volumes), since };
}

/** The annotations for marks; null removes one. */
export function annotationsOf({ keys, since }: SealMarks): Record<string, string | null> {
  const [first = null, ...others] = new Set(keys);
  return {
    [SEALED_BY]: first,
    [OTHER_KEYS]: others.length === 0 ? null : JSON.stringify(others),
    [KEYS_SINCE]: since ?? null,
  };
}

/** What a backup shows about the stored root key. */
export interface RootKeyEvidence {
  /** ID of the seal key that encrypts it. */
  readonly key: string;
  /** Whether that was the current key of the members. */
  readonly isCurrent: boolean;
}

/** Evidence from the last backup; undefined if it may be older than the marks, or its root key names no seal key. */
export function rootKeyEvidence(
  { cluster: { metadata, status }, operator }: Pick<ReadContext, 'cluster' | 'operator'>,
  { since = metadata.creationTimestamp }: SealMarks,
): RootKeyEvidence | undefined {
  const backup = status?.backup?.lastSuccess;
  if (backup === undefined) return undefined;
  const { time, seconds = 0, sealKeyId, rootKeyRead } = backup;
  const key = backup.rootSealKeyId ?? (rootKeyRead === true ? sealKeyId : undefined);
  const isFresh = isPastAndAfter(Date.parse(time) - seconds * 1_000, Date.parse(since), operator.now());
  return key !== undefined && isFresh ? { key, isCurrent: key === sealKeyId } : undefined;
}
