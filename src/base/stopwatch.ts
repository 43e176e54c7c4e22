/** Adds up the time that a caller waits for one party, such as a server. The waits must not overlap. */
export class Stopwatch {
  #totalMs = 0;

  /** The sum of all waits that have ended, rounded to milliseconds. */
  get seconds(): number {
    return Math.round(this.#totalMs) / 1_000;
  }

  /** Counts the time from now until `work` has ended. What its function did before it returned is no wait. */
  async waitFor<T>(work: Promise<T>): Promise<T> {
    const began = performance.now();
    try {
      return await work;
    } finally {
      this.#totalMs += performance.now() - began;
    }
  }

  /** Passes items on, and counts the waits for them, but not the time that the caller spends on each. */
  async *waitForEach<T>(items: AsyncIterable<T>): AsyncGenerator<T> {
    const iterator = items[Symbol.asyncIterator]();
    try {
      for (;;) {
        const next = await this.waitFor(iterator.next());
        if (next.done === true) return;
        yield next.value;
      }
    } finally {
      await iterator.return?.();
    }
  }
}
