import { LONG_STEP_MS, PROGRESS_INTERVAL_MS, PROGRESS_PREFIX, timeLeft } from '../../base/long-step.ts';
import { formatBytes, formatDuration } from '../../base/units.ts';

/** Redraw interval in milliseconds. */
const REDRAW_INTERVAL_MS = 200;

/** Progress output: a terminal gets a line that is redrawn, anything else a whole line now and then. */
export class Progress {
  readonly #out: NodeJS.WriteStream;
  readonly #clock: () => number;
  /** The current step: when it began, in milliseconds of the clock, and at which count. */
  #start = { time: 0, count: 0 };
  #nextShown = 0;
  #count = 0;
  #isComplete = true;
  #open = false;

  constructor(out: NodeJS.WriteStream, clock = () => performance.now()) {
    this.#out = out;
    this.#clock = clock;
  }

  /** Shows bytes, rate and time, and if the total is known, a percentage and the time that is left. */
  bytes(count: number, total = 0, step?: string): void {
    const now = this.#clock();
    const isTerminal = this.#out.isTTY;
    if (this.#isComplete || count <= this.#start.count || count < this.#count) {
      this.#start = { time: now, count };
      this.#nextShown = now + (isTerminal ? REDRAW_INTERVAL_MS : LONG_STEP_MS);
    }
    this.#count = count;
    this.#isComplete = total > 0 && count === total;
    if (now < this.#nextShown) return;
    this.#nextShown = now + (isTerminal ? REDRAW_INTERVAL_MS : PROGRESS_INTERVAL_MS);
    const text = this.#describe(total, now - this.#start.time);
    this.#show(step === undefined ? text : `${step}: ${text}`);
  }

  #show(text: string): void {
    const { isTTY, columns } = this.#out;
    this.#open = isTTY;
    // A line that wraps could not be redrawn.
    this.#out.write(isTTY ? `\r\x1b[K${text.slice(0, (columns || Infinity) - 1)}` : `${PROGRESS_PREFIX}${text}\n`);
  }

  #describe(total: number, tookMs: number): string {
    const count = this.#count;
    const bytesPerMs = (count - this.#start.count) / tookMs;
    const percent = Math.min(100, Math.floor((100 * count) / total));
    const amount = total > 0 ? `${percent}%  ${formatBytes(count)} of ${formatBytes(total)}` : formatBytes(count);
    const time = count < total && bytesPerMs > 0 ? timeLeft((total - count) / bytesPerMs) : formatDuration(tookMs);
    return `${amount}  ${formatBytes(bytesPerMs * 1_000)}/s  ${time}`;
  }

  /** Shows a whole line. */
  line(text: string): void {
    this.end();
    this.#out.write(`${text}\n`);
  }

  /** Clears the progress line. */
  end(): void {
    if (this.#open) this.#out.write('\r\x1b[K');
    this.#open = false;
  }
}
