import { appendFile, mkdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { VERSIONS } from '../../../emulators/versions.ts';
import type { Terminal, Typing } from '../harness/terminal.ts';
import { readDisasters } from './page.ts';

/** One line of JSON for each drill that has passed. The times of docs/disasters.md come from here. */
const RESULTS = 'test-results/drills.jsonl';

/** How {@link drill} runs. Without `replies`, it confirms what the plugin asks about the cluster `bao`. */
export interface DrillOptions extends Typing {
  /** Waits until the cluster is back, and expects a known secret. It is part of the measured time. */
  readonly verify: (output: string) => Promise<void>;
}

const CONFIRMATIONS = [
  [/Type yes\b/, 'yes'],
  [/Type the name of the cluster\b/, 'bao'],
] as const;

/**
 * Runs the commands of a section of docs/disasters.md as they stand there, verifies the result, and records the time.
 * @param title the heading of the section
 * @returns what the commands have printed
 */
export async function drill(terminal: Terminal, title: string, options: DrillOptions): Promise<string> {
  const disaster = (await readDisasters()).find((section) => section.title === title);
  if (disaster === undefined) throw new Error(`docs/disasters.md has no section "${title}" with commands`);
  const started = performance.now();
  const { code, output } = await terminal.type(disaster.script, { replies: CONFIRMATIONS, ...options });
  if (code !== 0) throw new Error(`the commands of "${title}" ended with ${code}:\n${output}`);
  await options.verify(output);
  const seconds = Math.ceil((performance.now() - started) / 1_000);
  const result = { title, commands: disaster.commands, seconds, openbao: VERSIONS.openbao };
  await mkdir(dirname(RESULTS), { recursive: true });
  await appendFile(RESULTS, `${JSON.stringify(result)}\n`);
  return output;
}
