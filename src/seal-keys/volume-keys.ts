import * as z from 'zod';
import { parseJson } from '../base/json.ts';
import type { PersistentVolumeClaim } from '../kube/kinds.ts';

/** Annotation of a volume: ID of the static seal key that encrypts the stored root key, as last known. */
export const SEALED_BY = 'openbao.org/sealed-by';
/** Annotation of a volume: JSON list of further keys that may encrypt the root key instead. */
export const OTHER_KEYS = 'openbao.org/other-seal-keys';

const idsSchema = z.array(z.string()).catch([]);

/** IDs of the static seal keys that the data on these volumes may need, the last known one first. */
export function markedKeys(claims: readonly PersistentVolumeClaim[]): string[] {
  const all = claims.map(({ metadata }) => metadata?.annotations ?? {});
  const others = all.flatMap((one) => idsSchema.parse(parseJson(one[OTHER_KEYS] ?? '[]')));
  return [...new Set([...all.flatMap((one) => one[SEALED_BY] ?? []), ...others])];
}
