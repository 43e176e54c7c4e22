import { createInterface } from 'node:readline/promises';
import { Writable } from 'node:stream';
import { Failure } from './failure.ts';

/** Where a program asks. */
export type Terminal = Pick<NodeJS.Process, 'stdin' | 'stderr'>;

/** A confirmation prompt before something is replaced. */
export interface Question {
  readonly prompt: string;
  /** The only input that confirms. */
  readonly expected: string;
  /** The message for any other input. */
  readonly otherwise: string;
}

/**
 * Asks for confirmation on the terminal.
 * @throws {Failure} `config` without a terminal, `interrupted` if the user does not confirm
 */
export async function confirm(
  { prompt, expected, otherwise }: Question,
  { stdin, stderr }: Terminal,
  signal: AbortSignal,
): Promise<void> {
  if (!stdin.isTTY) {
    throw new Failure('config', `${otherwise}: there is no terminal to ask on`, {
      hint: 'Add --yes to agree without being asked.',
    });
  }
  const lines = createInterface({ input: stdin, output: stderr });
  try {
    // Ctrl-C and Ctrl-D reject the question.
    const given = await lines.question(`\n${prompt}: `, { signal }).catch(() => '');
    signal.throwIfAborted();
    if (given.trim() !== expected) throw new Failure('interrupted', otherwise);
  } finally {
    lines.close();
  }
}

/**
 * Asks for one line after the other, without showing what is typed. An empty line ends it.
 * @throws {Failure} `interrupted` for Ctrl-C and Ctrl-D
 */
export async function askHidden(
  prompts: readonly string[],
  { stdin, stderr }: Terminal,
  signal: AbortSignal,
): Promise<string[]> {
  const nowhere = new Writable({ write: (_chunk, _encoding, done) => done() });
  const reader = createInterface({ input: stdin, output: nowhere, terminal: true, historySize: 0, signal });
  // Unlike a question, the iterator keeps lines that are pasted at once.
  const lines = reader[Symbol.asyncIterator]();
  const answers: string[] = [];
  try {
    for (const prompt of prompts) {
      stderr.write(`${prompt}: `);
      const line = await lines.next();
      stderr.write('\n');
      if (line.done === true) throw new Failure('interrupted', 'stopped at the prompt');
      if (line.value.trim() === '') break;
      answers.push(line.value);
    }
    return answers;
  } finally {
    reader.close();
  }
}
