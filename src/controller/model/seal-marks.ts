import * as z from 'zod';
import { parseJson } from '../../base/json.ts';
import type { PersistentVolumeClaim } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import type { ReadContext } from './context.ts';
import { memberSets } from '../../model/names.ts';
import { isSetUp, volumesOf } from './volumes.ts';

/** Annotation of a volume: ID of the static seal key that encrypts the stored root key, as last known. */
export const SEALED_BY = 'openbao.org/sealed-by';
/** Annotation of a volume: JSON list of further keys that may encrypt the root key instead. */
export const OTHER_KEYS = 'openbao.org/other-seal-keys';
/** Annotation of a volume: backups that started before this time are no evidence of its key. Release 0.1.0 did not write it. */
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
  const all = dataVolumes(ctx).map(({ metadata }) => metadata.annotations ?? {});
  const others = all.flatMap((one) =>
    z
      .array(z.string())
      .catch([])
      .parse(parseJson(one[OTHER_KEYS] ?? '')),
  );
  const keys = [...all.flatMap((one) => one[SEALED_BY] ?? []), ...others];
  const since = all
    .flatMap((one) => one[KEYS_SINCE] ?? [])
    .toSorted()
    .at(-1);
  return { keys: [...new Set(keys)], since };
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

/** Evidence from the last backup; undefined if it is older than the marks, or its executor did not read the root key. */
export function rootKeyEvidence(
  { metadata, status }: ReadContext['cluster'],
  { since = metadata.creationTimestamp }: SealMarks,
): RootKeyEvidence | undefined {
  const backup = status?.backup?.lastSuccess;
  if (backup === undefined) return undefined;
  const { time, seconds = 0, sealKeyId, rootKeyRead } = backup;
  const key = backup.rootSealKeyId ?? (rootKeyRead === true ? sealKeyId : undefined);
  const isFresh = Date.parse(time) - seconds * 1_000 > Date.parse(since);
  return key !== undefined && isFresh ? { key, isCurrent: key === sealKeyId } : undefined;
}
