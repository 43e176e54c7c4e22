import type { VerifiedArchive } from '../archive/archive.ts';
import { invalidSnapshot } from '../archive/invalid-snapshot.ts';
import { type Keys, unseal } from './keys.ts';

const SIGNED_FILES = ['meta.json', 'state.bin'];

/** The checksums that a verification has computed, and those that the seal has signed. */
export type SignedArchive = Pick<VerifiedArchive, 'entries' | 'sealedSums'>;

/**
 * Compares a snapshot with the checksums that its seal has signed. The plain checksums show only accidents, since
 * anyone can compute them again. A signature of another key proves nothing: after a forced restore, a server signs with
 * the key that it had before.
 * @throws {Failure} `snapshot-unproven`
 */
export function requireSignedSums({ entries, sealedSums }: SignedArchive, { sealKeys = [] }: Keys): void {
  const lines = entries
    .filter(({ name }) => SIGNED_FILES.includes(name))
    .map(({ name, sha256 }) => `${sha256}  ${name}`);
  for (const sealKey of sealKeys) {
    const signed = unseal(sealedSums, sealKey)?.toString('latin1').split('\n');
    if (signed === undefined || lines.every((line) => signed.includes(line))) continue;
    throw invalidSnapshot(
      'was changed: its checksums are not those that the seal has signed',
      'Use another backup, or another copy of this one.',
    );
  }
}
