import { createInterface } from 'node:readline/promises';
import { Failure } from './failure.ts';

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
  { stdin, stderr }: Pick<NodeJS.Process, 'stdin' | 'stderr'>,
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
