import { Failure, type FailureCode, type FailureDetails, messageOf } from '../../base/failure.ts';
import { formatDuration } from '../../base/units.ts';
import { field, joinWords, sentences, type Words, words } from '../../base/words.ts';
import { EXECUTOR_COMMANDS, withFlagsOfRun } from '../../printed/executor.ts';
import { StoreFull } from '../failures.ts';
import { connectionProblem, type Proxies } from './proxy.ts';
import { CLOCK, CREDENTIALS } from './wording.ts';

/** What a response means. */
export interface Meaning {
  readonly code: FailureCode;
  /** Follows the name of the bucket or object. */
  readonly description: Words;
  readonly hint?: Words;
  /** Whether deleting objects would make room. */
  readonly isFull?: true;
}

/** What a store without room means, besides its own words. */
export const FULL = {
  isFull: true,
  hint: sentences(
    'Free some space, or enlarge the store. Retention deletes only after a new backup is stored.',
    words`To apply lower limits now, run: ${withFlagsOfRun('prune', EXECUTOR_COMMANDS.prune)}`,
  ),
} as const;

/** How MinIO, Ceph and Backblaze say that they have no room. Others use status 507. */
const NO_ROOM = /StorageFull|QuotaExceeded|storage cap exceeded/i;

/** Whether a response means that the store has no room. */
export function lacksRoom({ status, name = '', message }: ErrorResponse): boolean {
  return status === 507 || NO_ROOM.test(`${name} ${message}`);
}

/** A failure by which callers decide what to do next, such as `ObjectProtected`. */
type OwnFailure = new (subject: string, details: FailureDetails) => Failure;

/** Errors that every store has, whatever it calls them. Providers map their own names to these. */
export const MEANINGS = {
  bucketMissing: {
    code: 'bucket-missing',
    description: 'there is no such bucket',
    hint: words`Create it, or correct ${field('target.bucket')}.`,
  },
  objectMissing: { code: 'object-missing', description: 'there is no such object' },
  objectExists: {
    code: 'object-exists',
    description: 'an object with this key already exists; it was left unchanged',
  },
  damaged: { code: 'store-unproven', description: 'the bytes were damaged on the way to the store' },
  badName: { code: 'config', description: words`${field('target.bucket')} is not a valid bucket name` },
  webPage: {
    code: 'store-failed',
    description: 'responded with a web page',
    hint: joinWords([
      words`Check ${field('target.endpoint')}, which must be the API of the store and not its console, `,
      'and any proxy in between.',
    ]),
  },
} as const satisfies Record<string, Meaning>;

/**
 * The error for a response to a listing that is no list, or not all of it. Such a list would hide the newest backups.
 * @param subject the bucket
 */
export function incompleteList(subject: string, problem: string, more: Words = ''): Failure {
  return new Failure('store-failed', `${subject}: ${problem}`, {
    hint: words`Check ${field('target.endpoint')} and any proxy in between.${more}`,
  });
}

/** The problems of {@link incompleteList}. */
export const LIST_PROBLEMS = {
  notAList: 'the response is not a whole list of objects',
  noNextPage: 'the list of objects is truncated, and the store does not name its next page',
} as const;

/** An error response of a store. */
export interface ErrorResponse {
  readonly status: number;
  /** The store's own name for the error, such as `NoSuchKey`. */
  readonly name?: string | undefined;
  readonly message: string;
  /** The body, where it can be a web page. */
  readonly body?: string | undefined;
  /** The `Date` header, where a wrong clock can be the reason for a refused login. */
  readonly date?: string | undefined;
}

/** What a request is about, for messages. */
export interface RequestSubject {
  /** Where the store is: `s3://bucket at https://…`. */
  readonly location: string;
  /** The bucket or object: `s3://bucket/key`. */
  readonly subject: string;
  /** The permission that the request needs, by the store's name. */
  readonly permission?: string | undefined;
  /** The proxies of the store, so that a message can name the one that failed. */
  readonly proxies?: Proxies;
}

/** How one provider reports errors. */
export interface Dialect {
  /** The response in an error of the provider's client; undefined if the store did not respond. */
  readonly responseIn: (error: unknown) => ErrorResponse | undefined;
  /** What the provider's names for errors, or its statuses, mean. */
  readonly names: Readonly<Record<string, Meaning | OwnFailure>>;
  /** Names of errors that are retryable regardless of their status. */
  readonly retryableNames?: ReadonlySet<string>;
  /** Looked at before everything else: meanings that depend on more than the name. */
  readonly special?: (error: unknown, about: RequestSubject) => Meaning | OwnFailure | undefined;
}

/**
 * Any error as a failure that names the bucket or object, the cause and the fix.
 * @param now milliseconds since the epoch
 */
export function storeFailure(error: unknown, dialect: Dialect, about: RequestSubject, now = Date.now()): Failure {
  if (error instanceof Failure) return error;
  const { location, subject } = about;
  const special = dialect.special?.(error, about);
  const lost = special ? undefined : connectionFailure(error, location, about.proxies);
  if (lost) return lost;
  const response = dialect.responseIn(error);
  const meaning: Meaning | OwnFailure =
    special ?? (response ? meaningOf(response, dialect, now) : { code: 'store-failed', description: messageOf(error) });
  if (typeof meaning === 'function') return new meaning(subject, { cause: error });
  const { code, description, hint, isFull } = meaning;
  return new (isFull ? StoreFull : Failure)(code, words`${subject}: ${description}`, {
    hint,
    cause: error,
  });
}

function meaningOf(response: ErrorResponse, { names }: Dialect, now: number): Meaning | OwnFailure {
  const { name = '', body = '' } = response;
  const page = webPage(body);
  if (page !== undefined) return { ...MEANINGS.webPage, description: `${MEANINGS.webPage.description}, "${page}"` };
  const known = (Object.hasOwn(names, name) ? names[name] : undefined) ?? byStatus(response, names);
  return known === undefined ? quoted(response) : (wrongClock(response, known, now) ?? known);
}

/**
 * What the status of a response means. A status alone leaves open why a login is refused, so the store's words stay.
 */
function byStatus({ status, message }: ErrorResponse, names: Dialect['names']): Meaning | OwnFailure | undefined {
  const known = names[status] ?? STATUSES[status];
  if (typeof known !== 'object' || known.code !== 'store-login' || message === '') return known;
  return { ...known, description: words`${known.description}: ${message}` };
}

function quoted(response: ErrorResponse): Meaning {
  const { status, name = '', message } = response;
  const text = [name, message].filter((part) => part !== '').join(': ');
  const code = status === 403 ? 'store-forbidden' : 'store-failed';
  return { code, description: `responded with status ${status}: ${text}`, ...(lacksRoom(response) && FULL) };
}

/**
 * The meaning of a login that was refused while this machine's clock is too far off; undefined in any other case.
 * @param now milliseconds since the epoch
 */
function wrongClock({ date }: ErrorResponse, known: Meaning | OwnFailure, now: number): Meaning | undefined {
  if (typeof known === 'function' || known.code !== 'store-login') return undefined;
  const skew = clockSkew(date, now);
  if (skew === undefined) return undefined;
  const hint = words`Synchronize ${CLOCK} (NTP).`;
  return { code: 'store-login', description: `credentials refused: ${skew}`, hint };
}

/** What a status means, unless the provider has a name for the error. */
const STATUSES: Readonly<Record<number, Meaning>> = {
  401: { code: 'store-login', description: 'credentials refused' },
};

/** A refused request, which always has a fix. */
export type Denial = Meaning & { readonly description: string; readonly hint: string };

/** The credentials are valid, but lack a permission. */
export function accessDenied(permission: string): Denial {
  return {
    code: 'store-forbidden',
    description: `access denied (${permission})`,
    hint: `Allow ${permission} there.`,
  };
}

/** Whether it is worth sending a request again after this error. */
export function isRetryable(error: unknown, { responseIn, retryableNames }: Dialect): boolean {
  const response = error instanceof Failure ? undefined : responseIn(error);
  if (response === undefined) return isRetryableFault(error);
  return isRetryableStatus(response.status) || retryableNames?.has(response.name ?? '') === true;
}

/** Whether a request that got this HTTP status is worth retrying. */
export function isRetryableStatus(status: number): boolean {
  return status === 408 || status === 429 || (status >= 500 && status !== 501);
}

/** A failed login with the identity of the pod or the node. */
export class LoginFailure extends Failure {
  /** Whether it may succeed soon: on a new node, the service that provides identities starts after the first pods. */
  readonly retryable: boolean;

  constructor(message: Words, { retryable, ...details }: FailureDetails & { readonly retryable: boolean }) {
    super('store-login', message, details);
    this.retryable = retryable;
  }
}

function isRetryableFault(error: unknown): boolean {
  return error instanceof LoginFailure ? error.retryable : (connectionProblem(error)?.retryable ?? false);
}

/**
 * The failure for a connection to a store that could not be made or broke; undefined for an error of any other kind.
 * @param location where the store is, for messages
 */
export function connectionFailure(error: unknown, location: string, proxies?: Proxies): Failure | undefined {
  const problem = connectionProblem(error, proxies);
  if (problem === undefined) return undefined;
  const hint = problem.untrusted
    ? words`Add the CA certificate that signed it to ${CREDENTIALS}, as caCert, or name its file in SSL_CERT_FILE.`
    : problem.hint;
  return new Failure('store-unreachable', `${location}: ${problem.description}`, { hint, cause: error });
}

/** Stores refuse requests signed with a clock that is further off than this: Azure after 15 minutes, Google after 5. */
const TOLERATED_SKEW_MS = 5 * 60_000;

/**
 * How far this machine's clock is from a server's, as text, if that is enough for a store to refuse good credentials.
 * @param date the `Date` header of the server's response
 * @param now milliseconds since the epoch
 */
export function clockSkew(date: string | undefined, now: number): string | undefined {
  const off = now - Date.parse(date ?? '');
  if (Number.isNaN(off) || Math.abs(off) < TOLERATED_SKEW_MS) return undefined;
  return `the clock of this machine is ${formatDuration(Math.abs(off))} ${off > 0 ? 'ahead of' : 'behind'} the store's`;
}

/**
 * The title of a web page, or its first words; undefined if `text` is not one. Proxies and wrong endpoints send such
 * pages.
 */
export function webPage(text: string): string | undefined {
  if (!/^\s*(<!doctype html|<html)/i.test(text)) return undefined;
  const title = /<title>([^<]*)<\/title>/i.exec(text)?.[1] ?? text.replace(/<[^>]*>/g, ' ');
  return title.replace(/\s+/g, ' ').trim().slice(0, 80);
}
