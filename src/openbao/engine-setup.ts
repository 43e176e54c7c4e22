import { sleep } from '../base/time.ts';
import { isRefusedFor } from './refusal.ts';

const POLL_INTERVAL_MS = 100;

/**
 * Repeats a request for as long as its engine refuses it because it is setting up or upgrading its storage.
 * @param limit milliseconds after which that refusal is thrown
 */
export async function onceSetUp<T>(request: () => Promise<T>, limit: number, signal: AbortSignal): Promise<T> {
  for (let waited = 0; ; waited += POLL_INTERVAL_MS) {
    try {
      return await request();
    } catch (error) {
      if (!isRefusedFor(error, 'engine-upgrading') || waited >= limit) throw error;
      await sleep(POLL_INTERVAL_MS, signal);
    }
  }
}
