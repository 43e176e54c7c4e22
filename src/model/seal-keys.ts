import type { ClusterSpec } from '../api/cluster/spec.ts';
import type { BackupMade } from './backup/history.ts';
import type { ClusterContext } from '../controller/model/context.ts';
import { digestOf, readSealKey, sealKeyIds } from '../controller/model/secrets.ts';

/** The seal keys that a restore would have. */
export type SealKeys =
  /** In a key service, or with servers that others run. They cannot be checked. */
  | { readonly state: 'elsewhere' }
  /** The Secret of a static seal is gone or empty. */
  | { readonly state: 'missing' }
  | { readonly state: 'present'; readonly ids: readonly string[] };

/**
 * The seal keys of a cluster.
 * @param fromSecret ID of the key in its Secret; undefined or empty if there is none
 */
export function sealKeysOf(spec: ClusterSpec, fromSecret: string | undefined): SealKeys {
  if (spec.external !== undefined || spec.unseal.type !== 'static') return { state: 'elsewhere' };
  return fromSecret ? { state: 'present', ids: sealKeyIds(spec, fromSecret) } : { state: 'missing' };
}

/** Reads the seal keys of a cluster whose Secrets were not read in this reconcile. */
export async function readSealKeys(ctx: ClusterContext): Promise<SealKeys> {
  const key = ctx.spec.external === undefined ? await readSealKey(ctx) : undefined;
  return sealKeysOf(ctx.spec, key && digestOf(key));
}

const RESTART_NONE = 'Restart no member: running members may have the only copy';

/** Why the keys would not open a backup, with the fix; undefined if they would, or cannot be checked. */
export function missingSealKey(keys: SealKeys, backup: BackupMade | undefined): string | undefined {
  if (keys.state === 'elsewhere') return undefined;
  if (keys.state === 'missing') {
    return (
      `backups need the seal key, but the cluster has none: its Secret is gone or empty. ${RESTART_NONE}. Apply your copy of the ` +
      'Secret, or copy the key from a running member as the manual shows under "The Secret with the seal key is gone"'
    );
  }
  const { key = '', sealKeyId, rootSealKeyId } = backup ?? {};
  const lacking = [...new Set([sealKeyId, rootSealKeyId])].filter((id) => id && !keys.ids.includes(id));
  if (lacking.length === 0) return undefined;
  const fix =
    rootSealKeyId !== undefined && lacking.includes(rootSealKeyId)
      ? `Key ${rootSealKeyId} still encrypts the root key, so new backups need it too: set it as previous_key in spec.unseal.config`
      : 'Put the key back as the manual shows under "The Secret holds another seal key". To replace it, follow the manual under "Change the seal key"';
  return `${key} needs seal key ${lacking.join(' and ')}, but the cluster has ${keys.ids.join(' and ')}. ${RESTART_NONE}. ${fix}`;
}
