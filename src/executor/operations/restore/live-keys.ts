/** Holds the keys of a backup against those of the live data, before a restore. */
import { usualDataMs } from '../../../api/data-time.ts';
import type { KeyChanges } from '../../../api/key-changes.ts';
import { LIVE } from '../../../api/preview.ts';
import type { BackupFacts } from '../../../archive/facts.ts';
import { asFailure, withoutStop } from '../../../base/failure.ts';
import { formatDuration } from '../../../base/units.ts';
import { areOfDifferentClusters, type KeySides } from '../../inspect/key-changes.ts';
import { type CoreEntries, readFactsAndKeys } from '../../inspect/snapshot-facts.ts';
import { liveSnapshot, type LiveSnapshotInput } from '../live-snapshot.ts';

/**
 * Milliseconds for the beginning of a live snapshot. The servers may be broken, and a restore must not wait long for
 * them.
 */
const TIMEOUT_MS = 60_000;

/** What reading the live keys needs. */
export interface LiveKeysInput extends LiveSnapshotInput {
  /** The size of the backup. The live data is probably of that size too. */
  readonly facts: Pick<BackupFacts, 'bytes'>;
  /** The keys of the live data, if a preview has already read them. */
  readonly liveKeys?: CoreEntries | undefined;
  readonly signal: AbortSignal;
}

/**
 * The encrypted keys of the live data, or why they were not read. Those of another cluster need not be: they all
 * differ.
 */
export async function readLiveKeys(
  input: LiveKeysInput,
  sides: Omit<KeySides, 'isForced'>,
): Promise<{ readonly entries?: CoreEntries } & Pick<KeyChanges, 'notCompared'>> {
  if (areOfDifferentClusters(sides)) return {};
  if (input.liveKeys !== undefined) return { entries: input.liveKeys };
  const timeoutMs = TIMEOUT_MS + Math.floor(usualDataMs(input.facts.bytes));
  const deadline = AbortSignal.timeout(timeoutMs);
  try {
    const chunks = liveSnapshot(input, AbortSignal.any([input.signal, deadline]));
    return { entries: (await readFactsAndKeys(LIVE, chunks)).stored };
  } catch (error) {
    input.signal.throwIfAborted();
    if (deadline.aborted) return { notCompared: `the server sent no snapshot within ${formatDuration(timeoutMs)}` };
    const { code, message } = asFailure(error);
    return {
      notCompared: code === 'server-forbidden' ? 'the login may not read a snapshot' : withoutStop(message),
    };
  }
}
