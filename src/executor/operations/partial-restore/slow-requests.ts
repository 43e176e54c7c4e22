/** Waits for the requests that run. Each may write before it ends, and a restore would discard that write. */
import { Failure } from '../../../base/failure.ts';
import { firstNames } from '../../../base/first-names.ts';
import { printable } from '../../../base/layout.ts';
import { sleep } from '../../../base/time.ts';
import { formatDuration } from '../../../base/units.ts';
import { readRunningRequests, type RunningRequest } from '../../../openbao/running-requests.ts';
import type { LeaderSession } from '../restore/leader-session.ts';
import type { PartialInput } from './input.ts';

/** How long the end of an upload is held back for requests. By default a server gives the whole upload 30 s. */
const HOLD_BACK_MS = 5_000;
/** How long an attempt waits before its snapshot. By default a server ends a request after 90 s. */
const LONGEST_REQUEST_MS = 100_000;
const POLL_MS = 250;

const listOf = (running: readonly RunningRequest[]): string =>
  printable(firstNames([...new Set(running.map(({ description }) => description))], 3));

/** Requests run that may write. */
export class RequestsRun extends Failure {
  /** Whether another attempt is of no use. */
  readonly isLasting: boolean;

  constructor(running: readonly RunningRequest[], waitedMs: number) {
    super('restore-refused', `requests that may write still run after ${formatDuration(waitedMs)}: ${listOf(running)}`);
    this.isLasting = waitedMs >= LONGEST_REQUEST_MS;
  }
}

/**
 * Whether the end of an upload waits for requests.
 * @throws {RequestsRun} once it has waited long enough
 */
export function holdsBackFor(input: PartialInput, running: readonly RunningRequest[], waitedMs: number): boolean {
  if (running.length === 0 || input.allowsLostWrites) return false;
  if (waitedMs >= HOLD_BACK_MS) throw new RequestsRun(running, waitedMs);
  return true;
}

/**
 * Waits until the requests that run now have ended, so that the next snapshot has their writes. Later ones are left to
 * the last check.
 * @throws {RequestsRun} if one does not end, unless lost writes are allowed
 */
export async function awaitRunningRequests(input: PartialInput, { leader, token }: LeaderSession): Promise<void> {
  const { now, log, signal } = input;
  const read = async (): Promise<RunningRequest[]> => (await readRunningRequests(leader, token, signal)) ?? [];
  const began = now().getTime();
  for (let running = await read(), polls = 0; running.length > 0; polls += 1) {
    const waitedMs = now().getTime() - began;
    if (waitedMs >= LONGEST_REQUEST_MS) {
      if (input.allowsLostWrites) return;
      throw new RequestsRun(running, waitedMs);
    }
    if (polls === 1) log(`waiting for requests that run: ${listOf(running)}`);
    await sleep(POLL_MS, signal);
    const ids = new Set(running.map(({ id }) => id));
    running = (await read()).filter(({ id }) => ids.has(id));
  }
}
