/** What a step says while it takes long. */
import { formatDuration } from './units.ts';

/** A step reports its progress first after this time. */
export const LONG_STEP_MS = 10_000;
/** The time between a step's further lines of progress. */
export const PROGRESS_INTERVAL_MS = 30_000;
/** The search for an estimate starts this long before the first line, so that the line can have it. */
const ESTIMATE_LEAD_MS = 2_000;
/** Begins each line of progress, so that the plugin finds it in the log of a Job. */
export const PROGRESS_PREFIX = 'progress: ';

/**
 * Gets the number of bytes that are done. A lower number than before begins another step.
 * @param step names what is counted, if the last line of the log does not
 */
export type OnBytes = (bytes: number, total?: number, step?: string) => void;

/** Passes chunks on, and reports each once its reader is done with it, so that no chunk is delayed. */
export async function* countedChunks(
  chunks: AsyncIterable<Buffer>,
  onBytes: OnBytes | undefined,
  total: number | undefined,
): AsyncGenerator<Buffer> {
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    yield chunk;
    onBytes?.(bytes, total);
  }
}

/** An estimate, without the digits that would make it look exact. */
export function timeLeft(milliseconds: number): string {
  const seconds = Math.ceil(milliseconds / 1_000);
  return `about ${seconds < 100 ? `${seconds} s` : `${Math.round(seconds / 60)} min`} left`;
}

/**
 * Waits for work whose progress cannot be seen, and logs how long it has taken.
 * @param wait `usualMs` is an estimate from the size of the data, if that is known. As a function, it is called
 * shortly before the first line, and neither its delay nor its failure disturbs the wait.
 */
export async function withWaitLogged<T>(
  work: Promise<T>,
  wait: {
    readonly step: string;
    readonly usualMs?: number | ((ended: AbortSignal) => Promise<number>) | undefined;
    readonly log: ((line: string) => void) | undefined;
  },
): Promise<T> {
  const { step, usualMs: usual = 0, log } = wait;
  const ended = new AbortController();
  let usualMs = 0;
  const findUsualMs = async (): Promise<void> => {
    usualMs = typeof usual === 'number' ? usual : await usual(ended.signal).catch(() => 0);
  };
  const finding = setTimeout(() => void findUsualMs(), LONG_STEP_MS - ESTIMATE_LEAD_MS);
  const began = performance.now();
  const report = (): void => {
    const tookMs = performance.now() - began;
    const estimate = tookMs < usualMs ? `, ${timeLeft(usualMs - tookMs)} by its size` : '';
    log?.(`${PROGRESS_PREFIX}${step}: ${formatDuration(tookMs)} so far${estimate}`);
    timer = setTimeout(report, PROGRESS_INTERVAL_MS);
  };
  let timer = setTimeout(report, LONG_STEP_MS);
  return work.finally(() => {
    clearTimeout(timer);
    clearTimeout(finding);
    ended.abort();
  });
}
