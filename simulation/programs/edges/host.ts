import type { Host } from '../outside.ts';

/** One of the parameters that a bundle is called with. */
declare const simulatedHost: () => Host;

/** The process that runs this code, and its world. */
export function host(): Host {
  return simulatedHost();
}
