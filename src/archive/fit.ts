/** Does this backup fit these servers? Restores, `initFrom` and rehearsals all ask here, before anything is sent. */
import type { Product } from '../api/product.ts';
import type { RestoreStep } from '../api/restore.ts';
import { isOlder, minorOf } from '../base/version.ts';

/** A backup, or the servers that are to take it. What is unknown is undefined, and never a reason to refuse. */
export interface FitSide {
  readonly product?: Product | undefined;
  readonly version?: string | undefined;
  readonly sealType?: string | undefined;
  /** Of a Shamir seal: the threshold and the number of its unseal keys, as in `3/5`. */
  readonly shares?: string | undefined;
  /** OpenBao's ID of the cluster. Each cluster with a Shamir seal has unseal keys of its own. */
  readonly clusterId?: string | undefined;
}

/** A backup, with the seal keys that have signed its checksums and that encrypt its root key. */
export interface BackupSide extends FitSide {
  readonly sealKeyId?: string | undefined;
  readonly rootSealKeyId?: string | undefined;
  /** Whether its unseal keys are shares of the root key itself, as Vault made them before 1.3. */
  readonly hasLegacySeal?: boolean | undefined;
  /** Set if it is known to have other unseal keys than the servers, although it is of their cluster. */
  readonly isFromBeforeRekey?: boolean | undefined;
}

/** Servers, with all their seal keys. */
export interface ServerSide extends FitSide {
  readonly sealKeyIds?: readonly string[] | undefined;
}

/** Why a backup does not fit. */
export type Misfit =
  | 'OpenBaoIntoVault'
  | 'VaultIntoOpenBao'
  | 'NewerVersion'
  | 'LegacySeal'
  | 'OtherSealType'
  | 'OtherUnsealKeys'
  | 'SealKeyMissing'
  | 'RootKeyMissing';

/**
 * Whether a backup fits. If not, it has the reason. If so, it has all that force has waived, and the steps that a
 * person has to do on each server afterwards, in their order.
 */
export type Fit =
  | { readonly fits: false; readonly reason: Misfit }
  | { readonly fits: true; readonly waived: readonly Misfit[]; readonly steps: readonly RestoreStep[] };

/**
 * The misfits that force does not waive. The servers accept such a backup without an error. Vault then has no secrets
 * engine, and OpenBao stays sealed at its next start.
 */
const NEVER_WAIVED: readonly Misfit[] = ['OpenBaoIntoVault', 'LegacySeal', 'RootKeyMissing'];

const SHAMIR = 'shamir';

/** Seals that record their own name in a backup. A plugin may be configured under any name. */
const BUILT_IN = new Set(['static', 'transit', 'awskms', 'gcpckms', 'azurekeyvault', 'alicloudkms', 'ocikms']);

/** Whether servers can take a backup. */
export function fitOf(backup: BackupSide, servers: ServerSide, { isForced }: { readonly isForced: boolean }): Fit {
  const misfits = [
    backup.hasLegacySeal === true && servers.product === 'openbao' ? 'LegacySeal' : undefined,
    programMisfit(backup, servers),
    sealMisfit(backup, servers),
    keyMisfit(backup, servers),
  ].filter((found): found is Misfit => found !== undefined);
  const reason = misfits.find((found) => !isForced || NEVER_WAIVED.includes(found));
  if (reason !== undefined) return { fits: false, reason };
  return { fits: true, waived: misfits, steps: stepsAfter(backup, servers, isForced) };
}

/**
 * The misfit of a backup of another product or of a newer version, whose data no server refuses by itself. The versions
 * of OpenBao and Vault are not comparable.
 */
function programMisfit(backup: FitSide, servers: FitSide): Misfit | undefined {
  if (backup.product === 'openbao' && servers.product === 'vault') return 'OpenBaoIntoVault';
  if (backup.product === 'vault' && servers.product === 'openbao') return 'VaultIntoOpenBao';
  const isComparable = (backup.product ?? 'openbao') === servers.product;
  return isComparable && isOlder(minorOf(servers.version), minorOf(backup.version)) ? 'NewerVersion' : undefined;
}

function sealMisfit(backup: BackupSide, servers: FitSide): Misfit | undefined {
  if (hasOtherSealType(backup, servers)) return 'OtherSealType';
  const hasOtherKeys =
    backup.isFromBeforeRekey === true ||
    differ(backup.clusterId, servers.clusterId) ||
    differ(backup.shares, servers.shares);
  return backup.sealType === SHAMIR && servers.sealType === SHAMIR && hasOtherKeys ? 'OtherUnsealKeys' : undefined;
}

/** Whether it is certain that the two have seals of different types. */
export function hasOtherSealType({ sealType: one }: FitSide, { sealType: other }: FitSide): boolean {
  if (one === undefined || other === undefined || one === other) return false;
  return [one, other].includes(SHAMIR) || (BUILT_IN.has(one) && BUILT_IN.has(other));
}

/** Whether both are known, and are not equal. */
export const differ = (one: string | undefined, other: string | undefined): boolean =>
  one !== undefined && other !== undefined && one !== other;

function keyMisfit({ sealKeyId, rootSealKeyId }: BackupSide, { sealKeyIds }: ServerSide): Misfit | undefined {
  const lacks = (id: string | undefined): boolean => id !== undefined && sealKeyIds?.includes(id) === false;
  if (lacks(sealKeyId)) return 'SealKeyMissing';
  return lacks(rootSealKeyId) ? 'RootKeyMissing' : undefined;
}

/**
 * What a person has to do on each server after a restore. A server keeps its seal, its keys and the name of its cluster
 * in memory. Until it restarts it may refuse the right keys, or stay unsealed with data that its keys do not open. So
 * if there are any steps, they include a restart, as a sandbox does.
 */
function stepsAfter(backup: FitSide, servers: FitSide, isForced: boolean): RestoreStep[] {
  if (!isForced) return differ(backup.clusterId, servers.clusterId) ? ['Restart'] : [];
  if (!hasOtherSealType(backup, servers))
    return [backup.sealType, servers.sealType].includes(SHAMIR) ? ['Restart', 'Unseal'] : ['Restart'];
  if (backup.sealType === SHAMIR) return ['Restart', 'Migrate'];
  return servers.sealType === SHAMIR ? ['AddSeal', 'Restart'] : ['AddDisabledSeal', 'Restart', 'Migrate'];
}

/** Whether the servers stay sealed until a person has done these steps. A restart alone can wait until they serve. */
export function needsUnsealing(steps: readonly RestoreStep[]): boolean {
  return steps.some((step) => step !== 'Restart');
}

/** Servers, by what the active one reports. It cannot be asked for its seal keys. */
export function serverSideOf(
  { product, version, clusterId }: FitSide,
  {
    type,
    hasRecoveryKeys,
    shares,
  }: { readonly type: string; readonly hasRecoveryKeys: boolean } & Pick<FitSide, 'shares'>,
): ServerSide {
  return { product, version, clusterId, sealType: knownSealType(type, hasRecoveryKeys), shares };
}

/**
 * The type of a seal as a server or a manifest names it; undefined if that is not its real one.
 * @param isAutomatic whether there is a sign of auto-unseal. Vault before 1.15 reports the type of the recovery keys,
 * which is `shamir`
 */
export function knownSealType(type: string, isAutomatic: boolean): string | undefined {
  return type === 'unknown' || (type === SHAMIR && isAutomatic) ? undefined : type;
}
