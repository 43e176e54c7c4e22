import { describeRootRotation } from '../../../api/key-changes.ts';
import type { BackupManifest } from '../../../archive/manifest.ts';
import { Failure } from '../../../base/failure.ts';

interface SealKeys {
  readonly sealKeyId?: string | undefined;
  readonly rootKeyId?: string | undefined;
}

/** The seal key that encrypts the root key of a snapshot, if it is not the one that signed the checksums. */
export function rootSealKeyOf({ sealKeyId, rootKeyId }: SealKeys): string | undefined {
  return rootKeyId === sealKeyId ? undefined : rootKeyId;
}

/**
 * The warning for a snapshot whose root key and checksums need different seal keys. OpenBao checks only the key of the
 * checksums, and cannot be asked which keys it has.
 */
export function rootKeyWarning(archive: SealKeys): string | undefined {
  const id = rootSealKeyOf(archive);
  if (id === undefined) return undefined;
  return (
    `the root key of this backup is encrypted with seal key ${JSON.stringify(id)}, its checksums with ` +
    `${JSON.stringify(archive.sealKeyId ?? '')}. ` +
    'Every server needs both (static seal: previous_key; transit: min_decryption_version). ' +
    'Without the first, OpenBao accepts the backup and stays sealed at its next start.'
  );
}

/** The {@link rootKeyWarning} for the latest backup, with a hint on how to end it for the next backups. */
export function rootKeyFailure({ seal, product }: Pick<BackupManifest, 'seal' | 'product'>): Failure | undefined {
  const warning = rootKeyWarning({ sealKeyId: seal.keyId, rootKeyId: seal.rootKeyId });
  if (warning === undefined) return undefined;
  return new Failure('config', warning, {
    // A restart stores the root key under the current seal key only on servers that have recovery keys.
    hint:
      'Keep the earlier seal key on the servers until this note is gone, ' +
      'and elsewhere until the backups from before that are gone. ' +
      `To store a new root key under the current seal key: ${describeRootRotation(product)}`,
  });
}
