import { messageOf } from '../../src/base/failure.ts';
import { sleep } from '../../src/base/time.ts';

/**
 * Asks again and again until `check` gives something other than undefined and false; an error counts as "not yet".
 * @param what goes into the message: "waited 60 s until `what`"
 * @param within milliseconds; generous, since it is only spent when something is wrong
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
    // An expensive check must leave the processor to what it waits for.
    await sleep(Math.min(100 + 4 * (Date.now() - started), 600));
  } while (Date.now() < end);
  throw new Error(`waited ${within / 1_000} s until ${what}: ${last}`);
}
