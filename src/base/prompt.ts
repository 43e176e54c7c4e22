import { createInterface } from 'node:readline/promises';
import { Failure } from './failure.ts';

/** What people are asked before something is replaced. */
export interface Question {
  readonly prompt: string;
  /** The only answer that agrees. */
  readonly expected: string;
  /** What holds after any other. */
  readonly otherwise: string;
}

/**
 * Asks for confirmation on the terminal.
 * @throws {Failure} `config` where there is no terminal, `interrupted` for any other answer
 */
export async function confirm(
  { prompt: asks, expected: answer, otherwise }: Question,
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
    const given = await lines.question(`\n${asks}: `, { signal }).catch(() => '');
    signal.throwIfAborted();
    if (given.trim() !== answer) throw new Failure('interrupted', otherwise);
  } finally {
    lines.close();
  }
}
