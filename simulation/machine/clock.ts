import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Clock } from '../../src/kube/clock.ts';

interface Timer {
  /** Milliseconds since the epoch. */
  readonly at: number;
  readonly run: () => void;
  readonly mayBeLate: boolean;
}

/** The one clock of a world, in milliseconds since the epoch. It moves only when all programs wait. */
export class SimulatedClock implements Clock {
  /** Is called before each timer. What it throws ends {@link run}. */
  beforeTimer: (() => void) | undefined;
  #now: number;
  /** The pending timers, with the next one last. Of two with the same time, the older one runs first. */
  readonly #timers: Timer[] = [];
  /** Work of Node's thread pool, in the order in which it was begun. */
  readonly #pending: Promise<() => void>[] = [];

  constructor(start: number) {
    this.#now = start;
  }

  now(): number {
    return this.#now;
  }

  /** @param mayBeLate whether {@link skipTo} may pass over the timer, as over the idle polls of the operator */
  after(milliseconds: number, run: () => void, mayBeLate = false): () => void {
    const timer = { at: this.#now + Math.max(0, milliseconds), run, mayBeLate };
    this.#timers.splice(this.#timers.findLastIndex(({ at }) => at > timer.at) + 1, 0, timer);
    return () => {
      const index = this.#timers.lastIndexOf(timer);
      if (index >= 0) this.#timers.splice(index, 1);
    };
  }

  /** Makes real asynchronous work take no time, and end in the order in which it was begun. */
  inOrder<T>(work: Promise<T>): Promise<T> {
    return new Promise((resolve) => {
      const deliver = () => (): void => resolve(work);
      this.#pending.push(work.then(deliver, deliver));
    });
  }

  /**
   * Runs timers until `isDone`, for at most `milliseconds`.
   * @returns false if the time ran out
   */
  async run(milliseconds: number, isDone: () => boolean = () => false): Promise<boolean> {
    const end = this.#now + milliseconds;
    for (;;) {
      await this.#untilAllWait();
      if (isDone()) return true;
      const next = this.#timers.at(-1);
      if (next === undefined || next.at > end) break;
      this.beforeTimer?.();
      this.#timers.pop();
      this.#now = Math.max(this.#now, next.at);
      next.run();
    }
    this.#now = end;
    return false;
  }

  /** Jumps to a time, or to an earlier timer that must not be late. The timers in between run on arrival. */
  skipTo(time: number): void {
    const next = this.#timers.findLast(({ mayBeLate }) => !mayBeLate)?.at ?? Infinity;
    this.#now = Math.max(this.#now, Math.min(time, next));
  }

  async #untilAllWait(): Promise<void> {
    for (;;) {
      await nextTurn();
      const deliver = await this.#pending.shift();
      if (deliver === undefined) return;
      deliver();
    }
  }
}
