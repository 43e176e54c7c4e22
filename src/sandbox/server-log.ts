import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';

/** Errors that a failure quotes. */
const MAX_QUOTED_ERRORS = 4;
/** Errors that are kept: enough for `MAX_QUOTED_ERRORS`, although a server that retries repeats its errors. */
const MAX_KEPT_ERRORS = 16;
/** Characters of an error with several lines that a failure quotes. */
export const MAX_ERROR_LENGTH = 600;

/**
 * Matches a line of the log that reports an error. A server that cannot unseal itself at its start only warns, so that
 * warning matches too.
 */
const ERROR = /\[ERROR\]|^Error|panic:|^fatal error:|failed to unseal core/i;
/** Harmless errors that every server logs while it is empty, while its data is replaced, or before it leads. */
const HARMLESS_ERRORS =
  /none were found|not initialized|cannot find peer|Raft RPC layer closed|to readonly storage|read-only post-unseal/;

/**
 * What OpenBao logs each time that it cannot load the unsealed data. It retries forever. A read-only setup shows
 * nothing: it also fails on good data that needs a write, such as that of a sandbox, which has no audit table.
 */
const SETUP_FAILED = /(?<!read-only )(post-unseal|cluster) setup failed/;
/**
 * Causes of a failed setup that are not in the data: a restore that interrupts the setup, or a machine that is too slow
 * or too small.
 */
const NOT_OF_THE_DATA =
  /context canceled|deadline exceeded|timed out|leadership lost|not the leader|cannot allocate|too many open files/;

/**
 * Failed setups after which the data counts as unloadable. A single failure can come from the restore that interrupts
 * the setup.
 */
const SETUP_TRIES = 3;

/** The first line of a crash. The stack that follows means nothing to a user. */
const CRASH = /^(panic|fatal error):/;
/** Matches the lines after which a server ends or seals itself. */
const GAVE_UP = /^panic:|^fatal error: stack overflow|error restoring leases|error performing key upgrades/;

const SETUP_BEGINS = /\[INFO\] +core: post-unseal setup starting/;
const LEASES_LOADED = /\[INFO\] +expiration: lease restore complete/;
const DELETES_GROUP = /\[WARN\] .*deleting corrupt group.* name="?(.*?)"? expected_namespace_id=/;

/** What the log of a temporary server shows. */
export class ServerLog {
  /**
   * Whether the server is still loading its leases. It is active before it has loaded them, and shuts down later if one
   * of them is broken.
   */
  isLoadingLeases = false;
  readonly deletedGroups = new Set<string>();
  #failedSetups = 0;
  #hasGivenUp = false;
  readonly #errors: string[] = [];

  /** Whether the server will not get through its data. */
  get cannotLoad(): boolean {
    return this.#hasGivenUp || this.#failedSetups >= SETUP_TRIES;
  }

  /** The last errors, each once. */
  get errors(): string {
    return [...new Set(this.#errors)].slice(-MAX_QUOTED_ERRORS).join('; ');
  }

  /** Reads one of its outputs. The cause of an error is often on the lines that follow, which have no time. */
  read(output: Readable): void {
    let isKept = false;
    createInterface(output).on('line', (line) => {
      this.#follow(line);
      const continues = isKept && !CRASH.test(line) && !/^\S+ \[[A-Z]+\]/.test(line);
      isKept = continues || (ERROR.test(line) && !HARMLESS_ERRORS.test(line));
      if (!isKept) return;
      isKept = !CRASH.test(line);
      this.add(`${continues ? this.#errors.pop() : ''} ${line.replace(/^(\S+ \[(ERROR|WARN)\]|\s*\|)/, '')}`);
    });
  }

  #follow(line: string): void {
    if (SETUP_BEGINS.test(line)) this.isLoadingLeases = true;
    if (LEASES_LOADED.test(line)) this.isLoadingLeases = false;
    const group = DELETES_GROUP.exec(line)?.[1];
    if (group !== undefined) this.deletedGroups.add(group);
    if (NOT_OF_THE_DATA.test(line)) return;
    if (SETUP_FAILED.test(line)) this.#failedSetups += 1;
    if (GAVE_UP.test(line)) this.#hasGivenUp = true;
  }

  /** Keeps an error. */
  add(error: string): void {
    this.#errors.push(error.replace(/\s+/g, ' ').trim().slice(0, MAX_ERROR_LENGTH));
    this.#errors.splice(0, this.#errors.length - MAX_KEPT_ERRORS);
  }
}
