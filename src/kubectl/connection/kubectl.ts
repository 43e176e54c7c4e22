import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import process from 'node:process';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { asFailure, Failure } from '../../base/failure.ts';
import { type CuedInput, sendOnCue } from './cued-input.ts';
import { type TakeLine, withoutTakenLines } from './taken-lines.ts';

/** Milliseconds after which a kubectl that has written to stderr and still runs is taken to wait for the user. */
const PROMPT_DELAY_MS = 2_000;

/**
 * Runs kubectl with our input and output.
 * @returns its exit code
 * @throws {Failure} `config` when it is not installed
 */
export function passToKubectl(args: readonly string[], signal: AbortSignal): Promise<number> {
  return exitCodeOf(spawn('kubectl', args, { stdio: 'inherit', signal }), signal);
}

/** The output of kubectl, followed by its errors if it fails. */
export async function readKubectl(args: readonly string[], signal: AbortSignal): Promise<string> {
  const { code, output, errors } = await runKubectl(args, signal);
  return code === 0 ? output : output + errors;
}

/**
 * Runs kubectl and collects what it writes. The prompt of a credential plugin is also shown.
 * @param input what it reads, instead of our standard input
 * @param takeLine gets the lines of JSON in its errors at once. Those that it accepts are neither shown nor collected
 */
export async function runKubectl(
  args: readonly string[],
  signal: AbortSignal,
  input?: string | CuedInput,
  takeLine?: TakeLine,
): Promise<{ readonly code: number; readonly output: string; readonly errors: string }> {
  const child =
    input === undefined
      ? spawn('kubectl', args, { stdio: ['inherit', 'pipe', 'pipe'], signal })
      : spawn('kubectl', args, { signal });
  // A kubectl that ends before it has read says why.
  const stdin = child.stdin?.on('error', () => undefined);
  if (typeof input === 'string') stdin?.end(input);
  const { stdout } = child;
  const stderr = takeLine === undefined ? child.stderr : withoutTakenLines(child.stderr, takeLine);
  const hidePrompts = showPrompts(stderr);
  const errors: string[] = [];
  stderr.on('data', (chunk: string) => errors.push(chunk));
  try {
    const printed = stdin && typeof input === 'object' ? sendOnCue({ stdin, stdout }, input) : text(stdout);
    const [output, code] = await Promise.all([printed, exitCodeOf(child, signal)]);
    return { code, output, errors: errors.join('') };
  } finally {
    hidePrompts();
    // A credential plugin may outlive kubectl and hold the pipes.
    stdout.destroy();
    child.stderr.destroy();
  }
}

/**
 * Copies the stderr of a kubectl to ours after a delay, so that a sign-in prompt is visible and a final error is not
 * printed twice.
 * @returns stops it; call it when kubectl has ended or has connected
 */
export function showPrompts(stderr: Readable): () => void {
  let pending = '';
  let timer: NodeJS.Timeout | undefined;
  const collect = (chunk: string): void => {
    pending += chunk;
    timer ??= setTimeout(() => {
      process.stderr.write(pending);
      pending = '';
      timer = undefined;
    }, PROMPT_DELAY_MS);
  };
  stderr.setEncoding('utf8').on('data', collect);
  return () => {
    clearTimeout(timer);
    stderr.off('data', collect);
  };
}

/** The error that kubectl has printed, on one line. */
export function kubectlError(errors: string): string {
  const message = errors.trim().replace(/^error: /, '');
  return message.replaceAll(/\s*\n\s*/g, ' ') || 'it ended unexpectedly';
}

/** Explains why kubectl could not be started. */
export function spawnFailure(error: unknown): Failure {
  if ((error as NodeJS.ErrnoException).code !== 'ENOENT') return asFailure(error, 'config');
  return new Failure('config', 'kubectl is not on the PATH', {
    hint: 'The plugin connects to Kubernetes through it: install it, or add its folder to PATH.',
  });
}

async function exitCodeOf(child: ChildProcess, signal: AbortSignal): Promise<number> {
  try {
    const [code] = (await once(child, 'close')) as [number | null];
    return code ?? 1;
  } catch (error) {
    signal.throwIfAborted();
    throw spawnFailure(error);
  }
}
