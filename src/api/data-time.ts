/** How waits follow the size of a backup. The figures behind both rates are in docs/contributing/benchmarks.md. */

const GIGABYTE = 1e9;
/**
 * The time that one pass over a gigabyte may take. It is about five times what two slow cores take, so that a smaller
 * machine is not given up on.
 */
const ALLOWED_MS_PER_GIGABYTE = 5 * 60_000;
const USUAL_MS_PER_GIGABYTE = 60_000;

/** How often each task passes over all the data. */
const PASSES = {
  /** One step of one server, such as to store a snapshot. */
  step: 1,
  /** The server measures the data, and then sends it. */
  backup: 2,
  /** The leader stores the data, and then its standbys do. */
  restore: 2,
  /** The rehearsal of an upgrade starts two sandboxes. */
  rehearsal: 2,
} as const;

/**
 * The milliseconds by which the time limit of a task grows for a backup of this size. Only whole gigabytes count, so
 * that not every backup changes a CronJob.
 */
export function allowedDataMs(bytes = 0, task: keyof typeof PASSES = 'step'): number {
  return Math.floor(bytes / GIGABYTE) * ALLOWED_MS_PER_GIGABYTE * PASSES[task];
}

/** The default of a field `timeout`, for a backup of this size. */
export function defaultTimeout(bytes: number | undefined, task: keyof typeof PASSES): string {
  const extraMinutes = allowedDataMs(bytes, task) / 60_000;
  return extraMinutes === 0 ? '1h' : `${60 + extraMinutes}m`;
}

/** The milliseconds that a server usually takes to store or prepare a snapshot. It reports no progress of either. */
export function usualDataMs(bytes: number): number {
  return (bytes / GIGABYTE) * USUAL_MS_PER_GIGABYTE;
}
