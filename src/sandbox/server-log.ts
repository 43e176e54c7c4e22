import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';

/** Errors that a failure quotes. */
const MAX_QUOTED_ERRORS = 4;
/** Errors that are kept: enough for those, although a server that retries repeats its errors. */
const MAX_KEPT_ERRORS = 16;
/** Characters of an error with several lines that a failure quotes. */
export const MAX_ERROR_LENGTH = 600;

/** A server that cannot unseal itself at its start only warns. */
const ERROR = /\[ERROR\]|^Error|panic:|failed to unseal core/i;
/** Harmless errors that every server logs while it is empty, or its data is replaced. */
const HARMLESS_ERRORS = /none were found|not initialized|cannot find peer|Raft RPC layer closed/;

/** What OpenBao logs each time that it cannot load the unsealed data. It retries forever. */
const SETUP_FAILED = /(post-unseal|cluster) setup failed/;
/** Causes of that which are a restore that interrupts the setup, or a machine that is too slow or too small. */
const NOT_OF_THE_DATA =
  /context canceled|deadline exceeded|timed out|leadership lost|not the leader|cannot allocate|too many open files/;

/** The errors in the log of a temporary server. */
export class ServerLog {
  /** How often the server has failed to load its data. */
  failedSetups = 0;
  readonly #errors: string[] = [];

  /** The last errors, each once. */
  get errors(): string {
    return [...new Set(this.#errors)].slice(-MAX_QUOTED_ERRORS).join('; ');
  }

  /** Reads one of its outputs. The cause of an error is often on the lines that follow, which have no time. */
  read(output: Readable): void {
    let isKept = false;
    createInterface(output).on('line', (line) => {
      const continues = isKept && !/^\S+ \[[A-Z]+\]/.test(line);
      isKept = continues || (ERROR.test(line) && !HARMLESS_ERRORS.test(line));
      if (!isKept) return;
      if (SETUP_FAILED.test(line) && !NOT_OF_THE_DATA.test(line)) this.failedSetups += 1;
      this.add(`${continues ? this.#errors.pop() : ''} ${line.replace(/^(\S+ \[(ERROR|WARN)\]|\s*\|)/, '')}`);
    });
  }

  /** Keeps an error. */
  add(error: string): void {
    this.#errors.push(error.replace(/\s+/g, ' ').trim().slice(0, MAX_ERROR_LENGTH));
    this.#errors.splice(0, this.#errors.length - MAX_KEPT_ERRORS);
  }
}
