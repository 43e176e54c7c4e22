import { Failure } from '../../../base/failure.ts';
import { sleep } from '../../../base/time.ts';
import { waitUntil } from '../../rescue/wait.ts';

/** Milliseconds for Kubernetes to remove an object. */
const STEP_TIMEOUT_MS = 5 * 60_000;

/** {@link waitUntil} on the real clock. */
export function waitAtMost(timeoutMs: number, signal: AbortSignal, check: () => Promise<boolean>): Promise<boolean> {
  return waitUntil({ now: () => new Date(), sleep, signal }, timeoutMs, check);
}

/** @throws {Failure} `interrupted` if `check` has not passed in time */
export async function waitForStep(what: string, signal: AbortSignal, check: () => Promise<boolean>): Promise<void> {
  if (!(await waitAtMost(STEP_TIMEOUT_MS, signal, check)))
    throw new Failure('interrupted', `gave up waiting until ${what}`);
}
