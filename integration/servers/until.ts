import { messageOf } from '../../src/base/failure.ts';
import { sleep } from '../../src/base/time.ts';

/**
 * Polls until `check` returns something other than undefined or false. An error counts as "not yet".
 * @param what goes into the message: "waited 60 s until `what`"
 * @param within timeout in milliseconds
 */
export async function until<T>(
  what: string,
  check: () => Promise<T | undefined | false> | T | undefined | false,
  within = 60_000,
): Promise<T> {
  const end = Date.now() + within;
  let last: string;
  do {
    const started = Date.now();
    try {
      const result = await check();
      if (result !== undefined && result !== false) return result;
      last = 'not yet';
    } catch (error) {
      last = messageOf(error);
    }
    // Back off after an expensive check, to leave CPU for the server.
    await sleep(Math.min(100 + 4 * (Date.now() - started), 600));
  } while (Date.now() < end);
  throw new Error(`waited ${within / 1_000} s until ${what}: ${last}`);
}
