import { setTimeout as delay } from 'node:timers/promises';

/** Waits for `milliseconds`; rejects with the signal's reason as soon as `signal` is aborted. */
export async function sleep(milliseconds: number, signal?: AbortSignal): Promise<void> {
  try {
    await delay(milliseconds, undefined, signal ? { signal } : {});
  } catch (error) {
    signal?.throwIfAborted();
    throw error;
  }
}

/**
 * The result of `work`, or the rejection `late()` after `milliseconds`. The work itself continues unless it has its own
 * signal.
 */
export async function withTimeout<T>(work: Promise<T>, milliseconds: number, late: () => Error): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const tooLate = new Promise<never>((_resolve, reject) => {
    timer = setTimeout(() => reject(late()), milliseconds);
  });
  try {
    return await Promise.race([work, tooLate]);
  } finally {
    clearTimeout(timer);
  }
}

/**
 * The outcome of `work`, or the signal's reason as soon as it is aborted. Work that is aborted before is not begun.
 *
 * For work that ignores the signal or is slow to follow it, such as an SDK that fetches credentials. It may continue
 * after the abort; its outcome is ignored.
 */
export async function untilAborted<T>(work: () => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return work();
  signal.throwIfAborted();
  const aborted = Promise.withResolvers<never>();
  const onAbort = (): void => aborted.reject(signal.reason);
  signal.addEventListener('abort', onAbort, { once: true });
  try {
    return await Promise.race([work(), aborted.promise]);
  } finally {
    signal.removeEventListener('abort', onAbort);
  }
}

/** How {@link retry} tries again. */
export interface RetryOptions {
  /** Total number of attempts, including the first. */
  readonly attempts: number;
  /** Milliseconds before the second try; doubled before each further one, with up to a quarter of jitter. */
  readonly firstDelay: number;
  /** Whether this error is transient. */
  readonly shouldRetry: (error: unknown) => boolean;
  readonly signal?: AbortSignal;
}

/** Runs `work` until it succeeds, fails permanently, or has used all attempts. */
export async function retry<T>(work: (attempt: number) => Promise<T>, options: RetryOptions): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    options.signal?.throwIfAborted();
    try {
      return await work(attempt);
    } catch (error) {
      if (attempt >= options.attempts || !options.shouldRetry(error)) throw error;
      const pause = options.firstDelay * 2 ** (attempt - 1);
      await sleep(pause * (1 + Math.random() / 4), options.signal);
    }
  }
}
