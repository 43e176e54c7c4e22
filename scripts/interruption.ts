import { ENDING } from './run.ts';

/** The signals that interrupt the work. A terminal that is closed sends SIGHUP. */
const SIGNALS = [...ENDING, 'SIGHUP'] as const;

/**
 * Runs work that has to clean up after Ctrl-C. The signal aborts the work, and does not end the process.
 * @throws an error that names the signal, in place of the failure that it has caused
 */
export async function interruptible<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const controller = new AbortController();
  const abort = (name: NodeJS.Signals): void => controller.abort(new Error(`Interrupted by ${name}.`));
  for (const name of SIGNALS) process.on(name, abort);
  try {
    return await work(controller.signal);
  } catch (error) {
    controller.signal.throwIfAborted();
    throw error;
  } finally {
    for (const name of SIGNALS) process.off(name, abort);
  }
}
