import { readFileSync } from 'node:fs';
import type { OnBytes } from '../base/long-step.ts';

const SAMPLE_INTERVAL_MS = 500;

/**
 * Reports how far a server is with a snapshot that it has accepted, until this is disposed. The server does not say,
 * but it reads the snapshot back from a file, and Linux counts the bytes that a process reads.
 */
export function followStoring(pid: number | undefined, total: number, onBytes: OnBytes | undefined): Disposable {
  const before = bytesReadBy(pid);
  const timer = setInterval(() => {
    const done = bytesReadBy(pid) - before;
    if (done < total) onBytes?.(done, total, 'loading');
  }, SAMPLE_INTERVAL_MS);
  return { [Symbol.dispose]: () => clearInterval(timer) };
}

/** The bytes that a process has read; NaN if it has ended, or the kernel does not count. */
function bytesReadBy(pid: number | undefined): number {
  try {
    return Number(/^rchar: (\d+)/.exec(readFileSync(`/proc/${pid}/io`, 'latin1'))?.[1]);
  } catch {
    return NaN;
  }
}
