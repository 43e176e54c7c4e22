/** Stores until when backups stay after a loss, and removes those records once they are of no use. */
import { hash } from 'node:crypto';
import { parsePeriodKey, periodKey } from '../../archive/keys.ts';
import { forEachConcurrently } from '../../base/concurrently.ts';
import { asFailure } from '../../base/failure.ts';
import type { LossPeriod } from '../../history/history.ts';
import { periodBelow } from '../../history/records.ts';
import type { Catalogue } from './catalogue.ts';
import type { Repository } from './repository.ts';

/** Returns the key and the text of a period's record. Two runs that find the same period write the same record. */
export function recordOfPeriod(period: LossPeriod): [key: string, text: string] {
  const { subject, since, start, ends } = periodBelow('', period);
  const text = JSON.stringify({ subject, since, start, ends });
  return [periodKey(period.key, period.until, hash('sha256', text).slice(0, 8)), text];
}

/**
 * Stores periods. No object is overwritten, so the credentials need only create.
 * @throws {Failure} of the store
 */
export function storePeriods(
  repository: Repository,
  periods: readonly LossPeriod[],
  signal: AbortSignal,
): Promise<void> {
  return forEachConcurrently(new Map(periods.map(recordOfPeriod)), async ([key, text]) => {
    await repository.add(key, text, signal).catch((error: unknown) => {
      if (asFailure(error).code !== 'object-exists') throw error;
    });
  });
}

/**
 * Removes the records of periods that are over, and whose backups an earlier run has deleted. If an older backup has
 * the same data, the present run has stored the period for that one.
 */
export function removeEndedPeriods(
  repository: Repository,
  { records, modified }: Catalogue,
  now: Date,
  signal: AbortSignal,
): Promise<void> {
  return forEachConcurrently(records, async (record) => {
    const period = parsePeriodKey(record);
    if (period && period.until <= now && !modified.has(period.key)) await repository.remove(record, signal);
  });
}
