import { messageOf } from '../src/base/failure.ts';

/** Runs a script's main function. On failure it prints the messages of the error and its causes, without stacks. */
export async function script(work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } catch (error) {
    for (let cause = error; cause !== undefined; cause = cause instanceof Error ? cause.cause : undefined) {
      process.stderr.write(`\n${messageOf(cause)}\n`);
    }
    process.exitCode = 1;
  }
}
