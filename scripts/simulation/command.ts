import { join } from 'node:path';
import { run } from '../run.ts';

const ROOT = join(import.meta.dirname, '../..');

/**
 * What `make simulate` prints. It runs in a process of its own: under Jest, the programs and the fakes would have different
 * classes for errors and buffers.
 * @throws with all that it has printed, if it fails
 */
export async function simulate(...flags: readonly string[]): Promise<string> {
  const lines: string[] = [];
  const onLine = (line: string): number => lines.push(line);
  return run(process.execPath, ['scripts/simulate.ts', ...flags], { cwd: ROOT, onLine }).catch(() => {
    throw new Error(lines.join('\n'));
  });
}

/** The figures in the last line of a search. */
export function totalsIn(output: string): { events: number; fingerprint: string | undefined } {
  const [, events, fingerprint] = /^(\d+) events .* fingerprint (\w+)$/m.exec(output) ?? [];
  return { events: Number(events), fingerprint };
}
