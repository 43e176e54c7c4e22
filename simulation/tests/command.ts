import { join } from 'node:path';
import { beforeAll } from '@jest/globals';
import { run } from '../../scripts/run.ts';

const ROOT = join(import.meta.dirname, '../..');

/**
 * What `make simulate` prints. It runs in a process of its own: under Jest, the programs and the fakes would have
 * different classes for errors and buffers.
 * @throws with all that it has printed, if it fails
 */
export async function simulate(...flags: readonly string[]): Promise<string> {
  const lines: string[] = [];
  const onLine = (line: string): number => lines.push(line);
  return run(process.execPath, ['simulation/cli/simulate.ts', ...flags], { cwd: ROOT, onLine }).catch(() => {
    throw new Error(lines.join('\n'));
  });
}

/** Milliseconds for a whole list, which has dozens of histories. Each of them ends by itself if it hangs. */
const LIST_TIMEOUT_MS = 20 * 60_000;

/** The story of each case in a list, with its verdict in the last line. It is filled before the tests. */
export function replayed(list: string, ...flags: readonly string[]): string[] {
  const stories: string[] = [];
  beforeAll(
    async () => void stories.push(...(await simulate(`--replay=${list}`, ...flags)).split('\n\n')),
    LIST_TIMEOUT_MS,
  );
  return stories;
}

/** The figures in the last line of a search. */
export function totalsIn(output: string): { events: number; fingerprint: string | undefined } {
  const [, events, fingerprint] = /^(\d+) events .* fingerprint (\w+)$/m.exec(output) ?? [];
  return { events: Number(events), fingerprint };
}
