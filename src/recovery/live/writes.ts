/** What all runs of many writes have in common. */
import type { Failure, FailureCode } from '../../base/failure.ts';

const OF_ONE_WRITE: ReadonlySet<FailureCode> = new Set(['server-failed', 'server-forbidden', 'config']);

/** Progress is reported for each tenth, but for no fewer writes than this. */
const MIN_PROGRESS_STEP = 50;

/**
 * Whether it is a refused request, or a change since the plan. After any other failure the next write would fail too.
 */
export function isOfOneWrite({ code }: Failure): boolean {
  return OF_ONE_WRITE.has(code);
}

/** Returns a function to call after each write, with the number of writes so far. */
export function progressOf(total: number, log: (line: string) => void): (done: number) => void {
  const step = Math.max(MIN_PROGRESS_STEP, Math.ceil(total / 10));
  return (done) => {
    if (done % step === 0) log(`${done} of ${total} written`);
  };
}
