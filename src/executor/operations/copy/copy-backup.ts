import { about, objectProblem } from '../../../archive/backup-names.ts';
import { keyBelow, manifestKey } from '../../../archive/keys.ts';
import { type BackupManifest, requireDescribed } from '../../../archive/manifest.ts';
import { verifyStream } from '../../../archive/verify-stream.ts';
import { asFailure, Failure } from '../../../base/failure.ts';
import { parseJson } from '../../../base/json.ts';
import { joinWords, ofDestination, type Words, words } from '../../../base/words.ts';
import type { ListedBackup } from '../../../history/backup.ts';
import { EXECUTOR_COMMANDS, withFlagsOfRun } from '../../../printed/executor.ts';
import { isDamage } from '../../repository/object-faults.ts';
import type { Repository } from '../../repository/repository.ts';
import { sidecarKey } from '../../repository/sidecars.ts';
import { endMark } from '../verify/update-mark.ts';
import { copyKeepMark, type Ends } from './records.ts';

/** What a backup is copied with. */
export interface Transfer extends Ends {
  /** Called with the bytes of the current backup that were read so far, and its size. */
  readonly progress: (bytes: number, total: number) => void;
}

/** A backup that the source cannot deliver, although the store works. */
class Unreadable extends Failure {}

/**
 * Copies one backup: the snapshot, which is committed only after it was verified, then its mark, and its manifest
 * last. A snapshot that an interrupted run has left is verified instead.
 * @returns why this backup cannot be copied, or undefined if it was
 * @throws {Failure} if one of the stores fails
 */
export async function copyBackup(transfer: Transfer, backup: ListedBackup): Promise<Failure | undefined> {
  const { destination, to, signal } = transfer;
  const key = keyBelow(destination.prefix, backup.key);
  try {
    const manifest = await manifestFor(transfer, backup, key);
    const isLeft = to.orphans.some((orphan) => orphan.key === key);
    if (isLeft || !(await stream(transfer, backup, key))) {
      const failure = await destination.check(manifest, 'full', signal);
      if (failure !== undefined) return conflict(destination, key, objectProblem(failure, key));
    }
    // A mark is that of an earlier, damaged copy. The new copy has just been verified.
    if (to.sidecars.has(sidecarKey({ key, kind: 'damaged' }))) await endMark(destination, key, signal);
    await copyKeepMark(transfer, backup);
    return await finish(destination, manifest);
  } catch (error) {
    if (error instanceof Unreadable) return error;
    if (!isDamage(error)) throw error;
    const failure = asFailure(error);
    if (failure.code === 'snapshot-unproven' || failure.code === 'not-a-backup') return failure;
    throw lostOnTheWay(destination, failure);
  }
}

/**
 * The failure for a file that the destination has lost while it was written. That is no damage to the source's backup.
 */
function lostOnTheWay(destination: Repository, cause: Failure): Failure {
  return new Failure('store-failed', words`${destination.url} lost a file while it was written: ${cause.words}`, {
    hint: 'The source is not affected. Check what else deletes or moves files in the destination, and copy again.',
    cause,
  });
}

function unreadable(cause: unknown): Unreadable {
  const failure = asFailure(cause);
  return new Unreadable(failure.code, failure.words, { hint: failure.hintWords, cause });
}

/**
 * Writes the manifest. One that is in its way is a fault of the destination, and must not be blamed on the source's
 * backup.
 */
async function finish(destination: Repository, manifest: BackupManifest): Promise<Failure | undefined> {
  try {
    await destination.writeManifest(manifest);
    return undefined;
  } catch (error) {
    const failure = asFailure(error);
    if (failure.code !== 'not-a-backup' && failure.code !== 'object-exists') throw error;
    return conflict(destination, manifest.key, objectProblem(failure, manifest.key));
  }
}

/** The error for an object in the destination that has the key of a backup, and other content. */
export function conflict(destination: Repository, key: string, difference: Words): Failure {
  const verify = withFlagsOfRun('verify', ({ flags }) => EXECUTOR_COMMANDS.verify({ backup: key, flags }));
  return new Failure('object-exists', words`${destination.url} has another object as ${key}: ${difference}`, {
    hint: joinWords([
      'Nothing is overwritten. Verify both, and delete one that fails with its manifest. ',
      'If both pass, one was replaced, perhaps with stolen bucket credentials: keep both until you know which.',
      words`\nIn the source: ${verify}\nIn the destination: ${ofDestination(verify)}`,
    ]),
  });
}

/** The error for a backup whose copy is marked as damaged. A run has verified it again, and a dry run has not. */
export function damagedCopy(destination: Repository, key: string, dryRun: boolean): Failure {
  return new Failure('object-exists', `${destination.url} has a copy as ${key} that is marked as damaged`, {
    hint: dryRun
      ? 'A run verifies it again, and ends the mark if it passes.'
      : 'Nothing is overwritten. Delete that copy with its manifest: the next run copies the backup again.',
  });
}

/**
 * For `catch`: rewords an error with a hint for the destination. Followed as it is, a hint about a setting would change
 * the source.
 */
export function inDestination(error: unknown): never {
  const failure = asFailure(error);
  const { words: message, hintWords } = failure;
  if (hintWords === undefined) throw error;
  const hint = words`${ofDestination(hintWords)} This is about the destination's settings.`;
  throw failure.with({ message: ofDestination(message), hint, cause: error });
}

/** The manifest as it is stored, with the fields of later versions, for its key in the destination. */
async function manifestFor({ source, signal }: Transfer, backup: ListedBackup, key: string): Promise<BackupManifest> {
  const text = await source.readText(manifestKey(backup.key), signal).catch((error: unknown) => {
    throw isDamage(error) ? unreadable(error) : error;
  });
  const stored = parseJson(text) as BackupManifest | undefined;
  if (stored?.sha256 !== backup.sha256)
    throw new Failure('not-a-backup', about(manifestKey(backup.key), 'has changed since it was listed'));
  return { ...stored, key, started: backup.started, finished: backup.finished, firstStored: backup.stored };
}

/**
 * Streams a snapshot into the destination, and commits it once it is verified.
 * @returns false if another run has stored the snapshot meanwhile
 */
async function stream(transfer: Transfer, backup: ListedBackup, key: string): Promise<boolean> {
  const { destination, progress, signal } = transfer;
  const upload = await destination.begin(key, signal).catch(ignoreExisting);
  if (upload === undefined) return false;
  try {
    await upload.expect?.({ least: backup.bytes, likely: backup.bytes });
    const chunks = chunksOf(transfer, backup.key);
    requireDescribed(backup, await verifyStream(chunks, (bytes) => progress(bytes, backup.bytes), upload));
    await upload.commit();
    return true;
  } catch (error) {
    await upload.abort();
    ignoreExisting(error);
    return false;
  }
}

function ignoreExisting(error: unknown): undefined {
  if (asFailure(error).code !== 'object-exists') throw error;
}

async function* chunksOf({ source, signal }: Transfer, key: string): AsyncGenerator<Buffer> {
  try {
    yield* await source.read(key, signal);
  } catch (error) {
    if (!(await source.isFaultOfObject(error, key, signal))) throw error;
    throw unreadable(error);
  }
}
