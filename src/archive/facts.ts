import type { VerifiedArchive } from './archive.ts';
import { type BackupSide, knownSealType } from './fit.ts';
import { type BackupManifest, requireDescribed } from './manifest.ts';

/**
 * What the beginning of a snapshot shows, under the names that a manifest has. `bytes` is the size of the unpacked
 * data.
 */
export interface SnapshotFacts extends Pick<
  BackupManifest,
  'key' | 'bytes' | 'product' | 'openbao' | 'seal' | 'started' | 'finished'
> {
  /** The threshold and the number of the unseal keys: see {@link BackupSide}. No manifest has them. */
  readonly shares?: string | undefined;
}

/** What is known about a backup before it is read: its manifest, if it has one. */
export type BackupFacts = BackupManifest | SnapshotFacts;

/** The manifest, if that is where the facts come from. */
export function manifestIn(facts: BackupFacts): BackupManifest | undefined {
  return 'cluster' in facts ? facts : undefined;
}

/** What decides whether a backup fits some servers. */
export function sideOf(facts: BackupFacts): BackupSide {
  const { product, openbao, seal } = facts;
  return {
    product,
    version: openbao.version,
    sealType: knownSealType(seal.type, seal.keyId !== undefined),
    shares: 'shares' in facts ? facts.shares : undefined,
    clusterId: manifestIn(facts)?.cluster.id,
  };
}

/**
 * Compares a verified archive with its manifest, if it has one.
 * @throws {Failure} `not-a-backup`
 */
export function requireFacts(facts: BackupFacts, archive: VerifiedArchive): void {
  const manifest = manifestIn(facts);
  if (manifest !== undefined) requireDescribed(manifest, archive);
}
