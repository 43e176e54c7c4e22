import { randomBytes } from 'node:crypto';
import type { Ended, Started } from '../../history/records.ts';
import { endedKey, startedKey } from '../../snapshot/keys.ts';
import type { Repository } from '../repository/repository.ts';

/** Ends the record of a restore. Never rejects: without its end, the restore counts from its start. */
export type EndRecord = (ended: Ended, signal: AbortSignal) => Promise<void>;

/**
 * Records that a backup is about to be restored.
 * @throws {Failure} of the store
 */
export async function startRecord(
  repository: Repository,
  started: Started,
  signal: AbortSignal,
): Promise<EndRecord> {
  const newest = await newestStart(repository, started.time, signal);
  const later = (time: Date): Date => (newest !== undefined && newest > time ? newest : time);
  const time = later(started.time);
  const key = startedKey(repository.prefix, time, randomBytes(4).toString('hex'));
  await repository.add(key, JSON.stringify({ ...started, time }), signal);
  return (ended, stop) =>
    repository
      .add(endedKey(key), JSON.stringify({ ...ended, time: later(ended.time) }), stop)
      .catch(() => undefined);
}

/** Credentials that may write need not list or read. */
async function newestStart(
  repository: Repository,
  now: Date,
  signal: AbortSignal,
): Promise<Date | undefined> {
  const first = await repository
    .newestFirst(() => true, now, signal)
    .next()
    .catch(() => undefined);
  return first?.done === false ? first.value.started : undefined;
}
