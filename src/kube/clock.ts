/** An injectable clock, so that tests need not wait. */
export interface Clock {
  /** Monotonic milliseconds. */
  now(): number;
  /** Calls `then` once, after `milliseconds`. Returns a function that cancels it. */
  after(milliseconds: number, then: () => void): () => void;
}

/** Maximum delay of a Node.js timer; a longer one fires immediately. */
const MAX_DELAY_MS = 2 ** 31 - 1;

/** The time of this machine. A wait of more than 24 days ends after 24 days. */
export const machineClock: Clock = {
  now: () => performance.now(),
  after(milliseconds, then) {
    const timer = setTimeout(then, Math.min(milliseconds, MAX_DELAY_MS));
    return () => clearTimeout(timer);
  },
};
