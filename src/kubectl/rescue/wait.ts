/** Milliseconds between checks. */
const POLL_INTERVAL_MS = 1_000;

/** The clock of a wait. */
export interface Waiting {
  readonly now: () => Date;
  readonly sleep: (milliseconds: number, signal: AbortSignal) => Promise<void>;
  readonly signal: AbortSignal;
}

/** Polls until `check` passes. False after `timeout` milliseconds. */
export async function waitUntil(
  { now, sleep, signal }: Waiting,
  timeout: number,
  check: () => Promise<boolean>,
): Promise<boolean> {
  const end = now().getTime() + timeout;
  while (!(await check())) {
    if (now().getTime() >= end) return false;
    await sleep(POLL_INTERVAL_MS, signal);
  }
  return true;
}
