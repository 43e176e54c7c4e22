import type { VerifiedArchive } from '../../../archive/archive.ts';
import { withKey } from '../../../archive/backup-names.ts';
import { type BackupManifest, requireDescribed } from '../../../archive/manifest.ts';
import { asFailure, type Failure, type FailureCode } from '../../../base/failure.ts';
import { warning, type Words, words } from '../../../base/words.ts';
import type { Repository } from '../../repository/repository.ts';
import { endMark, startMark } from './update-mark.ts';

/** How a snapshot is read. */
export interface VerifyOptions {
  readonly progress?: (bytes: number, total?: number) => void;
  readonly log: (line: Words) => void;
  readonly signal: AbortSignal;
}

/** The result for one backup. It is `gone` if it was deleted after the listing. */
export interface VerifyResult {
  readonly key: string;
  readonly result: 'verified' | 'damaged' | 'unreadable' | 'archived' | 'gone';
  /** Why it is not verified. Its message names the backup. */
  readonly failure?: Failure;
}

const RESULTS: Partial<Record<FailureCode, VerifyResult['result']>> = {
  'snapshot-unproven': 'damaged',
  'not-a-backup': 'damaged',
  'object-archived': 'archived',
  'object-missing': 'gone',
};

/** Whether a backup that should be readable is not. */
export function isFailed({ result }: Pick<VerifyResult, 'result'>): boolean {
  return result === 'damaged' || result === 'unreadable';
}

/**
 * Reads a backup to its end and compares it with its manifest. A damaged one is marked, and one that passes loses its
 * mark.
 * @throws {Failure} why it failed
 */
export async function verifyStored(
  repository: Repository,
  manifest: BackupManifest,
  reading: VerifyOptions,
): Promise<VerifiedArchive> {
  const archive = await readWhole(repository, manifest, reading).catch(async (error: unknown) => {
    if (isBadContent(error)) await markDamaged(repository, manifest, reading);
    throw error;
  });
  // An earlier version shows nothing about the one that has overwritten it.
  if (repository.live === repository) await unmark(repository, manifest.key, reading);
  return archive;
}

async function readWhole(
  repository: Repository,
  manifest: BackupManifest,
  { progress, signal }: VerifyOptions,
): Promise<VerifiedArchive> {
  const archive = await repository.verify(manifest.key, {
    progress: (bytes) => progress?.(bytes, manifest.bytes),
    signal,
  });
  requireDescribed(manifest, archive);
  return archive;
}

const isBadContent = (error: unknown): boolean => RESULTS[asFailure(error).code] === 'damaged';

/**
 * Like {@link verifyStored}, but a fault of this one backup is returned. Its manifest is read from the store, not from
 * the index.
 * @throws {Failure} if the store itself fails
 */
export async function verifyByKey(repository: Repository, key: string, reading: VerifyOptions): Promise<VerifyResult> {
  try {
    const manifest = await repository.readManifest(key, reading.signal);
    if (manifest === undefined) return { key, result: 'gone' };
    await verifyStored(repository, manifest, reading);
    return { key, result: 'verified' };
  } catch (error) {
    if (!(await repository.isFaultOfObject(error, key, reading.signal))) throw error;
    const failure = withKey(key, asFailure(error));
    return { key, result: RESULTS[failure.code] ?? 'unreadable', failure };
  }
}

/**
 * Verifies backups again that are marked as damaged.
 * @returns keys of those that have passed, and so lost their mark
 * @throws {Failure} if the store itself fails
 */
export async function verifyMarked(
  repository: Repository,
  marked: readonly { readonly key: string }[],
  reading: VerifyOptions,
): Promise<string[]> {
  const passed: string[] = [];
  for (const { key } of marked) {
    reading.log(`verifying ${key}, which is marked as damaged in ${repository.url}`);
    if ((await verifyByKey(repository, key, reading)).result === 'verified') passed.push(key);
  }
  return passed;
}

/**
 * Marks a backup that has failed a verification, so that listings no longer show it as usable. It is read again first:
 * the fault may have been in transit, or the snapshot replaced since. A mark that cannot be written is a warning.
 */
export async function markDamaged(
  repository: Repository,
  manifest: BackupManifest,
  reading: VerifyOptions,
): Promise<void> {
  const { key } = manifest;
  const { log, signal } = reading;
  // A view of the past cannot be changed.
  if (repository.live !== repository) return;
  try {
    const fault = await readWhole(repository, manifest, reading).then(() => undefined, asFailure);
    if (fault === undefined) log(warning(`${key} passed when it was read again, so it is not marked as damaged`));
    else if (isBadContent(fault)) await startMark(repository, { key, reason: fault.message }, signal);
  } catch (error) {
    signal.throwIfAborted();
    log(warning(words`${key} could not be marked as damaged: ${asFailure(error).words}`));
  }
}

async function unmark(repository: Repository, key: string, { log, signal }: VerifyOptions): Promise<void> {
  try {
    await endMark(repository, key, signal);
  } catch (error) {
    signal.throwIfAborted();
    log(warning(words`${key} has passed, but a mark as damaged could not be ended: ${asFailure(error).words}`));
  }
}
