import { formatBytes, formatDuration } from '../../base/units.ts';

/** Redraw interval in milliseconds. */
const REDRAW_INTERVAL = 200;

/** Progress output: a terminal gets a line that is redrawn, anything else only whole lines. */
export class Progress {
  readonly #out: NodeJS.WriteStream;
  readonly #clock: () => number;
  #began: number;
  #shown = 0;
  #count = 0;
  #open = false;

  constructor(out: NodeJS.WriteStream, clock = () => performance.now()) {
    this.#out = out;
    this.#clock = clock;
    this.#began = clock();
  }

  /** Shows bytes, rate and time on a terminal, and a percentage if the total is known. */
  bytes(count: number, total = 0): void {
    if (!this.#out.isTTY) return;
    const now = this.#clock();
    // A restore reads its backup twice.
    if (count < this.#count) this.#began = now;
    this.#count = count;
    const took = now - this.#began;
    if (took < REDRAW_INTERVAL || now - this.#shown < REDRAW_INTERVAL) return;
    this.#shown = now;
    this.#open = true;
    const percent = Math.min(100, Math.floor((100 * count) / total));
    const amount = total > 0 ? `${percent}%  ${formatBytes(count)} of ${formatBytes(total)}` : formatBytes(count);
    this.#out.write(`\r\x1b[K${amount}  ${formatBytes(count / (took / 1000))}/s  ${formatDuration(took)}`);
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
