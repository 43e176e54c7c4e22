import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import type { Readable } from 'node:stream';
import { Failure, messageOf } from '../../base/failure.ts';
import { kubectlError, spawnFailure } from './kubectl.ts';

/**
 * Waits until its input closes, which also happens when we are killed. Then it stops the proxy and removes the folder.
 */
const WATCHDOG = 'read -r _; kill -9 "$1"; command -p rm -rf -- "$2"'; // eslint-disable-line local/no-command-texts
/** The proxy's log of a failed request. The response has the same text. */
const REQUEST_LOG = /^[EI]\d{4} [\d:.]+ +\d+ (?:proxy_server|log)\.go:\d+\] .*\n/gm;
/** Bytes of a temporary folder's path that leave room for the socket: its path may have 103. */
const LONGEST_FOLDER = 70;

/** A `kubectl proxy` on a Unix socket in a folder that only this user can enter. It never outlives this process. */
export class ProxyProcess {
  readonly socket: string;
  /** Resolves once it listens. Rejects with a `config` {@link Failure} if kubectl ends before that. */
  readonly listening: Promise<void>;
  readonly #folder = privateFolder();
  readonly #kubectl: ChildProcessByStdio<null, Readable, Readable>;
  readonly #watchdog: ReturnType<typeof spawn> | undefined;
  #hasEnded = false;

  /** @param flags global flags of kubectl */
  constructor(flags: readonly string[]) {
    this.socket = join(this.#folder, 'api');
    // The filter guards a TCP port against browsers, and would reject objects with names such as "exec".
    const own = [`--unix-socket=${this.socket}`, '--disable-filter', '--append-server-path'];
    // Credential plugins may read the terminal.
    this.#kubectl = spawn('kubectl', ['proxy', ...flags, ...own], { stdio: ['inherit', 'pipe', 'pipe'] });
    this.listening = this.#relayOutput();
    const { pid } = this.#kubectl;
    if (pid === undefined) return;
    this.#watchdog = spawn('/bin/sh', ['-c', WATCHDOG, 'sh', String(pid), this.#folder], {
      stdio: ['pipe', 'ignore', 'ignore'],
      detached: true,
    });
    // Without a shell, only the cleanup after SIGKILL is lost.
    this.#watchdog.on('error', () => undefined);
    this.#kubectl.once('exit', () => this.#cleanUp());
  }

  /** Whether kubectl has ended, as it does when a signal goes to the whole process group. */
  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** Stops kubectl and removes the socket. */
  stop(): void {
    this.#kubectl.kill('SIGKILL');
    // A credential plugin may still hold the pipes.
    this.#kubectl.stdout.destroy();
    this.#kubectl.stderr.destroy();
    this.#cleanUp();
  }

  #cleanUp(): void {
    this.#hasEnded = true;
    this.#watchdog?.kill('SIGKILL');
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /** Shows prompts of kubectl and its credential plugin, and resolves when kubectl names the socket. */
  #relayOutput(): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<undefined>();
    let isListening = false;
    let errors = '';
    this.#kubectl.stdout.setEncoding('utf8').on('data', (chunk: string) => {
      if (!chunk.includes(this.socket)) return void process.stderr.write(chunk);
      isListening = true;
      process.stderr.write(errors);
      resolve(undefined);
    });
    this.#kubectl.stderr.setEncoding('utf8').on('data', (chunk: string) => {
      if (!isListening && (errors !== '' || /^error/i.test(chunk))) errors += chunk;
      else process.stderr.write(chunk.replace(REQUEST_LOG, ''));
    });
    this.#kubectl.on('error', (error) => reject(spawnFailure(error)));
    this.#kubectl.once('close', () => reject(new Failure('config', `kubectl: ${kubectlError(errors)}`)));
    return promise;
  }
}

function privateFolder(): string {
  const parent = Buffer.byteLength(tmpdir()) > LONGEST_FOLDER ? '/tmp' : tmpdir();
  try {
    return mkdtempSync(join(parent, 'kubectl-openbao-'));
  } catch (error) {
    throw new Failure('config', `cannot create a folder for the socket of kubectl: ${messageOf(error)}`, {
      hint: 'Set TMPDIR to a writable folder with a short path.',
      cause: error,
    });
  }
}
