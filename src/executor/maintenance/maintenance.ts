import type { Inventory, ReportedBackup } from '../../api/report.ts';
import { asFailure, Failure } from '../../base/failure.ts';
import { clusterPrefix, isOwnKey, parseObjectKey, type BackupLocation } from '../../snapshot/keys.ts';
import type { BackupManifest } from '../../snapshot/manifest.ts';
import { type RetentionPlan, type RetentionPolicy } from '../../snapshot/retention.ts';
import { hasLimit } from '../../snapshot/retention-limits.ts';
import type { ObjectStore } from '../../stores/store.ts';
import { adoptOrphans } from './adopt-orphans.ts';
import { endOfAges, newestBackup, readCatalogue, type Catalogue } from '../repository/catalogue.ts';
import { planFor } from './plan.ts';
import { findPredecessor, type Successor } from '../repository/predecessor.ts';
import { applyPlan, isOnlyProtected } from './apply-plan.ts';
import { findUnusable } from '../repository/unusable.ts';

/** What is done after a backup was made, and never before: a run that fails deletes nothing. */
export interface MaintenanceInput {
  readonly store: ObjectStore;
  readonly place: BackupLocation;
  readonly policy: RetentionPolicy;
  /** The backup just made: it tells which cluster the others are compared with. */
  readonly made: BackupManifest;
  /** Key of a backup that is right although it seems to have lost data. */
  readonly accepted?: string | undefined;
  readonly now: Date;
  readonly signal: AbortSignal;
}

/** What was done, as far as it was permitted and went well. */
export interface MaintenanceResult extends Pick<RetentionPlan, 'holdsAll'> {
  /** Keys of backups that retention deleted. */
  readonly deleted: readonly string[];
  /** Keys of snapshots whose runs were killed before they could write the manifest; it is written now. */
  readonly adopted: readonly string[];
  /** Keys of abandoned uploads that were ended. */
  readonly swept: readonly string[];
  /** Why retention kept more than the limits allow. */
  readonly held?: RetentionPlan['held'];
  /** Absent when the credentials may not look. */
  readonly inventory?: Inventory;
  /** The newest backups; absent like the inventory. */
  readonly recent?: readonly ReportedBackup[];
  /** What was not permitted, and what looks invalid. None of it is a failure. */
  readonly notes: readonly string[];
  /** What failed. The backup itself is not touched by it. */
  readonly failure?: Failure;
}

/** Puts a cluster's place in the bucket in order. Never rejects: the backup that led here is made. */
export async function runMaintenance(work: MaintenanceInput): Promise<MaintenanceResult> {
  const done: Record<'deleted' | 'adopted' | 'swept' | 'notes', string[]> = {
    deleted: [],
    adopted: [],
    swept: [],
    notes: [],
  };
  const failures: Failure[] = [];
  let catalogue: Catalogue | undefined;
  let plan: RetentionPlan | undefined;
  const { store, made, accepted, policy, signal, now } = work;
  /** Does one step. A missing optional permission becomes a note; any other failure is kept, and the next step runs. */
  const step = async (
    name: string,
    act: () => Promise<void>,
    isNeeded: () => boolean = () => false,
  ): Promise<void> => {
    try {
      await act();
    } catch (error) {
      const cause = asFailure(error);
      const isFine = isOnlyProtected(cause) || !isNeeded();
      if (cause.code === 'store-forbidden' && isFine)
        done.notes.push(`${name}: not permitted (${cause.message})`);
      else failures.push(retentionFailure(name, cause));
    }
  };
  // One backup may be held on purpose, and all of them for a time. Where none may ever be deleted, the bucket outgrows the limit
  // that its owner has set.
  const isGrowing = (): boolean => hasLimit(policy) && done.deleted.length === 0;
  const prefix = clusterPrefix(work.place);
  let end = now;

  const retain = async (): Promise<void> => {
    catalogue = await readCatalogue(store, prefix, signal);
    end = endOfAges(catalogue, now);
    const { adopted, notes } = await adoptOrphans(store, catalogue, made, signal);
    const backups = [...catalogue.backups, ...adopted].sort((a, b) => (a.key < b.key ? -1 : 1));
    catalogue = { ...catalogue, backups };
    done.adopted.push(...adopted.map(({ key }) => key));
    done.notes.push(...catalogue.invalid, ...notes);
    const checked = await planFor({ store, catalogue, policy, made, accepted, now, signal });
    ({ plan } = checked);
    done.notes.push(...checked.notes);
    await applyPlan(store, checked, { deleted: (key) => done.deleted.push(key), signal });
  };
  await step('retention', retain, isGrowing);
  await step('abandoned uploads', async () => {
    const before = new Date(end.getTime() - policy.abandonedAfter);
    const { ended, finished } = await store.abortStaleUploads(prefix, before, signal, (key) =>
      isOwnKey(key, prefix),
    );
    done.swept.push(...ended);
    // MinIO lists an upload for a moment after its end, our own included.
    const others = finished.filter((key) => key !== made.key);
    if (others.length > 0) done.notes.push(stillListed(others));
  });

  return {
    ...done,
    held: plan?.held,
    holdsAll: plan?.holdsAll ?? false,
    ...(catalogue && describeRest(catalogue, done.deleted, work)),
    ...(failures[0] === undefined ? {} : { failure: failures[0] }),
  };
}

/** What the bucket holds after retention. */
function describeRest(
  catalogue: Catalogue,
  deleted: readonly string[],
  { made, accepted, now }: MaintenanceInput,
): Pick<MaintenanceResult, 'inventory' | 'recent'> {
  const gone = new Set(deleted);
  const left = catalogue.backups.filter(({ key }) => !gone.has(key));
  const unusable = catalogue.unusable.filter(({ key }) => !gone.has(key) && !gone.has(`${key}.json`));
  const stock = summarizeBackups(left, now, {
    unusable,
    origin: made.origin,
    clusterId: made.cluster.id,
    accepted,
  });
  // A manifest without its snapshot is no backup.
  const count = deleted.filter((key) => parseObjectKey(key) !== undefined).length;
  return { inventory: { ...stock, deleted: count }, recent: newestOf(left, now) };
}

function retentionFailure(step: string, cause: Failure): Failure {
  const { message, hint } = cause;
  return new Failure('retention-failed', `${step}: ${message}`, {
    ...(hint !== undefined && { hint }),
    cause,
  });
}

/** On Ceph, aborting such an upload, manually or by a lifecycle rule, destroys the object. */
function stillListed([first = '', ...more]: readonly string[]): string {
  const which = more.length === 0 ? first : `${first} and ${more.length} more`;
  return `${which}: the store still lists the upload of this finished object. Do not abort that upload`;
}

/** Who takes stock, and what else the catalogue has found. */
export interface InventoryOptions extends Omit<Successor, 'now'> {
  readonly unusable?: Catalogue['unusable'];
}

/** Counts backups, and points out a newer one that is unusable and those of a predecessor. */
export function summarizeBackups(
  backups: readonly BackupManifest[],
  now: Date,
  options: InventoryOptions = {},
): Inventory {
  const unusable = findUnusable(
    { backups, unusable: options.unusable ?? [] },
    { now, origin: options.origin },
  );
  const predecessor = findPredecessor(backups, { ...options, now });
  // Their manifests cannot be read, but they have not vanished.
  const archived = (options.unusable ?? []).filter(({ reason }) => reason === 'archived');
  const newest = newestBackup(backups, now);
  const oldest = backups.reduce<BackupManifest | undefined>(
    (first, each) => (first === undefined || each.key < first.key ? each : first),
    undefined,
  );
  return {
    count: backups.length + archived.length,
    bytes: backups.reduce((sum, { bytes }) => sum + bytes, 0),
    ...(newest === undefined ? {} : { newest: newest.key }),
    ...(oldest === undefined ? {} : { oldest: oldest.key }),
    ...(unusable === undefined ? {} : { unusable }),
    ...(predecessor === undefined ? {} : { predecessor }),
  };
}

/** Backups that a report names: as many as a termination message surely has room for. */
const RECENT = 5;

/**
 * The newest backups, newest first. Only the first says where it is from: a termination message has no room for more.
 * @param origin whose own newest backup comes first, if it has made any
 */
export function newestOf(backups: readonly BackupManifest[], now: Date, origin?: string): ReportedBackup[] {
  const own = backups.filter((backup) => origin !== undefined && backup.origin === origin);
  const newest = newestBackup(own, now) ?? newestBackup(backups, now);
  const others = backups.filter((backup) => backup !== newest).sort((a, b) => (a.key < b.key ? 1 : -1));
  return [...(newest === undefined ? [] : [newest]), ...others]
    .slice(0, RECENT)
    .map(summaryOf)
    .map((backup, place) =>
      place === 0
        ? backup
        : { ...backup, source: undefined, origin: undefined, sealKeyId: undefined, rootSealKeyId: undefined },
    );
}

/** A backup as reports name it. */
export function summaryOf(manifest: BackupManifest): ReportedBackup {
  const { key, kind, bytes, sha256, leaderSeconds, source, origin, provenBy } = manifest;
  const [started, finished] = [manifest.started.toISOString(), manifest.finished.toISOString()];
  const { keyId, rootKeyId } = manifest.seal;
  const keys = { sealKeyId: keyId, rootSealKeyId: rootKeyId === keyId ? undefined : rootKeyId };
  return { key, kind, bytes, sha256, started, finished, leaderSeconds, source, origin, ...keys, provenBy };
}
