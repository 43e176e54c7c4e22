import { asFailure, Failure } from '../../base/failure.ts';
import type { SnapshotSource, SourcedSnapshot } from '../../openbao/snapshot-source.ts';
import { ArchiveVerifier, type VerifiedArchive } from '../../snapshot/archive.ts';
import type { ObjectStore, StoredObject, Upload } from '../../stores/store.ts';

/** From where to where a snapshot is copied. */
export interface SnapshotUpload {
  /** Begins to read the snapshot. */
  readonly open: (signal: AbortSignal) => Promise<SourcedSnapshot>;
  readonly store: ObjectStore;
  readonly key: string;
  /** Called with the number of bytes read so far. */
  readonly progress: (bytes: number) => void;
  readonly signal: AbortSignal;
}

/** A snapshot that is proven, and stored as proven. */
export interface UploadedSnapshot {
  readonly archive: VerifiedArchive;
  readonly stored: StoredObject;
  /** Milliseconds for which it blocked a leader change. */
  readonly leaderBlockedMs: number;
  readonly source: SnapshotSource;
}

/**
 * Streams a snapshot from OpenBao to the store. The object is committed only after its content was proven;
 * whatever fails before leaves none.
 *
 * The upload is begun first: an unreachable store must not be noticed only while a snapshot blocks a leader change.
 */
export async function uploadSnapshot(copying: SnapshotUpload): Promise<UploadedSnapshot> {
  const broken = new AbortController();
  const signal = AbortSignal.any([copying.signal, broken.signal]);
  const upload = await copying.store.begin(copying.key, signal);
  try {
    const snapshot = await copying.open(signal);
    snapshot.broken.addEventListener('abort', () => broken.abort(snapshot.broken.reason), { once: true });
    const archive = await verifyStream(snapshot.chunks, copying.progress, upload);
    snapshot.requireRecent(archive.raft);
    return {
      archive,
      stored: await upload.commit(),
      leaderBlockedMs: snapshot.held(),
      source: snapshot.source,
    };
  } catch (error) {
    const left = await upload.abort();
    throw left === undefined ? error : remains(asFailure(error), left);
  }
}

/** The failure of a run whose upload could not be cleared away either. */
function remains({ code, message, hint = '' }: Failure, left: Failure): Failure {
  const after = `Parts of the upload may be left in the store (${left.message}); a later run or a lifecycle rule removes them.`;
  return new Failure(code, message, { hint: `${hint} ${after}`.trim(), cause: left });
}

/** Reads an object to its end and proves it again. */
export async function verifyObject(
  store: ObjectStore,
  key: string,
  options: { readonly progress?: (bytes: number) => void; readonly signal: AbortSignal },
): Promise<VerifiedArchive> {
  return verifyStream((await store.read(key, options.signal)).chunks, options.progress);
}

/** Proves an archive while it passes, and hands it on to `upload` where there is one. */
export async function verifyStream(
  chunks: AsyncIterable<Buffer>,
  progress?: (bytes: number) => void,
  upload?: Upload,
): Promise<VerifiedArchive> {
  const proof = new ArchiveVerifier();
  let bytes = 0;
  try {
    for await (const chunk of chunks) {
      await Promise.all([proof.write(chunk), upload?.write(chunk)]);
      bytes += chunk.length;
      progress?.(bytes);
    }
    return await proof.end();
  } finally {
    proof.destroy();
  }
}
