/** How long to wait between tries, in milliseconds. */
export interface Backoff {
  /** After the first failure; doubled after each further one. */
  readonly first: number;
  readonly longest: number;
}

/**
 * Milliseconds to wait after the `failures`-th failure in a row. Up to half of it is taken off at random, so that
 * those who failed together do not come back together.
 * @param random from 0 to below 1, as `Math.random`
 */
export function backoffDelay(failures: number, { first, longest }: Backoff, random = Math.random): number {
  const pause = Math.min(first * 2 ** (failures - 1), longest);
  return pause * (1 - random() / 2);
}
