import { appendFile, mkdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { expect } from '@jest/globals';
import { VERSIONS } from '../../../emulators/versions.ts';
import { readDisaster } from '../../../scripts/docs/disasters.ts';
import { type Example, linesNotPrinted } from '../../../scripts/docs/examples.ts';
import { shellWord } from '../../../src/base/shell.ts';
import { type Differences, typeExample } from '../harness/manual.ts';
import type { Terminal, Typing } from '../harness/terminal.ts';

/**
 * One line of JSON for each drill that has passed. The times of disasters in docs/contributing/benchmarks.md come from
 * here.
 */
const RESULTS = 'test-results/drills.jsonl';

/** How {@link drill} runs. Without `replies`, it confirms what the plugin asks about the cluster `bao`. */
export interface DrillOptions extends Typing {
  /** Waits until the cluster is back, and expects a known secret. It is part of the measured time. */
  readonly verify: (output: string) => Promise<void>;
  /** For a first command that fails and names a cause: fixes it before the other commands run. */
  readonly repair?: (output: string) => Promise<void>;
}

/** The random namespace of a drill, in whose place the page shows `default`. */
const TEST_NAMESPACE = /\b(?:drill-[a-z]+|locked-out)-[\da-f]{8}\b/g;

/** The replies that confirm what the plugin asks about the cluster `bao`. */
export const CONFIRMATIONS = [
  [/Type yes\b/, 'yes'],
  [/Type the name of the cluster\b/, 'bao'],
] as const;

/**
 * Runs the commands that a row of docs/outage/disasters.md leads to, verifies the result, and records the time.
 * @param title the text of the row's link
 * @returns what the commands have printed
 */
export async function drill(terminal: Terminal, title: string, options: DrillOptions): Promise<string> {
  let output = '';
  await recordDrill(title, async () => {
    const ran = await runSection(terminal, title, options);
    ({ output } = ran);
    await options.verify(output);
    return ran.commands;
  });
  return output;
}

/**
 * Records how long a repair takes.
 * @param repair returns the number of its commands, once it has verified the result
 */
export async function recordDrill(title: string, repair: () => Promise<number>): Promise<void> {
  const started = performance.now();
  const commands = await repair();
  const seconds = Math.ceil((performance.now() - started) / 1_000);
  const result = { title, commands, seconds, openbao: VERSIONS.openbao };
  await mkdir(dirname(RESULTS), { recursive: true });
  await appendFile(RESULTS, `${JSON.stringify(result)}\n`);
}

/**
 * Runs the commands of a section without recording a time, for a variant of its disaster.
 * @throws if they fail, or do not print the output that the section shows
 */
export async function runSection(
  terminal: Terminal,
  title: string,
  options: Omit<DrillOptions, 'verify'>,
): Promise<{ readonly commands: number; readonly output: string }> {
  const disaster = readDisaster(title);
  const { script, diagnosis } = await diagnose(terminal, disaster.script, options.repair);
  const { code, output } = await terminal.type(script, { replies: CONFIRMATIONS, ...options });
  if (code !== 0) throw new Error(`the commands of "${title}" ended with ${code}:\n${output}`);
  const printed = (diagnosis + output).replaceAll(TEST_NAMESPACE, 'default');
  expect({ printed, missing: linesNotPrinted(disaster, printed) }).toEqual({ printed, missing: [] });
  return { commands: disaster.commands, output };
}

/** Runs the first command if it is a diagnosis, and returns its output and the commands that are left. */
async function diagnose(
  terminal: Terminal,
  script: string,
  repair: DrillOptions['repair'],
): Promise<{ readonly script: string; readonly diagnosis: string }> {
  if (repair === undefined) return { script, diagnosis: '' };
  const [first = '', ...rest] = script.split('\n');
  const { code, output } = await terminal.type(first);
  if (code === 0) throw new Error(`\`${first}\` has found nothing:\n${output}`);
  await repair(output);
  return { script: rest.join('\n'), diagnosis: output };
}

/** How {@link typeAndConfirm} runs. Without `replies`, it confirms what the plugin asks about the cluster `bao`. */
export interface ExampleOptions extends Omit<Differences, 'replace'> {
  /** Puts an ID, a name or a time of this run in place of the page's. */
  readonly replace?: readonly [inPage: RegExp, text: string];
  /** Types the commands in the shell of `kubectl openbao login`. */
  readonly isInLogin?: boolean;
}

/** {@link typeExample} for the pages about outages, whose commands ask before they write. */
export function typeAndConfirm(
  terminal: Terminal,
  namespace: string,
  example: Example,
  { replace, isInLogin = false, ...differences }: ExampleOptions = {},
): Promise<string> {
  const commands = replace === undefined ? example.script : example.script.replace(...replace);
  const script = isInLogin ? `kubectl openbao login -- bash -ec ${shellWord(commands)}` : commands;
  return typeExample(terminal, namespace, { ...example, script }, { replies: CONFIRMATIONS, ...differences });
}
