import { manifestKey } from '../../../archive/keys.ts';
import { Failure } from '../../../base/failure.ts';
import { firstNames } from '../../../base/first-names.ts';
import { byKey } from '../../../base/paths.ts';
import { warning } from '../../../base/words.ts';
import { markedBackups, type Unusable } from '../../repository/catalogue.ts';
import type { Repository } from '../../repository/repository.ts';
import { hintForEmpty } from '../../repository/unlisted.ts';
import { mayBeRunning } from '../../repository/unusable.ts';
import { isFailed, verifyByKey, type VerifyOptions, type VerifyResult } from './stored.ts';

/** What `verify --all` has found. */
export interface VerifyResults {
  /** The result for each backup, oldest first. */
  readonly results: readonly VerifyResult[];
  /** Set if a backup failed, or none was verified. */
  readonly failure: Failure | undefined;
}

/** Keys that an error names. The output has all. */
const NAMED = 3;

/**
 * Verifies every backup of a cluster, one at a time, and continues after a damaged one.
 * @throws {Failure} if the store itself fails
 */
export async function verifyAll(repository: Repository, now: Date, reading: VerifyOptions): Promise<VerifyResults> {
  const { log, signal } = reading;
  const { backups, unusable, shadowingObject } = await repository.list(signal);
  const results: VerifyResult[] = [];
  const listed = [...backups, ...markedBackups(unusable)];
  for (const [at, { key }] of listed.entries()) {
    log(`verifying ${at + 1} of ${listed.length}: ${key}`);
    results.push(await verifyByKey(repository, key, reading));
  }
  for (const each of unusable.filter(({ backup }) => backup === undefined)) {
    if (mayBeRunning(each, now)) log(warning(`${each.key} has no manifest yet, and is not verified`));
    else results.push(await resultFromListing(repository, each, signal));
  }
  results.sort(byKey);
  return { results, failure: failureOf(results, repository, shadowingObject) };
}

/**
 * The result for a backup that the listing shows to be unusable. A manifest without its snapshot is a lost backup,
 * unless the listing saw a deletion that has ended since.
 */
async function resultFromListing(
  repository: Repository,
  { key, reason, failure }: Unusable,
  signal: AbortSignal,
): Promise<VerifyResult> {
  if (reason === 'damaged' || reason === 'archived') return { key, result: reason, failure };
  const isDeleted = reason === 'no-snapshot' && !(await repository.exists(manifestKey(key), signal));
  return { key, result: isDeleted ? 'gone' : 'unreadable', failure };
}

function failureOf(
  results: readonly VerifyResult[],
  { prefix, url }: Repository,
  shadowingObject: string | undefined,
): Failure | undefined {
  const failed = results.filter(isFailed);
  if (failed.length === 0) {
    if (results.some(({ result }) => result === 'verified')) return undefined;
    return new Failure('object-missing', `no backup could be verified below ${prefix} in ${url}`, {
      hint: results[0]?.failure?.hintWords ?? hintForEmpty({ shadowingObject }),
    });
  }
  return errorFor(failed, results.length);
}

function errorFor(failed: readonly VerifyResult[], total: number): Failure {
  const keys = failed.map(({ key }) => key);
  const isDamaged = failed.some(({ result }) => result === 'damaged');
  const code = isDamaged ? 'snapshot-unproven' : (failed[0]?.failure?.code ?? 'not-a-backup');
  return new Failure(code, `${failed.length} of ${total} backups cannot be restored: ${firstNames(keys, NAMED)}`, {
    hint: 'Replace them with good copies if you have any, and check the disks of the store.',
  });
}
