import { sleep } from '../base/time.ts';
import { shortText } from './short-text.ts';

/**
 * The wait before a rejected request is repeated. Quotas count per second by default. All waits together stay below the
 * shortest timeout of a request.
 */
const DELAY_MS = 1_000;
const RETRIES = 3;

/**
 * Repeats a request that a rate-limit quota has rejected. That is safe for any method: the server has not processed it.
 */
export async function withinQuota<T extends { readonly status: number; readonly body: string | AsyncIterable<Buffer> }>(
  send: () => Promise<T>,
  signal: AbortSignal,
): Promise<T> {
  for (let retries = 0; ; retries += 1) {
    const response = await send();
    if (response.status !== 429 || retries === RETRIES) return response;
    // The connection is free for the next request only after the body is read.
    if (typeof response.body !== 'string') await shortText(response.body);
    await sleep(DELAY_MS, signal);
  }
}
