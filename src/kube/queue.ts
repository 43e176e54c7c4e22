import { type Backoff, backoffDelay } from './backoff.ts';
import { type Clock, machineClock } from './clock.ts';
import type { Key } from './object.ts';

export interface QueueOptions {
  /** Keys worked on at the same time. */
  readonly workers: number;
  /**
   * Does the work for one key. Resolves to the milliseconds after which to repeat it; a rejection repeats it with
   * backoff.
   */
  readonly work: (key: Key) => Promise<number | undefined>;
  readonly backoff?: Backoff;
  readonly clock?: Clock;
  readonly random?: () => number;
}

const BACKOFF_MS = { first: 1_000, longest: 300_000 };

/**
 * A deduplicating work queue. A key is queued at most once and never runs concurrently. If it is added while it runs,
 * it runs again afterwards.
 */
export class WorkQueue {
  readonly #options: Required<QueueOptions>;
  readonly #due = new Set<Key>();
  /** `at` is in milliseconds of the queue's clock. */
  readonly #later = new Map<Key, { readonly at: number; readonly cancel: () => void }>();
  readonly #running = new Map<Key, Promise<void>>();
  readonly #failures = new Map<Key, number>();
  #open = false;

  constructor(options: QueueOptions) {
    this.#options = { backoff: BACKOFF_MS, clock: machineClock, random: Math.random, ...options };
  }

  /** How many keys are due and wait for a free worker. */
  get depth(): number {
    return this.#due.size;
  }

  /** Queues `key`, now or after some milliseconds. The earliest of several times wins. */
  add(key: Key, after = 0): void {
    const at = this.#options.clock.now() + after;
    const planned = this.#later.get(key);
    if (this.#due.has(key) || (planned !== undefined && planned.at <= at)) return;
    planned?.cancel();
    if (after > 0) {
      const cancel = this.#options.clock.after(after, () => this.#makeDue(key));
      this.#later.set(key, { at, cancel });
    } else this.#makeDue(key);
  }

  /** Starts processing, including keys that were added earlier. */
  start(): void {
    this.#open = true;
    this.#next();
  }

  /** Starts no more work, and resolves when running work has ended. */
  async stop(): Promise<void> {
    this.#open = false;
    for (const { cancel } of this.#later.values()) cancel();
    this.#later.clear();
    await Promise.all(this.#running.values());
  }

  #makeDue(key: Key): void {
    this.#later.delete(key);
    this.#due.add(key);
    this.#next();
  }

  #next(): void {
    for (const key of this.#due) {
      if (!this.#open || this.#running.size >= this.#options.workers) return;
      if (this.#running.has(key)) continue;
      this.#due.delete(key);
      this.#running.set(key, this.#run(key));
    }
  }

  async #run(key: Key): Promise<void> {
    // Cancel the pending timer: this run schedules the next one itself.
    this.#later.get(key)?.cancel();
    this.#later.delete(key);
    const again = await this.#options.work(key).then(
      (after) => {
        this.#failures.delete(key);
        return after;
      },
      () => {
        const failures = (this.#failures.get(key) ?? 0) + 1;
        this.#failures.set(key, failures);
        return backoffDelay(failures, this.#options.backoff, this.#options.random);
      },
    );
    this.#running.delete(key);
    if (!this.#open) return;
    if (again !== undefined) this.add(key, again);
    this.#next();
  }
}
