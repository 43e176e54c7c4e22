import { forEachConcurrently } from '../../base/concurrently.ts';
import { asFailure, type Failure } from '../../base/failure.ts';
import { isOfOneWrite, progressOf } from '../live/writes.ts';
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
import { requireUnchanged, writeMetadata, writeValues } from './live-secret.ts';
import { closeMetadataGap } from './metadata.ts';

/** What became of the writes of a plan, by relative names. */
export interface FolderWrites {
  readonly written: string[];
  /**
   * Written secrets whose metadata did not come back: the token may not write it, or the live server has other
   * metadata.
   */
  readonly withoutMetadata: string[];
  readonly failed: Map<string, Failure>;
  /** Why the remaining writes were not tried. */
  stopped?: Failure;
}

/**
 * Carries out a plan as far as it can. Each write is made only if the secret is still as the plan found it. Never
 * rejects.
 */
export async function writeFolder(
  session: FolderSession,
  plan: FolderPlan,
  log: (line: string) => void,
): Promise<FolderWrites> {
  const { live, permissions, access, folder, destination } = session;
  const writes: FolderWrites = { written: [], withoutMetadata: [], failed: new Map() };
  const wanted = plan.secrets.filter(({ willWrite }) => willWrite);
  const progress = progressOf(wanted.length, log);
  const write = async (planned: PlannedSecret): Promise<void> => {
    const { name } = planned.secret;
    try {
      if (!(await writeSecret(session, planned))) writes.withoutMetadata.push(name);
      progress(writes.written.push(name));
    } catch (error) {
      const failure = asFailure(withoutHiddenName(access, name, error));
      if (!isOfOneWrite(failure)) throw failure;
      writes.failed.set(name, failure);
    }
  };
  try {
    await applyEngine(live, permissions, { ...destination, settings: folder.settings }, plan.engine);
    await forEachConcurrently(wanted, write, LIVE_CONCURRENCY);
  } catch (error) {
    writes.stopped = asFailure(error);
  }
  return writes;
}

/** @returns false if it had metadata that did not come back */
async function writeSecret(
  { live, destination }: FolderSession,
  { secret, current, gap }: PlannedSecret,
): Promise<boolean> {
  const target = secretDestination(destination, secret);
  // Check-and-set misses an undelete, and a secret that was removed and has reached the same version again.
  if (current.version !== 0) await requireUnchanged(live, target, current);
  if (gap !== undefined) {
    await closeMetadataGap(live, target, gap);
    return true;
  }
  const hasMetadata = !needsMetadata({ secret, current }) || (await writeMetadata(live, target)) === 'written';
  await writeValues(live, target, secret.data, current);
  return hasMetadata;
}
