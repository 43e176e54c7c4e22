/**
 * Tells the store of a partial restore: from which backup, and which engines it brings back. Backups alone cannot show
 * that, and an alarm ends only after a restore from the backup that it names. A later run of the same restore leaves
 * those engines alone.
 */
import { randomBytes } from 'node:crypto';
import { shortEngineId } from '../../../archive/engine-list.ts';
import { partialKey } from '../../../archive/keys.ts';
import { asFailure } from '../../../base/failure.ts';
import { withoutPassword } from '../../../base/urls.ts';
import { warning, words } from '../../../base/words.ts';
import type { PartialRecord } from '../../../history/records.ts';
import { RECORD_TIMEOUT_MS } from '../restore/records.ts';
import type { PartialInput } from './input.ts';
import type { PreparedPartial } from './prepare.ts';

/**
 * Writes one record. Never rejects.
 * @param appliedAt when the server took the snapshot, once the result is confirmed. The record before that is for a run
 * that gets killed. Its engines are only those that are gone, which no later backup can have unless they were restored.
 * @returns its key, if one was written
 */
export async function recordPartial(
  { destination, cluster, backup, now, log }: PartialInput,
  prepared: PreparedPartial,
  appliedAt?: Date,
): Promise<string | undefined> {
  const engines = prepared.engines.filter(({ isGone }) => isGone || appliedAt !== undefined);
  if (destination === undefined || (appliedAt === undefined && engines.length === 0)) return undefined;
  const record: PartialRecord = {
    restored: backup.key,
    sha256: prepared.backup.survey.archive.sha256,
    time: appliedAt ?? now(),
    servers: cluster.addresses.map(withoutPassword),
    raftAddress: prepared.target.raftAddress,
    engines: engines.map(({ uuid }) => shortEngineId(uuid)),
  };
  const key = partialKey(destination.prefix, record.time, randomBytes(4).toString('hex'));
  try {
    await destination.add(key, JSON.stringify(record), AbortSignal.timeout(RECORD_TIMEOUT_MS));
    return key;
  } catch (error) {
    log(warning(words`the store has taken no record of this restore (${asFailure(error).words}). ${WITHOUT_RECORD}`));
    return undefined;
  }
}

const WITHOUT_RECORD = 'An alarm about this loss may stay until you accept the next backup.';

/** Removes the first record of a run that has surely changed nothing, so that it can be repeated. Never rejects. */
export async function withdrawRecord({ destination }: PartialInput, key: string | undefined): Promise<void> {
  if (key !== undefined) await destination?.remove(key, AbortSignal.timeout(RECORD_TIMEOUT_MS)).catch(() => undefined);
}
