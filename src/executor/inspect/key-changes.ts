/**
 * Which keys a restore puts back, found without any key. A server encrypts with a new nonce at each write, and writes
 * the entries of these keys only when they change, so equal bytes are an equal key.
 */
import { type KeyChange, type KeyChanges, NO_SHARES } from '../../api/key-changes.ts';
import type { VerifiedArchive } from '../../archive/archive.ts';
import { type BackupSide, differ, hasOtherSealType, type ServerSide } from '../../archive/fit.ts';
import { sealKeyId } from '../../archive/seal.ts';
import { STORED_ROOT_KEY, UNSEAL_KEY } from '../../reader/keys.ts';
import {
  CLUSTER_INFO,
  type CoreEntries,
  RECOVERY_CONFIG,
  RECOVERY_KEY,
  ROOT_KEY_COPIES,
  sealConfigIn,
} from './snapshot-facts.ts';

/** A backup, and the live data that it would replace. */
export interface KeySides {
  readonly backup: BackupSide & { readonly entries: CoreEntries; readonly hasSealableNamespaces?: boolean };
  /** The servers. `entries` are those of a fresh snapshot. Without them, all that may differ is named. */
  readonly live: ServerSide & { readonly entries?: CoreEntries | undefined };
  /** Whether the restore is forced. Otherwise the servers accept the backup only if their own seal has signed it. */
  readonly isForced: boolean;
}

/** Whether a key of the backup is that of the live data. */
type Likeness = 'same' | 'other' | 'unknown';

/** The keys that a restore puts back, or may put back. */
export function keyChangesOf(sides: KeySides): KeyChanges {
  const { backup, live } = sides;
  const isOtherCluster = areOfDifferentClusters(sides);
  const isOtherSeal = hasOtherSealType(backup, live);
  const change = (key: KeyChange['key'], likeness: Likeness, more?: Partial<KeyChange>): KeyChange[] =>
    likeness === 'same' ? [] : [{ key, isCertain: likeness === 'other', ...more }];
  const unlessOtherCluster = (likeness: Likeness): Likeness => (isOtherCluster ? 'other' : likeness);
  const ofSeal =
    backup.sealType === 'shamir'
      ? change('UnsealKeys', isOtherSeal ? 'other' : unlessOtherCluster(unsealKeys(sides)), {
          shares: backup.shares,
          ...(isOtherSeal && { becomeRecoveryKeys: true }),
        })
      : [
          ...change('SealKey', isOtherSeal ? 'other' : sealKey(sides), {
            sealKeyId: idIn(backup.entries, STORED_ROOT_KEY),
          }),
          ...change('RecoveryKeys', recoveryKeys(sides, isOtherCluster || isOtherSeal), {
            shares: recoverySharesIn(backup.entries),
          }),
        ];
  const changes = [
    ...ofSeal,
    ...change('RootKey', unlessOtherCluster(isOtherSeal ? 'unknown' : rootKey(sides))),
    ...change('EncryptionKey', unlessOtherCluster(encryptionKey(sides))),
    // Their entries are at the end of a snapshot, and only the beginning of the live one is read.
    ...change('NamespaceKeys', backup.hasSealableNamespaces === true ? 'unknown' : 'same'),
  ];
  return { changes, ...(isOtherCluster && { isOtherCluster }) };
}

/** Whether a backup has namespaces with their own seal. */
export function hasSealableNamespaces({ engines }: VerifiedArchive): boolean {
  return engines?.some(({ sealable }) => sealable) === true;
}

/** Whether the IDs of the clusters differ or, for a snapshot without a manifest, the entries that have them. */
export function areOfDifferentClusters(sides: Omit<KeySides, 'isForced'>): boolean {
  const one = sides.backup.clusterId;
  const other = sides.live.clusterId;
  if (one !== undefined && other !== undefined) return one !== other;
  // The same cluster writes that entry again if its name changes, so its root key has to differ too.
  return [CLUSTER_INFO, STORED_ROOT_KEY].every((name) => compareEntry(sides, name) === 'other');
}

/**
 * Whether the backup and the servers have a Shamir seal, and the backup is from before a rekey. A rotation of the root
 * key alone leaves {@link UNSEAL_KEY} as it is.
 */
export function wasRekeyed(sides: Omit<KeySides, 'isForced'>): boolean {
  if (sides.backup.sealType !== 'shamir' || sides.live.sealType !== 'shamir') return false;
  return [STORED_ROOT_KEY, UNSEAL_KEY].every((name) => compareEntry(sides, name) === 'other');
}

function compareEntry({ backup, live }: Omit<KeySides, 'isForced'>, name: string): Likeness {
  const one = backup.entries.get(name);
  const other = live.entries?.get(name);
  if (one === undefined || other === undefined) return 'unknown';
  return one.equals(other) ? 'same' : 'other';
}

function unsealKeys(sides: KeySides): Likeness {
  const { backup, live, isForced } = sides;
  if (wasRekeyed(sides) || differ(backup.shares, live.shares)) return 'other';
  const isSame = [STORED_ROOT_KEY, UNSEAL_KEY].some((name) => compareEntry(sides, name) === 'same');
  return isSame || !isForced ? 'same' : 'unknown';
}

/**
 * Compares the seal keys of both sides. Equal IDs prove nothing: two seals of one type can have keys with the same ID,
 * such as `v1` of transit.
 */
function sealKey(sides: KeySides): Likeness {
  if (compareEntry(sides, STORED_ROOT_KEY) === 'same') return 'same';
  if (hasOtherId(sides, STORED_ROOT_KEY)) return 'other';
  return sides.isForced ? 'unknown' : 'same';
}

function recoveryKeys(sides: KeySides, isUnrelated: boolean): Likeness {
  const { backup, live } = sides;
  const shares = recoverySharesIn(backup.entries);
  const reported = live.sealType === 'shamir' ? undefined : live.shares;
  const liveShares = live.entries ? recoverySharesIn(live.entries) : (reported ?? NO_SHARES);
  if (shares === NO_SHARES && liveShares === NO_SHARES) return 'same';
  if (isUnrelated || shares !== liveShares) return 'other';
  return underSameSealKey(sides, RECOVERY_KEY);
}

function rootKey(sides: KeySides): Likeness {
  return underSameSealKey(sides, STORED_ROOT_KEY);
}

/**
 * Compares the key in an entry that the seal encrypts. The entry is also written again when it moves under another seal
 * key, which shows nothing about the key in it.
 */
function underSameSealKey(sides: KeySides, name: string): Likeness {
  const likeness = compareEntry(sides, name);
  if (likeness !== 'other' || sides.backup.sealType === 'shamir') return likeness;
  return hasOtherId(sides, name) || sealKey(sides) === 'unknown' ? 'unknown' : 'other';
}

function encryptionKey({ backup, live }: KeySides): Likeness {
  const one = termIn(backup.entries);
  const other = live.entries && termIn(live.entries);
  if (one === undefined || other === undefined) return 'unknown';
  return one === other ? 'same' : 'other';
}

function hasOtherId({ backup, live }: KeySides, name: string): boolean {
  return differ(idIn(backup.entries, name), live.entries && idIn(live.entries, name));
}

function idIn(entries: CoreEntries, name: string): string | undefined {
  return sealKeyId(entries.get(name) ?? Buffer.alloc(0));
}

function recoverySharesIn(entries: CoreEntries): string {
  return (entries.has(RECOVERY_KEY) && sealConfigIn(entries, RECOVERY_CONFIG).shares) || NO_SHARES;
}

/**
 * The number of the newest encryption key. Each rotation writes the copy of the root key under it, and an entry begins
 * with that number.
 */
function termIn(entries: CoreEntries): number | undefined {
  const copy = ROOT_KEY_COPIES.map((name) => entries.get(name)).find((entry) => entry !== undefined);
  return copy !== undefined && copy.length > 4 ? copy.readUInt32BE(0) : undefined;
}
