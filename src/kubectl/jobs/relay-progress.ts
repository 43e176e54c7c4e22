import { printable } from '../../base/layout.ts';
import { LONG_STEP_MS, PROGRESS_PREFIX } from '../../base/long-step.ts';
import { sleep } from '../../base/time.ts';
import { EXECUTOR } from '../../health/job-failure.ts';
import type { Access } from '../connection/access.ts';
import { readKubectl } from '../connection/kubectl.ts';
import type { CommandProgress } from './wait-for-job.ts';

/**
 * Shows the lines of progress that a Job logs, during a wait. Without the right to read logs, it shows none.
 * @param running returns the name of the Job to look at now
 */
export function withProgressOf<T>(
  { flags }: Pick<Access, 'flags'>,
  running: () => string | undefined,
  log: CommandProgress['log'],
  wait: Promise<T>,
): Promise<T> {
  const stop = new AbortController();
  const relay = async (): Promise<void> => {
    for (let shown = ''; ;) {
      await sleep(LONG_STEP_MS, stop.signal);
      const job = running();
      if (job === undefined) continue;
      const args = ['logs', `job/${job}`, `--container=${EXECUTOR}`, '--tail=1', ...flags];
      const line = (await readKubectl(args, stop.signal)).trim();
      if (line.startsWith(PROGRESS_PREFIX) && line !== shown) log(printable(line));
      shown = line;
    }
  };
  // Progress must not disturb the wait.
  relay().catch(() => undefined);
  return wait.finally(() => stop.abort());
}
