/** How long to wait between tries, in milliseconds. */
export interface Backoff {
  /** After the first failure; doubled after each further one. */
  readonly first: number;
  readonly longest: number;
}

/**
 * Milliseconds to wait after `failures` consecutive failures. Up to half is subtracted at random, so that clients do
 * not retry in step.
 * @param random from 0 to below 1, as `Math.random`
 */
export function backoffDelay(failures: number, { first, longest }: Backoff, random = Math.random): number {
  const pause = Math.min(first * 2 ** (failures - 1), longest);
  return pause * (1 - random() / 2);
}
