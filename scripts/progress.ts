import { formatDuration } from '../src/base/units.ts';

/** Where progress is shown: `process.stderr`, or what a test gives. */
export interface Screen {
  readonly isTTY?: boolean;
  readonly columns?: number;
  write(text: string): unknown;
}

/** Milliseconds between two redraws on a terminal, and between two status lines in a log. */
const EVERY_MS = { terminal: 200, log: 30_000 };

/**
 * Runs one long step, and shows its title, elapsed time and status. A terminal gets one line that is redrawn; a log
 * gets lines at the start, at the end, and periodically in between.
 *
 * @param work gets a function that sets the current status
 */
export async function step<T>(
  title: string,
  work: (at: (text: string) => void) => Promise<T>,
  screen: Screen = process.stderr,
): Promise<T> {
  const began = performance.now();
  let at = '';
  const line = (mark: string): string =>
    `${mark} ${title}  ${formatDuration(performance.now() - began)}${at === '' ? '' : `  ${at}`}`;
  const show = (): void => {
    const text = line('…');
    screen.write(screen.isTTY ? `\r\x1b[K${text.slice(0, (screen.columns ?? 80) - 1)}` : `${text}\n`);
  };
  const end = (mark: string): void => {
    at = '';
    screen.write(`${screen.isTTY ? '\r\x1b[K' : ''}${line(mark)}\n`);
  };

  show();
  const timer = setInterval(show, screen.isTTY ? EVERY_MS.terminal : EVERY_MS.log);
  try {
    const outcome = await work((text) => (at = text));
    end('✓');
    return outcome;
  } catch (error) {
    end('✗');
    throw error;
  } finally {
    clearInterval(timer);
  }
}
