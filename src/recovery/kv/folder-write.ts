import { forEachConcurrently } from '../../base/concurrently.ts';
import { asFailure } from '../../base/failure.ts';
import type { Words } from '../../base/words.ts';
import { writeTuning } from '../live/tuning.ts';
import { recorderFor, type Writes } from '../live/writes.ts';
import { applyEngine } from './engine.ts';
import {
  type FolderPlan,
  type FolderSession,
  LIVE_CONCURRENCY,
  needsMetadata,
  type PlannedSecret,
  secretDestination,
  withoutHiddenName,
} from './folder-plan.ts';
import { requireUnchanged, writeValues } from './live-secret.ts';
import { closeMetadataGap, writeMetadata } from './metadata.ts';

/** What became of the writes of a plan, by relative names. */
export interface FolderWrites extends Writes<string> {
  /**
   * Written secrets whose metadata did not come back: the token may not write it, or the live server has other
   * metadata.
   */
  readonly withoutMetadata: string[];
  isTuned: boolean;
}

/**
 * Carries out a plan as far as it can. Each write is made only if the secret is still as the plan found it. Never
 * rejects.
 */
export async function writeFolder(
  session: FolderSession,
  plan: FolderPlan,
  log: (line: Words) => void,
): Promise<FolderWrites> {
  const { live, access, folder, destination } = session;
  const writes: FolderWrites = { written: new Set(), withoutMetadata: [], failed: new Map(), isTuned: false };
  const wanted = plan.secrets.filter(({ willWrite }) => willWrite);

  const record = recorderFor(writes, wanted.length, log);
  const write = (planned: PlannedSecret): Promise<void> =>
    record(planned.secret.name, async () => {
      const { name } = planned.secret;
      const hasMetadata = await writeSecret(session, planned).catch((error: unknown) => {
        throw withoutHiddenName(access, name, error);
      });
      if (!hasMetadata) writes.withoutMetadata.push(name);
      return 'written';
    });
  try {
    if (wanted.length > 0) await applyEngine(session, { ...destination, settings: folder.settings }, plan.engine, log);
    await forEachConcurrently(wanted, write, LIVE_CONCURRENCY);
    // No secret depends on it.
    writes.isTuned = await writeTuning(live, plan.tuning, log);
  } catch (error) {
    writes.stopped = asFailure(error);
  }
  return writes;
}

/** Writes one secret of a plan. @returns false if it had metadata that did not come back */
async function writeSecret(
  { live, destination }: FolderSession,
  { secret, current, gap }: PlannedSecret,
): Promise<boolean> {
  const target = secretDestination(destination, secret);
  if (gap !== undefined) {
    await requireUnchanged(live, target, current);
    await closeMetadataGap(live, target, gap);
    return true;
  }
  const hasMetadata = !needsMetadata({ secret, current }) || (await writeMetadata(live, target)) === 'written';
  await writeValues(live, target, secret.data, current);
  return hasMetadata;
}
