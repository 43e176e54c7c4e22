/** How long to wait between tries, in milliseconds. */
export interface Backoff {
  /** After the first failure; doubled after each further one. */
  readonly first: number;
  readonly longest: number;
}

/** Milliseconds to wait after `failures` consecutive failures. Each call gives the same result. */
export function steadyBackoffDelay(failures: number, { first, longest }: Backoff): number {
  return Math.min(first * 2 ** (failures - 1), longest);
}

/**
 * As {@link steadyBackoffDelay}, but up to half is subtracted at random, so that clients do not retry in step.
 * @param random from 0 to below 1, as `Math.random`
 */
export function backoffDelay(failures: number, backoff: Backoff, random = Math.random): number {
  return steadyBackoffDelay(failures, backoff) * (1 - random() / 2);
}
