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
  const content: Pick<PartialRecord, 'engines' | 'resets'> =
    appliedAt === undefined ? intentOf(prepared) : { engines: idsOf(prepared.engines) };
  if (destination === undefined || (content.engines ?? content.resets) === undefined) return undefined;
  const record: PartialRecord = {
    restored: backup.key,
    sha256: prepared.backup.survey.archive.sha256,
    time: appliedAt ?? now(),
    servers: cluster.addresses.map(withoutPassword),
    raftAddress: prepared.target.raftAddress,
    ...content,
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

const WITHOUT_RECORD =
  'Do not repeat it with --only, which would reset the mounts. ' +
  'An alarm about this loss may stay until you accept the next backup.';

/** Removes the first record of a run that has surely changed nothing, so that it can be repeated. Never rejects. */
export async function withdrawRecord({ destination }: PartialInput, key: string | undefined): Promise<void> {
  if (key !== undefined) await destination?.remove(key, AbortSignal.timeout(RECORD_TIMEOUT_MS)).catch(() => undefined);
}

const idsOf = (engines: PreparedPartial['engines']): string[] => engines.map(({ uuid }) => shortEngineId(uuid));

function intentOf({ engines, plan }: PreparedPartial): Pick<PartialRecord, 'engines' | 'resets'> {
  const gone = idsOf(engines.filter(({ isGone }) => isGone));
  const resets = plan.items.flatMap(({ id = '', putBack }) => (putBack ? [[shortEngineId(id), putBack.digest]] : []));
  return {
    ...(gone.length > 0 && { engines: gone }),
    ...(resets.length > 0 && { resets: Object.fromEntries(resets) as Record<string, string> }),
  };
}
