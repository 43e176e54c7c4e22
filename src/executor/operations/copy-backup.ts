import { isDeepStrictEqual } from 'node:util';
import { asFailure, Failure } from '../../base/failure.ts';
import { parseJson } from '../../base/json.ts';
import { manifestKey } from '../../snapshot/keys.ts';
import { requireDescribed, type BackupManifest } from '../../snapshot/manifest.ts';
import { verifyStream } from '../../snapshot/verify-stream.ts';
import type { Catalogue, ListedBackup } from '../repository/catalogue.ts';
import { isDamage } from '../repository/object-faults.ts';
import type { Repository } from '../repository/repository.ts';
import { sidecarKey } from '../repository/sidecars.ts';
import { keyBelow } from './copy-plan.ts';

/** Both ends of a copy, and what they had when the run began. */
export interface Transfer {
  readonly source: Repository;
  readonly destination: Repository;
  readonly from: Catalogue;
  readonly to: Catalogue;
  /** Called with the bytes of the current backup that were read so far, and its size. */
  readonly progress: (bytes: number, total: number) => void;
  readonly signal: AbortSignal;
}

/** The sidecars that are about a backup's data, and so are true of its copy too. */
const COPIED_SIDECARS = ['keep', 'replaced', 'replacing', 'revised', 'counts'] as const;

/** A backup that the source cannot deliver, although the store works. */
class Unreadable extends Failure {}

/**
 * Copies one backup: the snapshot, which is committed only after it was verified, then its sidecars, and its manifest last. A snapshot
 * that an interrupted run has left is verified instead.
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
      if (failure !== undefined) return conflict(destination, key, failure.message);
    }
    await copySidecars(transfer, backup);
    return await finish(destination, manifest);
  } catch (error) {
    if (error instanceof Unreadable || isDamage(error)) return asFailure(error);
    throw error;
  }
}

/** Writes the manifest. One that is in its way is a fault of the destination, and must not be blamed on the source's backup. */
async function finish(destination: Repository, manifest: BackupManifest): Promise<Failure | undefined> {
  try {
    await destination.writeManifest(manifest);
    return undefined;
  } catch (error) {
    const { code, message } = asFailure(error);
    if (code !== 'not-a-backup' && code !== 'object-exists') throw error;
    return conflict(destination, manifest.key, message);
  }
}

/** The error for an object in the destination that has the key of a backup, and other content. */
export function conflict(destination: Repository, key: string, difference: string): Failure {
  const detail = difference.replace(`${key}: `, '');
  return new Failure('object-exists', `${destination.url} has another object as ${key}: ${detail}`, {
    hint: 'Nothing is overwritten. Run backup-executor verify on both, and delete the wrong one with its manifest.',
  });
}

/** Copies the sidecars of a backup that the destination lacks. A restore is recorded after its backup may have been copied. */
export async function copySidecars(transfer: Transfer, backup: ListedBackup): Promise<void> {
  const { source, destination, from, to, signal } = transfer;
  const key = keyBelow(destination.prefix, backup.key);
  for (const kind of COPIED_SIDECARS) {
    const name = sidecarKey({ key: backup.key, kind });
    if (!from.sidecars.has(name) || to.sidecars.has(sidecarKey({ key, kind }))) continue;
    try {
      await destination.addSidecar({ key, kind }, (await source.readText(name, signal)).trimEnd(), signal);
    } catch (error) {
      // It was removed or archived since the listing.
      if (!isDamage(error)) throw error;
    }
  }
  await reviseRecord(transfer, backup, key);
}

/** A second restore after the same backup replaces the record in the source. The copy keeps the first one beside it. */
async function reviseRecord(transfer: Transfer, backup: ListedBackup, key: string): Promise<void> {
  const { destination, from, to, signal } = transfer;
  const isInBoth =
    from.sidecars.has(sidecarKey({ key: backup.key, kind: 'replaced' })) &&
    to.sidecars.has(sidecarKey({ key, kind: 'replaced' }));
  if (!isInBoth || backup.replacedBy === undefined) return;
  if (isDeepStrictEqual(to.backups.find((each) => each.key === key)?.replacedBy, backup.replacedBy)) return;
  await destination.addSidecar({ key, kind: 'revised' }, JSON.stringify(backup.replacedBy), signal);
}

/** The manifest as it is stored, with the fields of later versions, for its key in the destination. */
async function manifestFor(
  { source, signal }: Transfer,
  backup: ListedBackup,
  key: string,
): Promise<BackupManifest> {
  const stored = parseJson(await source.readText(manifestKey(backup.key), signal)) as
    BackupManifest | undefined;
  if (stored?.sha256 !== backup.sha256)
    throw new Failure('not-a-backup', `${manifestKey(backup.key)}: has changed since it was listed`);
  return { ...stored, key, started: backup.started, finished: backup.finished, firstStored: backup.stored };
}

/** @returns false if another run has stored the snapshot meanwhile */
async function stream(transfer: Transfer, backup: ListedBackup, key: string): Promise<boolean> {
  const { destination, progress, signal } = transfer;
  const upload = await destination.begin(key, signal).catch(ignoreExisting);
  if (upload === undefined) return false;
  try {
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
    const { code, message, hint } = asFailure(error);
    throw new Unreadable(code, message, { hint, cause: error });
  }
}
