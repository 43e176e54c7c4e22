import { toned, type Words, words } from './words.ts';

/**
 * Every way in which a run can fail, with the exit code of the process.
 *
 * The codes are an interface: scripts and the operator act on them, so a number is never given a new meaning.
 * These are the general meanings. `exit-codes.ts` has the codes of each command, and what they mean there.
 */
export const FAILURES = {
  internal: { exit: 1, means: 'a bug in this program; please report it' },
  config: { exit: 2, means: 'a setting or argument is missing or wrong, or a precondition is not met' },
  'other-version': { exit: 2, means: 'operator, executor and plugin do not have the same minor version' },
  interrupted: {
    exit: 3,
    means: 'stopped by a signal or not confirmed; in the plugin also: --wait ran out, or a Job left no report',
  },

  'server-unreachable': { exit: 10, means: 'none of the addresses of OpenBao responded' },
  'server-sealed': { exit: 11, means: 'OpenBao is sealed or not initialized' },
  'no-leader': { exit: 12, means: 'none of the addresses is the leader, or the leadership keeps changing' },
  'login-refused': { exit: 13, means: 'OpenBao refused the token or the JWT login' },
  'server-forbidden': { exit: 14, means: 'logged in, but the policy does not allow the request' },
  'server-failed': { exit: 15, means: 'OpenBao responded with an error, or the response was cut off' },
  yielded: { exit: 16, means: 'stopped reading the snapshot so as not to block a leader change' },
  'snapshot-unproven': {
    exit: 17,
    means: 'the snapshot is incomplete, damaged or changed; this is reported even if the keys are wrong too',
  },

  'store-unreachable': { exit: 20, means: 'the store did not respond, or connections to it kept breaking' },
  'store-login': { exit: 21, means: 'the store refused the credentials' },
  'store-forbidden': { exit: 22, means: 'the credentials are valid, but lack a permission' },
  'bucket-missing': { exit: 23, means: 'the bucket, container or folder does not exist' },
  'object-exists': { exit: 24, means: 'an object with this key exists already; it was not changed' },
  'object-missing': { exit: 25, means: 'there is no such backup or object' },
  'store-unproven': { exit: 26, means: 'the stored bytes differ from those sent; the object was removed' },
  'store-failed': { exit: 27, means: 'the store responded with another error' },
  'object-archived': { exit: 28, means: 'the object is in an archive tier and cannot be read' },

  'retention-failed': {
    exit: 30,
    means: 'old backups could not be deleted',
  },
  'backup-unusable': {
    exit: 30,
    means: 'a backup is stored, but a restore of latest would not take it',
  },

  'not-a-backup': { exit: 40, means: 'the object has no manifest, or one that does not match it' },
  'restore-refused': {
    exit: 41,
    means: 'the snapshot was not sent, or a server or sandbox refused it; no data has changed',
  },
  'restore-unsettled': {
    exit: 42,
    means:
      'OpenBao accepted the snapshot, but the cluster is not back in time, and may have either data; ' +
      'or the plugin of a mount that a partial restore has brought back does not run',
  },
  'restore-dropped': {
    exit: 43,
    means: 'OpenBao accepted the snapshot but did not apply it; its data is unchanged',
  },
  'rehearsal-failed': {
    exit: 44,
    means: 'the backup is complete, but the seal does not open it, or a sandbox cannot load its data',
  },
  'network-open': {
    exit: 45,
    means: 'restored data could change systems that another cluster uses, since its network is not isolated',
  },
  'answers-differ': { exit: 46, means: 'a new version answers differently from the old one on the same backup' },

  'kubernetes-unreachable': { exit: 50, means: 'the Kubernetes API did not respond' },
  'kubernetes-refused': { exit: 51, means: 'the Kubernetes API refused a request' },
  'lease-lost': { exit: 51, means: 'the operator lost its lease; it only logs that, and waits' },
} as const satisfies Record<string, { exit: number; means: string }>;

/** A failure code, as used in reports, status and metrics. */
export type FailureCode = keyof typeof FAILURES;

/** Optional details of a {@link Failure}. */
export interface FailureDetails {
  /** The fix, as a sentence. */
  readonly hint?: Words | undefined;
  /**
   * Distinguishes failures with the same code, for callers that act on the difference. The module that throws it
   * exports the name.
   */
  readonly reason?: string | undefined;
  /** The status of the response that is the failure. */
  readonly httpStatus?: number | undefined;
  /** The error that led to this one. */
  readonly cause?: unknown;
}

/**
 * The one error that this project throws on purpose.
 *
 * `words` name what failed and why, with the setting or the address; `hintWords` name the fix. Build other texts from
 * these. `message` and `hint` are the same, worded for Kubernetes. Code acts on `code`, `reason` and `httpStatus`,
 * never on a text.
 */
export class Failure extends Error {
  override readonly name = 'Failure';
  readonly code: FailureCode;
  readonly reason: string | undefined;
  readonly httpStatus: number | undefined;
  readonly words: Words;
  readonly hintWords: Words | undefined;
  readonly hint: string | undefined;

  constructor(code: FailureCode, message: Words, details: FailureDetails = {}) {
    super(String(message), 'cause' in details ? { cause: details.cause } : undefined);
    this.code = code;
    this.reason = details.reason;
    this.httpStatus = details.httpStatus;
    this.words = message;
    this.hintWords = details.hint;
    this.hint = details.hint?.toString();
  }

  /** A plain failure with the same content, except for `changes`. */
  with(changes: FailureDetails & { readonly code?: FailureCode; readonly message?: Words }): Failure {
    const { code = this.code, message = this.words, ...details } = changes;
    const { reason, httpStatus, hintWords: hint, cause } = this;
    return new Failure(code, message, { reason, httpStatus, hint, cause, ...details });
  }

  /** The exit code that a process ends with for this failure. */
  get exitCode(): number {
    return FAILURES[this.code].exit;
  }
}

/**
 * The command has done its work, but the user has to decide whether that is enough. It has an exit code, and is not
 * printed as an error.
 */
export class Notice extends Failure {}

/** The word that a command line prints before a failure. */
export function labelOf(failure: Failure): 'note' | 'error' {
  return failure instanceof Notice ? 'note' : 'error';
}

/** {@link labelOf} with its tone, and a colon. `detail` comes before the colon. */
export function tonedLabel(failure: Failure, detail = ''): Words {
  const label = labelOf(failure);
  return toned(label === 'error' ? 'bad' : 'warning', `${label}${detail}:`);
}

/**
 * `error` itself if it is a {@link Failure}; otherwise a new one with `code`, the same message, and `error` as its
 * cause.
 */
export function asFailure(error: unknown, code: FailureCode = 'internal'): Failure {
  return error instanceof Failure ? error : new Failure(code, messageOf(error), { cause: error });
}

/** Why some work has ended: after an abort that is the signal's reason, and `error` is only its effect. */
export function causeOfEnd(error: unknown, signal: AbortSignal): Failure {
  return asFailure(signal.aborted ? signal.reason : error);
}

/**
 * The message of an error, including its causes and aggregated errors: network errors often have an empty message of
 * their own.
 */
export function messageOf(error: unknown): string {
  if (!Error.isError(error)) return String(error);
  if (error.message !== '') return error.message;
  const inner: unknown = (error as Partial<AggregateError>).errors?.[0] ?? error.cause;
  if (inner !== undefined) return messageOf(inner);
  return (error as NodeJS.ErrnoException).code ?? error.name;
}

/** A failure on one line: message, code, and the hint if there is one. */
export function describeFailure({
  code,
  words: message,
  hintWords,
}: Pick<Failure, 'words' | 'hintWords'> & { readonly code: string }): Words {
  const what = words`${message} (${code})`;
  return hintWords === undefined ? what : words`${what}. ${hintWords}`;
}

/** {@link describeFailure} for a status. It also takes the failure of a report, which is worded already. */
export function sentence({
  code,
  message,
  hint,
}: {
  readonly code: string;
  readonly message: string;
  readonly hint?: string | undefined;
}): string {
  return String(describeFailure({ code, words: withoutStop(message), hintWords: hint }));
}

/** A sentence without its final period. */
export function withoutStop(text = ''): string {
  return text.replace(/\.$/, '');
}

/**
 * For `catch`: ignores every error but an interruption, which it throws. What is read only for advice must not keep the
 * work itself from being done.
 */
export function unlessInterrupted(error: unknown): undefined {
  const failure = asFailure(error);
  if (failure.code === 'interrupted') throw failure;
  return undefined;
}
