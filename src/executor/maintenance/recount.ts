import {
  describeArchive,
  manifestSchema,
  requireDescribed,
  type BackupManifest,
} from '../../archive/manifest.ts';
import type { ListedBackup } from '../../history/backup.ts';
import { canBeRecounted } from '../../history/earlier-releases.ts';
import type { Repository } from '../repository/repository.ts';
import { sidecarKey } from '../repository/sidecars.ts';

/** Snapshots that one run reads to count them. Later runs continue with the rest. */
const MAX_READS = 10;

/** Counts backups of earlier releases again: their manifests list no engines, and include cubbyholes or have no counts at all. */
export class Recounter {
  /** The counts that were read from snapshots and are not stored yet, by key. */
  readonly fresh = new Map<string, BackupManifest['contents']>();
  readonly #known = new Map<string, BackupManifest['contents']>();
  readonly #repository: Repository;
  readonly #signal: AbortSignal;
  #reads = 0;

  constructor(repository: Repository, signal: AbortSignal) {
    this.#repository = repository;
    this.#signal = signal;
  }

  /** Reads the counts that earlier runs have stored. */
  async load(backups: readonly BackupManifest[]): Promise<void> {
    for (const { key } of backups) {
      const sidecar = { key, kind: 'counts' } as const;
      const contents = await this.#repository.readJson(
        sidecarKey(sidecar),
        manifestSchema.shape.contents,
        this.#signal,
      );
      if (contents !== undefined) this.#known.set(key, contents);
    }
  }

  /** The backups with the best counts that are known. */
  apply(backups: readonly ListedBackup[]): ListedBackup[] {
    return backups.map((backup) => {
      const contents = this.#known.get(backup.key);
      return contents ? { ...backup, contents, legacyContents: backup.contents ?? contents } : backup;
    });
  }

  /** Counts those of the backups that need it. Returns whether any count has changed. */
  async count(backups: readonly ListedBackup[]): Promise<boolean> {
    const before = this.fresh.size;
    for (const backup of backups.filter(canBeRecounted)) {
      if (this.#known.has(backup.key) || this.#reads >= MAX_READS) continue;
      this.#reads += 1;
      const contents = await this.#read(backup);
      this.#known.set(backup.key, contents);
      if (contents !== undefined) this.fresh.set(backup.key, contents);
    }
    return this.fresh.size > before;
  }

  async #read(manifest: BackupManifest): Promise<BackupManifest['contents']> {
    const [repository, signal, { key }] = [this.#repository, this.#signal, manifest];
    try {
      const archive = await repository.verify(key, { signal });
      requireDescribed(manifest, archive);
      return describeArchive(archive, manifest.seal.type).contents;
    } catch (error) {
      if (await repository.isFaultOfObject(error, key, signal)) return undefined;
      throw error;
    }
  }
}
