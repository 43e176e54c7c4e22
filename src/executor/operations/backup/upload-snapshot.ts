import { asFailure, Failure } from '../../../base/failure.ts';
import type { SnapshotSource, SourcedSnapshot } from '../../../openbao/snapshot-source.ts';
import type { VerifiedArchive } from '../../../archive/archive.ts';
import { verifyStream } from '../../../archive/verify-stream.ts';
import type { ObjectStore, StoredObject } from '../../../stores/store.ts';
import { words } from '../../../base/words.ts';
import { sentences } from '../../../archive/backup-names.ts';

/** Source and destination of a snapshot. */
export interface SnapshotUpload {
  /** Starts reading the snapshot. */
  readonly open: (signal: AbortSignal) => Promise<SourcedSnapshot>;
  readonly store: Pick<ObjectStore, 'begin'>;
  readonly key: string;
  /** Called with the number of bytes read so far. */
  readonly progress: (bytes: number) => void;
  readonly signal: AbortSignal;
}

/** A snapshot that is verified and stored. */
export interface UploadedSnapshot {
  readonly archive: VerifiedArchive;
  readonly stored: StoredObject;
  /** Milliseconds for which it blocked a leader change. */
  readonly leaderBlockedMs: number;
  readonly source: SnapshotSource;
}

/**
 * Streams a snapshot from OpenBao to the store. The object is committed only after its content was verified:
 * an earlier failure leaves no object.
 *
 * The upload is begun first: an unreachable store must not be noticed only while a snapshot blocks a leader change.
 */
export async function uploadSnapshot(input: SnapshotUpload): Promise<UploadedSnapshot> {
  const broken = new AbortController();
  const signal = AbortSignal.any([input.signal, broken.signal]);
  const upload = await input.store.begin(input.key, signal);
  try {
    const snapshot = await input.open(signal);
    snapshot.broken.addEventListener('abort', () => broken.abort(snapshot.broken.reason), { once: true });
    const archive = await verifyStream(snapshot.chunks, input.progress, upload);
    snapshot.requireRecent(archive.raft);
    return {
      archive,
      stored: await upload.commit(),
      leaderBlockedMs: snapshot.leaderBlockedMs(),
      source: snapshot.source,
    };
  } catch (error) {
    const left = await upload.abort();
    throw left === undefined ? error : withLeftoverHint(asFailure(error), left);
  }
}

/** The failure of a run whose upload could not be removed either. */
function withLeftoverHint(failure: Failure, left: Failure): Failure {
  const after = words`Parts of the upload may be left in the store (${left.words}); a later run or a lifecycle rule removes them.`;
  return failure.with({ hint: sentences(failure.hintWords, after), cause: left });
}
