import { parseObjectKey } from '../../archive/keys.ts';
import { ADOPTED, type BackupManifest, describeArchive, MANIFEST_VERSION } from '../../archive/manifest.ts';
import { asFailure, Failure } from '../../base/failure.ts';
import { type Words, words } from '../../base/words.ts';
import { isOtherLog } from '../../history/raft-log.ts';
import type { ObjectInfo } from '../../stores/store.ts';
import type { Catalogue } from '../repository/catalogue.ts';
import type { Repository } from '../repository/repository.ts';
import { LONGEST_RUN_MS } from '../repository/unusable.ts';

/** What became of the snapshots without a manifest. */
export interface Adoption {
  readonly adopted: readonly BackupManifest[];
  /** Why the snapshots that were not adopted were left alone. */
  readonly notes: readonly Words[];
}

/**
 * Verifies snapshots without a manifest and writes the manifests that their runs could not write any more.
 * One that cannot be read, is incomplete, or is of another cluster with this name, is left alone.
 * @param made a backup of the cluster they have to belong to
 */
export async function adoptOrphans(
  repository: Repository,
  { orphans, backups }: Pick<Catalogue, 'orphans' | 'backups'>,
  made: BackupManifest,
  signal: AbortSignal,
): Promise<Adoption> {
  const adopted: BackupManifest[] = [];
  const notes: Words[] = [];
  for (const orphan of orphans) {
    try {
      const described = await describe(repository, orphan, made, signal);
      const manifest = { ...described, origin: originOf(described, [...backups, made]) };
      await repository.writeManifest(manifest);
      adopted.push(manifest);
    } catch (error) {
      if (!(await repository.isFaultOfObject(error, orphan.key, signal))) throw error;
      notes.push(words`${orphan.key} has no manifest and was not changed: ${asFailure(error).words}`);
    }
  }
  return { adopted, notes };
}

/** The origin of an adopted snapshot that cannot be attributed. No run has it, so none deletes that backup. */
const UNKNOWN_ORIGIN = 'unknown';

/**
 * The origin of the backups around a snapshot that may be of its Raft log, if they agree. It may be of a clone, or the
 * last snapshot of a lost cluster, which must not be attributed to its successor.
 */
function originOf(snapshot: BackupManifest, backups: readonly BackupManifest[]): string | undefined {
  const fitting = backups.filter((each) => each.cluster.id === snapshot.cluster.id && !isOtherLog(each, snapshot));
  const around = [fitting.findLast(({ key }) => key < snapshot.key), fitting.find(({ key }) => key > snapshot.key)];
  const [origin, ...others] = new Set(around.flatMap((each) => (each ? [each.origin] : [])));
  return fitting.length > 0 && others.length === 0 ? origin : UNKNOWN_ORIGIN;
}

async function describe(
  repository: Repository,
  orphan: ObjectInfo,
  made: BackupManifest,
  signal: AbortSignal,
): Promise<BackupManifest> {
  const parts = parseObjectKey(orphan.key);
  if (parts === undefined || !made.cluster.id.startsWith(parts.clusterId)) {
    throw new Failure('not-a-backup', 'its key names another cluster id');
  }
  const archive = await repository.verify(orphan.key, { signal });
  return {
    version: MANIFEST_VERSION,
    key: orphan.key,
    kind: parts.kind,
    ...describeArchive(archive, made.seal.type),
    cluster: made.cluster,
    // The version at that time is unknown.
    openbao: {},
    product: made.product,
    started: parts.time,
    // In a copy of the bucket, the store's time is that of the copying.
    finished: orphan.modified.getTime() - parts.time.getTime() > LONGEST_RUN_MS ? parts.time : orphan.modified,
    executor: made.executor,
    provenBy: ADOPTED,
  };
}
