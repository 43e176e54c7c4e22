import { expect } from '@jest/globals';
import { type Example, linesNotPrinted } from '../../../scripts/docs/examples.ts';
import type { Terminal, Typing } from './terminal.ts';

/** How a test differs from the reader of an example. */
export interface Differences extends Typing {
  /** The test's own names and addresses, by those in the example. Each must occur there. */
  readonly replace?: Readonly<Record<string, string>>;
  /** The exit code, if the example shows a failure. */
  readonly code?: number;
}

/**
 * Types an example of the manual in `namespace`, which the manual calls `default`. Expects its exit code and the lines
 * that it shows.
 * @returns all that it has printed
 */
export async function typeExample(
  terminal: Terminal,
  namespace: string,
  example: Example,
  { replace = {}, code = 0, ...typing }: Differences = {},
): Promise<string> {
  let script = example.script.replaceAll('--namespace=default', `--namespace=${namespace}`);
  for (const [theirs, ours] of Object.entries(replace)) {
    // An address that has changed in the manual must not be called.
    expect(script).toContain(theirs);
    script = script.replaceAll(theirs, () => ours);
  }
  const typed = await terminal.type(script, typing);
  const missing = linesNotPrinted(example, typed.output.replaceAll(namespace, 'default'));
  expect({ ...typed, script, missing }).toEqual({ code, output: typed.output, script, missing: [] });
  return typed.output;
}
