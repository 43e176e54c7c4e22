import type { Readable, Writable } from 'node:stream';
import { asFailure, type Failure } from '../../base/failure.ts';

/** The standard input of a program, of which the larger part is produced only once the program asks for it. */
export interface CuedInput {
  /** The part that is sent at once. */
  readonly first: string;
  /** What the program prints, before anything else, when it is ready for the rest. */
  readonly cue: string;
  /**
   * Produces the rest of the input. Each chunk is done with before the next is requested. The signal is aborted when
   * the program has all that it needs.
   */
  readonly rest: (signal: AbortSignal) => AsyncIterable<Buffer>;
}

/**
 * Sends a program its input, until it prints anything but the cue.
 * @returns its output, without the cue
 * @throws {Failure} that of `rest`, since the program only sees that its input has ended early
 */
export async function sendOnCue(
  { stdin, stdout }: { readonly stdin: Writable; readonly stdout: Readable },
  { first, cue, rest }: CuedInput,
): Promise<string> {
  const done = new AbortController();
  done.signal.addEventListener('abort', () => stdin.end());
  stdin.write(first);
  let output = '';
  let sending: Promise<Failure | undefined> | undefined;
  try {
    for await (const text of stdout.setEncoding('utf8') as AsyncIterable<string>) {
      output += text;
      if (output === cue) sending ??= send(stdin, rest, done.signal);
      else if (!cue.startsWith(output)) done.abort();
    }
  } finally {
    done.abort();
  }
  const failure = await sending;
  if (failure !== undefined) throw failure;
  return output.startsWith(cue) ? output.slice(cue.length) : output;
}

async function send(stdin: Writable, rest: CuedInput['rest'], done: AbortSignal): Promise<Failure | undefined> {
  try {
    for await (const chunk of rest(done)) {
      // A program that has stopped reading says why.
      if (await new Promise((resolve) => stdin.write(chunk, resolve))) break;
    }
    return undefined;
  } catch (error) {
    return done.aborted ? undefined : asFailure(error);
  } finally {
    stdin.end();
  }
}
