import { ABORTED_READ } from '../../openbao/limits.ts';
import { DEFAULT_SNAPSHOT_LIMITS, readSnapshot } from '../../openbao/snapshot.ts';
import { unreadLiveData } from '../../recovery/views/unread.ts';
import type { PluginSession } from './session.ts';

/**
 * Streams a fresh snapshot from the leader, under the user's token and within the limits of a backup.
 * @throws {Failure} as `readSnapshot`, also while it is read
 */
export async function* streamLiveSnapshot(live: PluginSession, done: AbortSignal): AsyncGenerator<Buffer> {
  try {
    const options = { ...DEFAULT_SNAPSHOT_LIMITS, watchAt: await live.connectAgain() };
    const signal = AbortSignal.any([live.signal, done]);
    yield* (await readSnapshot(live.node, live.token, options, signal)).chunks;
  } catch (error) {
    const failure = unreadLiveData(error);
    if (failure.code !== 'no-leader' || failure.reason === ABORTED_READ) throw failure;
    throw failure.with({ hint: 'If BAO_ADDR names a standby, set it to the leader. Otherwise try again.' });
  }
}
