import { formatBytes, formatDuration } from '../../base/units.ts';

/** Redraw interval in milliseconds. */
const REDRAW_INTERVAL = 200;

/** Progress output: a terminal gets a line that is redrawn, anything else only whole lines. */
export class Progress {
  readonly #out: NodeJS.WriteStream;
  readonly #began = performance.now();
  #shown = 0;
  #open = false;

  constructor(out: NodeJS.WriteStream) {
    this.#out = out;
  }

  /** Shows bytes, rate and time on a terminal. */
  bytes(count: number): void {
    const now = performance.now();
    if (!this.#out.isTTY || now - this.#shown < REDRAW_INTERVAL) return;
    this.#shown = now;
    this.#open = true;
    const took = now - this.#began;
    this.#out.write(
      `\r\x1b[K${formatBytes(count)}  ${formatBytes(count / (took / 1000))}/s  ${formatDuration(took)}`,
    );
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
