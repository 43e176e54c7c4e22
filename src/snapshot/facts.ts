import type { VerifiedArchive } from './archive.ts';
import { requireDescribed, type BackupManifest } from './manifest.ts';

/** What the beginning of a snapshot shows, under the names that a manifest has. `bytes` is the size of the unpacked data. */
export type SnapshotFacts = Pick<
  BackupManifest,
  'key' | 'bytes' | 'product' | 'openbao' | 'seal' | 'started' | 'finished'
>;

/** What is known about a backup before it is read: its manifest, if it has one. */
export type BackupFacts = BackupManifest | SnapshotFacts;

/** The manifest, if that is where the facts come from. */
export function manifestIn(facts: BackupFacts): BackupManifest | undefined {
  return 'cluster' in facts ? facts : undefined;
}

/**
 * Compares a verified archive with its manifest, if it has one.
 * @throws {Failure} `not-a-backup`
 */
export function requireFacts(facts: BackupFacts, archive: VerifiedArchive): void {
  const manifest = manifestIn(facts);
  if (manifest !== undefined) requireDescribed(manifest, archive);
}
