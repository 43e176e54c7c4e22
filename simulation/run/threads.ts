import { on } from 'node:events';
import { availableParallelism } from 'node:os';
import { Worker } from 'node:worker_threads';
import type { SimulatedHistory } from '../history/history.ts';
import type { Bundles } from '../programs/programs.ts';
import type { Outcome, PlayOptions } from './play.ts';
import type { Reply, Task } from './thread.ts';

/** Plays histories, several at a time. */
export interface Player {
  /** How many it plays at a time. Further ones wait. */
  readonly size: number;
  /** @throws if the simulation itself fails, naming the seed */
  play(history: SimulatedHistory, options?: PlayOptions): Promise<Outcome>;
}

/**
 * Milliseconds of real time without a simulated timer, after which a history counts as hung. A timer takes about one,
 * and the start of a thread some seconds on a busy machine.
 */
const STANDSTILL_MS = 30_000;

/** Plays histories in one thread for each core. Only from outside can a program be stopped that never yields. */
export class Threads implements Player, AsyncDisposable {
  readonly size = availableParallelism();
  readonly #bundles: Bundles;
  readonly #standstill: number;
  readonly #idle: Worker[] = [];
  readonly #waiting: (() => void)[] = [];
  readonly #disposal = new AbortController();
  #playing = 0;

  /** @param standstill milliseconds of real time without a simulated timer, after which a history counts as hung */
  constructor(bundles: Bundles, standstill = STANDSTILL_MS) {
    this.#bundles = bundles;
    this.#standstill = standstill;
  }

  async play(history: SimulatedHistory, options: PlayOptions = {}): Promise<Outcome> {
    if (this.#playing < this.size) this.#playing += 1;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      return (await this.#inThread({ history, options })) ?? hung(history, this.#standstill);
    } catch (cause) {
      throw new Error(`the simulation itself has failed with the seed ${history.seed}`, { cause });
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#playing -= 1;
      else next();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#disposal.abort();
    await Promise.all(this.#idle.splice(0).map((thread) => thread.terminate()));
  }

  /** @returns undefined if the history hangs */
  async #inThread(task: Task): Promise<Outcome | undefined> {
    this.#disposal.signal.throwIfAborted();
    const thread = this.#idle.pop() ?? new Worker(new URL('thread.ts', import.meta.url), { workerData: this.#bundles });
    const silence = new AbortController();
    const watchdog = setTimeout(() => silence.abort(), this.#standstill);
    const signal = AbortSignal.any([silence.signal, this.#disposal.signal]);
    try {
      thread.postMessage(task);
      for await (const [reply] of on(thread, 'message', { signal }) as AsyncIterable<[Reply]>) {
        watchdog.refresh();
        if (reply === 'running') continue;
        this.#idle.push(thread);
        return reply;
      }
    } catch (error) {
      await thread.terminate();
      if (!silence.signal.aborted) throw error;
    } finally {
      clearTimeout(watchdog);
    }
    return undefined;
  }
}

/** The outcome of a history that hangs. All else that the history had shown is lost with its thread. */
function hung({ steps }: SimulatedHistory, milliseconds: number): Outcome {
  const id = 'ends/hangs';
  const says = `the simulated clock has stood still for ${milliseconds / 1_000} s of real time`;
  return {
    violations: [{ id, says, steps: steps.length, events: 0, kinds: steps.map((step) => step.do), isOrdinary: false }],
    events: 0,
    story: [`VIOLATION ${id}: ${says}`],
    counts: new Map(),
    fingerprint: id,
  };
}
