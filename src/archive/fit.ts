/** Does this backup fit these servers? Restores, `initFrom` and rehearsals all ask here, before anything is sent. */
import type { Product } from '../api/product.ts';
import type { RestoreStep } from '../api/restore.ts';
import { isOlder, minorOf } from '../base/version.ts';

/** A backup, or the servers that are to take it. What is unknown is undefined, and never a reason to refuse. */
export interface Side {
  readonly product?: Product | undefined;
  readonly version?: string | undefined;
  readonly sealType?: string | undefined;
  /** Of a Shamir seal: the threshold and the number of its unseal keys, as in `3/5`. */
  readonly shares?: string | undefined;
  /** Each cluster with a Shamir seal has unseal keys of its own. */
  readonly clusterId?: string | undefined;
}

/** A backup, with the seal keys that have signed its checksums and that encrypt its root key. */
export interface BackupSide extends Side {
  readonly sealKeyId?: string | undefined;
  readonly rootSealKeyId?: string | undefined;
}

/** Servers, with all their seal keys. */
export interface ServerSide extends Side {
  readonly sealKeyIds?: readonly string[] | undefined;
}

/** Why a backup does not fit. */
export type Misfit =
  | 'OpenBaoIntoVault'
  | 'VaultIntoOpenBao'
  | 'NewerVersion'
  | 'OtherSealType'
  | 'OtherUnsealKeys'
  | 'SealKeyMissing'
  | 'RootKeyMissing';

/** No, because; or yes, with what a person has to do on each server afterwards, in this order. */
export type Fit =
  | { readonly fits: false; readonly reason: Misfit }
  | { readonly fits: true; readonly steps: readonly RestoreStep[] };

/** The servers accept both without an error. Vault then has no secrets engine, and OpenBao stays sealed at its next start. */
const NEVER_WAIVED: readonly Misfit[] = ['OpenBaoIntoVault', 'RootKeyMissing'];

const SHAMIR = 'shamir';

/** Seals that record their own name in a backup. A plugin may be configured under any name. */
const BUILT_IN = new Set([
  'static',
  'transit',
  'awskms',
  'gcpckms',
  'azurekeyvault',
  'alicloudkms',
  'ocikms',
]);

/** Whether servers can take a backup. */
export function fitOf(
  backup: BackupSide,
  servers: ServerSide,
  { isForced }: { readonly isForced: boolean },
): Fit {
  const reason = [
    programMisfit(backup, servers),
    sealMisfit(backup, servers),
    keyMisfit(backup, servers),
  ].find((found) => found !== undefined && (!isForced || NEVER_WAIVED.includes(found)));
  if (reason !== undefined) return { fits: false, reason };
  return { fits: true, steps: isForced ? stepsAfter(backup, servers) : [] };
}

/** No server refuses the data of another product or of a newer version. The versions of OpenBao and Vault are not comparable. */
function programMisfit(backup: Side, servers: Side): Misfit | undefined {
  if (backup.product === 'openbao' && servers.product === 'vault') return 'OpenBaoIntoVault';
  if (backup.product === 'vault' && servers.product === 'openbao') return 'VaultIntoOpenBao';
  const isComparable = (backup.product ?? 'openbao') === servers.product;
  return isComparable && isOlder(minorOf(servers.version), minorOf(backup.version))
    ? 'NewerVersion'
    : undefined;
}

function sealMisfit(backup: Side, servers: Side): Misfit | undefined {
  if (hasOtherSealType(backup, servers)) return 'OtherSealType';
  const hasOtherKeys = differ(backup.clusterId, servers.clusterId) || differ(backup.shares, servers.shares);
  return backup.sealType === SHAMIR && servers.sealType === SHAMIR && hasOtherKeys
    ? 'OtherUnsealKeys'
    : undefined;
}

function hasOtherSealType({ sealType: one }: Side, { sealType: other }: Side): boolean {
  if (one === undefined || other === undefined || one === other) return false;
  return [one, other].includes(SHAMIR) || (BUILT_IN.has(one) && BUILT_IN.has(other));
}

const differ = (one: string | undefined, other: string | undefined): boolean =>
  one !== undefined && other !== undefined && one !== other;

function keyMisfit({ sealKeyId, rootSealKeyId }: BackupSide, { sealKeyIds }: ServerSide): Misfit | undefined {
  const lacks = (id: string | undefined): boolean => id !== undefined && sealKeyIds?.includes(id) === false;
  if (lacks(sealKeyId)) return 'SealKeyMissing';
  return lacks(rootSealKeyId) ? 'RootKeyMissing' : undefined;
}

/** A server keeps the type of its seal and the number of shares in memory, and refuses the right keys until it restarts. */
function stepsAfter(backup: Side, servers: Side): RestoreStep[] {
  if (!hasOtherSealType(backup, servers)) {
    if (backup.sealType !== SHAMIR || servers.sealType !== SHAMIR) return [];
    return backup.shares !== undefined && backup.shares === servers.shares
      ? ['Unseal']
      : ['Restart', 'Unseal'];
  }
  if (backup.sealType === SHAMIR) return ['Restart', 'Migrate'];
  return servers.sealType === SHAMIR ? ['AddSeal', 'Restart'] : ['AddDisabledSeal', 'Restart', 'Migrate'];
}

/** Servers, by what the active one reports. It cannot be asked for its seal keys. */
export function serverSideOf(
  { product, version, clusterId }: Side,
  {
    type,
    hasRecoveryKeys,
    shares,
  }: { readonly type: string; readonly hasRecoveryKeys: boolean } & Pick<Side, 'shares'>,
): ServerSide {
  return { product, version, clusterId, sealType: knownSealType(type, hasRecoveryKeys), shares };
}

/**
 * The type of a seal as a server or a manifest names it; undefined if that is not its real one.
 * @param isAutomatic whether there is a sign of auto-unseal. Vault before 1.15 reports the type of the recovery keys, which is `shamir`
 */
export function knownSealType(type: string, isAutomatic: boolean): string | undefined {
  return type === 'unknown' || (type === SHAMIR && isAutomatic) ? undefined : type;
}
