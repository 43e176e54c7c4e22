import { warning } from '../../base/words.ts';
import type { Progress } from './wait-for-job.ts';

/**
 * Waits for something that runs in Kubernetes. Ctrl-C ends only the waiting, which a warning says.
 * @param what continues "stopped waiting, but"
 */
export async function warnIfInterrupted<T>(
  { log, signal }: Progress,
  what: string,
  waiting: Promise<T>,
): Promise<T> {
  try {
    return await waiting;
  } catch (error) {
    if (signal.aborted) log(warning(`stopped waiting, but ${what}`));
    throw error;
  }
}
