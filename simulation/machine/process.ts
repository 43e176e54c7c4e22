import { EventEmitter } from 'node:events';
import type { SimulatedClock } from './clock.ts';
import type { Files } from './files.ts';

/** How a process is started, and what happens to it. */
export interface Launch {
  /** Who runs it, for the model: `production`, `clone`, `operator`, `person`. */
  readonly owner: string;
  /** Its arguments, without the program. */
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly files: Files;
  /** What a person types at each question. Without it there is no terminal. */
  readonly answers?: readonly string[] | undefined;
  /** Milliseconds by which the clock of its machine is ahead. */
  readonly clockAhead?: number | undefined;
  /** Milliseconds that each request takes. */
  readonly latency?: number | undefined;
  /** It is killed right after this many writes have taken effect, before it learns of the last. */
  readonly diesAfterWrites?: number | undefined;
  /** The version of the OpenBao that it has for a sandbox, if an image decides that. */
  readonly serverVersion?: string | undefined;
  /** Whether it runs for ever, so that its timers may be late when idle time is skipped. */
  readonly isDaemon?: boolean;
}

/** The exit code of a process that was killed. */
export const KILLED = 137;

const DEFAULT_LATENCY_MS = 4;
/**
 * The longest pause, in milliseconds, during which a daemon counts as at work. A jump of the clock would end that work
 * at its deadline.
 */
const SHORT_PAUSE_MS = 1_000;

/** One process: its timers, requests and output. Once it has ended, nothing that it began continues. */
export class SimulatedProcess {
  readonly launch: Launch;
  /** Gets the signals that the program listens to. */
  readonly signals = new EventEmitter();
  /** When it was started, in milliseconds since the epoch by the world's clock. */
  readonly started: number;
  stdout = '';
  stderr = '';
  /** Undefined while it runs. */
  exitCode: number | undefined;
  readonly #clock: SimulatedClock;
  readonly #cleanups = new Set<() => void>();
  #writesLeft: number;
  #lastSignal: 'SIGINT' | undefined;
  #questions = 0;

  constructor(clock: SimulatedClock, launch: Launch) {
    this.#clock = clock;
    this.launch = launch;
    this.started = clock.now();
    this.#writesLeft = launch.diesAfterWrites ?? Infinity;
  }

  /** Whether it has exited or was killed. */
  get hasEnded(): boolean {
    return this.exitCode !== undefined;
  }

  /** Milliseconds since the epoch, by the clock of its machine. */
  now(): number {
    return this.#clock.now() + (this.launch.clockAhead ?? 0);
  }

  /** Sets a timer, and returns a function that cancels it. */
  after(
    milliseconds: number,
    run: () => void,
    mayBeLate = this.launch.isDaemon && milliseconds > SHORT_PAUSE_MS,
  ): () => void {
    if (this.hasEnded) return () => undefined;
    const fire = (): void => {
      this.#cleanups.delete(cancel);
      run();
    };
    const cancel = this.#clock.after(milliseconds, fire, mayBeLate);
    this.#cleanups.add(cancel);
    return () => {
      this.#cleanups.delete(cancel);
      cancel();
    };
  }

  /** Runs something after the time that a request takes. */
  afterLatency(run: () => void): void {
    this.after(this.launch.latency ?? DEFAULT_LATENCY_MS, run, false);
  }

  /** Sends a request, which a server handles at once on arrival. It never settles if the process ends first. */
  request<T>(handle: () => T): Promise<T> {
    return new Promise((resolve) => {
      this.afterLatency(() => {
        const result = Promise.try(handle);
        if (this.hasEnded) result.catch(() => undefined);
        else resolve(result);
      });
    });
  }

  /** A server calls this when a write of this process has taken effect. */
  wrote(): void {
    this.#writesLeft -= 1;
    if (this.#writesLeft > 0) return;
    if (this.#lastSignal === undefined) {
      this.end(KILLED);
      return;
    }
    this.#writesLeft = Infinity;
    this.signal(this.#lastSignal);
  }

  /** Whether it has asked its user a question. */
  get hasAsked(): boolean {
    return this.#questions > 0;
  }

  /** What its user types at the next question. */
  nextAnswer(): string {
    this.#questions += 1;
    return this.launch.answers?.[this.#questions - 1] ?? '';
  }

  /** Has it killed after this many further writes, or sends it a signal then. */
  dieAfter(writes: number, signal?: 'SIGINT'): void {
    this.#lastSignal = signal;
    this.#writesLeft = writes;
  }

  /** Sends a signal. Without a listener, it ends the process. */
  signal(name: 'SIGINT' | 'SIGTERM'): void {
    if (!this.hasEnded && !this.signals.emit(name, name)) this.end(name === 'SIGINT' ? 130 : 143);
  }

  /** Calls `cleanUp` when it ends, and returns a function that takes that back. */
  onEnd(cleanUp: () => void): () => void {
    if (this.hasEnded) cleanUp();
    else this.#cleanups.add(cleanUp);
    return () => this.#cleanups.delete(cleanUp);
  }

  /** Ends it at once. */
  end(exitCode: number): void {
    if (this.hasEnded) return;
    this.exitCode = exitCode;
    for (const cleanUp of this.#cleanups) cleanUp();
    this.#cleanups.clear();
  }
}
