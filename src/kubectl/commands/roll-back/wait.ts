import { Failure } from '../../../base/failure.ts';
import { sleep } from '../../../base/time.ts';
import { waitUntil } from '../../rescue/wait.ts';

/** Milliseconds for Kubernetes to remove an object. */
const STEP_TIMEOUT_MS = 5 * 60_000;

/** @throws {Failure} `interrupted` if `check` has not passed in time */
export async function waitForStep(what: string, signal: AbortSignal, check: () => Promise<boolean>): Promise<void> {
  if (!(await waitUntil({ now: () => new Date(), sleep, signal }, STEP_TIMEOUT_MS, check)))
    throw new Failure('interrupted', `gave up waiting until ${what}`);
}
