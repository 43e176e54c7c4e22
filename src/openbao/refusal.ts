import * as z from 'zod';
import { Failure, type FailureCode, type FailureDetails } from '../base/failure.ts';
import { parseJson } from '../base/json.ts';
import { flag, joinWords, type Words, words } from '../base/words.ts';
import { ANY_SECRET, BAO } from '../printed/bao.ts';

/** A request and the response that refused it. */
export interface Refusal {
  /** The server, for messages. */
  readonly server: string;
  readonly method: string;
  /** Below `/v1/`. */
  readonly path: string;
  readonly status: number;
  /** The `Location` of a redirect. */
  readonly location?: string | undefined;
  readonly body: string;
}

/**
 * The error text of a response: its `errors`, without the decoration that OpenBao puts around lists; or the
 * beginning of the body if that is not from OpenBao at all.
 */
export function errorTextOf(body: string): string {
  return printable(rawErrorTextOf(body));
}

/** Text of a server, made safe for a terminal and a status field. */
function printable(text: string): string {
  return text.slice(0, 2_000).replace(/\p{Cc}/gu, ' ');
}

function rawErrorTextOf(body: string): string {
  const json = parseJson(body);
  if (json === undefined) {
    // It is shown to people, who need only its beginning.
    const text = body.slice(0, 8_192).replace(/<[^>]*>/g, ' ');
    return text.replace(/\s+/g, ' ').trim().slice(0, 200);
  }
  return (errorsOf(json) ?? [])
    .map((error) => String(error).replace(/\d+ errors? occurred:/g, ' '))
    .map((error) => error.replace(/\s+\* /g, '; ').replace(/\s+/g, ' '))
    .map((error) => error.replace(/^[;\s]+|\s+$/g, ''))
    .join('; ');
}

/** What OpenBao puts into every refusal; undefined for what is not from it. */
function errorsOf(json: unknown): readonly unknown[] | undefined {
  const { errors } = (json ?? {}) as { errors?: unknown };
  return Array.isArray(errors) ? errors : undefined;
}

/**
 * Whether a response only means that nothing is stored or mounted at a path. A write to
 * such a path fails: it would be lost silently.
 */
export function isNotFound({ method, status, body }: Pick<Refusal, 'method' | 'status' | 'body'>): boolean {
  if (status !== 404) return false;
  const reason = errorTextOf(body);
  // Vault Community has nothing at the paths of Vault Enterprise, such as sys/namespaces.
  if (reason === 'enterprise-only feature') return method === 'GET' || method === 'LIST';
  return reason === '' || (method === 'GET' && reason.startsWith('no handler for route'));
}

/** What a policy calls the right that a request needs. */
const CAPABILITIES: Record<string, string> = { GET: 'read', LIST: 'list', DELETE: 'delete', PATCH: 'patch' };

/** A failure of one server. Its message is the address, and then the problem. */
export class ServerFailure extends Failure {
  readonly server: string;
  /** The message without the address. */
  readonly problem: string;

  constructor(code: FailureCode, server: string, problem: string, details?: FailureDetails) {
    super(code, `${server}: ${problem}`, details);
    this.server = server;
    this.problem = problem;
  }
}

/** The refusals that callers act on, by OpenBao's text: it has no error codes. The first match counts. */
const REASONS = [
  // It quotes the name of a transit key, which could match a later pattern.
  ['key-exists', /key ".*" already exists/],
  ['check-and-set', /check-and-set/],
  // A new KV or PKI engine refuses requests until it has set up its storage.
  ['engine-upgrading', /upgrad(e|ing) from non-versioned|until migration has completed/i],
  ['no-such-role', /invalid role name/i],
  ['no-such-issuer', /unable to find PKI issuer|no default issuer/],
  ['role-id-in-use', /role_id already in use/],
  ['wrong-password', /invalid username or password/],
  // Shares of different keys can have the same index, and then cannot even be combined.
  ['root-generation-aborted', /root generation aborted|failed to compute root key/],
  // Autopilot has noted the change, and has not made it yet.
  ['voter-change-requested', /server is (not|already) a non-voter/],
  ['leadership-lost', /leadership lost|not the leader/],
  ['string-too-long', /JSON string value exceeds allowed length/],
  ['mount-without-plugin', /route entry found, but backend is nil/],
  ['no-mount', /route entry not found/],
  // It is being disabled or moved.
  ['mount-tainted', /route entry (or namespace )?is tainted/],
  ['unsupported-path', /^unsupported path$/],
  ['unsupported-operation', /^unsupported operation$/],
] as const;

/** The `reason` of a failure that {@link refused} returns. */
export type RefusalReason = (typeof REASONS)[number][0] | 'internal-error';

function reasonOf(status: number, serverText: string): RefusalReason | undefined {
  // The request may have been carried out, whatever else the text says: perhaps only its response could not be written
  // to an audit log.
  if (status === 500 && serverText.startsWith('internal error')) return 'internal-error';
  return REASONS.find(([, pattern]) => pattern.test(serverText))?.[0];
}

/** Whether OpenBao refused a request for this reason. It also holds for a copy made with `Failure.with`. */
export function isRefusedFor(error: unknown, reason: RefusalReason): boolean {
  return error instanceof Failure && error.reason === reason;
}

/** A response with an error status. */
export class Refused extends ServerFailure {
  /** Method and path. */
  readonly request: string;
  /** The server's own text, as {@link errorTextOf} returns it. */
  readonly serverText: string;

  constructor(refusal: Refusal) {
    const serverText = errorTextOf(refusal.body);
    const { code, problem, hint } = meaningOf(refusal, serverText);
    const reason = reasonOf(refusal.status, serverText);
    super(code, refusal.server, problem, { hint, reason, httpStatus: refusal.status });
    this.request = `${refusal.method} ${refusal.path}`;
    this.serverText = serverText;
  }
}

interface Meaning {
  readonly code: FailureCode;
  readonly problem: string;
  readonly hint?: Words;
}

/** The hint for a response that is not from OpenBao. */
export const CHECK_ADDRESS = joinWords([
  words`Check the address (${flag('address')}): `,
  'a proxy or another service seems to respond there.',
]);

const RAISE_QUOTA = `Raise the rate-limit quota of the server. ${BAO.listRateLimits()} names the quotas.`;

/** The failure of a server whose successful response is not from OpenBao. */
export function notOpenBao(server: string, path: string): Failure {
  const problem = `its response to ${path} is not from OpenBao`;
  return new ServerFailure('server-failed', server, problem, { hint: CHECK_ADDRESS });
}

/** The `reason` of a request that a control group holds back. Repeating it only asks for one more approval. */
export const AWAITS_APPROVAL = 'awaits-approval';

const wrappingSchema = z.object({ wrap_info: z.object({ accessor: z.string(), ttl: z.number().optional() }) });
const emptySchema = z.object({ request_id: z.string(), data: z.null(), auth: z.null(), warnings: z.null() });

type Exchange = Pick<Refusal, 'server' | 'method' | 'path' | 'body'>;

/**
 * Refuses a response by which a control group holds a request back. It is wrapped although no wrapping was asked for,
 * or for another time than that.
 * @param wrapSeconds the time of the wrapping that the request has asked for
 * @throws {Failure} `server-failed` with the reason {@link AWAITS_APPROVAL}
 */
export function requireNoApproval(exchange: Exchange, wrapSeconds?: number): void {
  // Spares large responses a second parsing.
  if (!/"wrap_info":\s*\{/.test(exchange.body)) return;
  const wrapping = wrappingSchema.safeParse(parseJson(exchange.body)).data?.wrap_info;
  if (wrapping === undefined || (wrapSeconds !== undefined && wrapping.ttl === wrapSeconds)) return;
  throw heldBack(exchange, `awaits approval (accessor ${printable(wrapping.accessor)})`);
}

/**
 * {@link requireNoApproval} for a request that never gets an empty JSON response once it is carried out. A control
 * group without `ttl` wraps nothing, so that response is all that shows it.
 */
export function requireCarriedOut(exchange: Exchange): void {
  requireNoApproval(exchange);
  if (emptySchema.safeParse(parseJson(exchange.body)).success)
    throw heldBack(exchange, 'got the empty response of a control group without ttl');
}

function heldBack({ server, method, path }: Exchange, how: string): Failure {
  return new ServerFailure('server-failed', server, `${method} ${path}: was not carried out, and ${how}`, {
    reason: AWAITS_APPROVAL,
    hint: 'Use a token whose policies have no control_group for this path.',
  });
}

/** Whether a refusal comes from a proxy or another service, not from OpenBao. */
export function isForeign({ body }: Pick<Refusal, 'body'>): boolean {
  return body !== '' && errorsOf(parseJson(body)) === undefined;
}

/** The failure that a response stands for, with its `httpStatus`, and a {@link RefusalReason} if one applies. */
export function refused(refusal: Refusal): Refused {
  return new Refused(refusal);
}

function meaningOf(refusal: Refusal, text: string): Meaning {
  const { method, path, status } = refusal;
  if (status >= 300 && status < 400) return redirected(refusal);
  const failed: Meaning = {
    code: 'server-failed',
    problem: `${method} ${path}: ${status} ${text || 'without a reason'}`,
  };
  if (isForeign(refusal)) return { ...failed, hint: addressHint(text) };
  if (status === 403) return forbidden(refusal, text);
  if (status === 429) return { ...failed, hint: RAISE_QUOTA };
  if (text.includes('refused JSON input due to high complexity')) return { ...failed, hint: raiseJsonLimit(text) };
  if (/\bis sealed\b/i.test(text)) return { code: 'server-sealed', problem: text };
  if (/active (cluster )?node not found|no active/i.test(text)) return { code: 'no-leader', problem: text };
  return failed;
}

function raiseJsonLimit(text: string): string {
  const setting = text.includes('number of strings') ? 'max_request_json_strings' : 'max_request_json_memory';
  return `Raise ${setting} in the listener of each server, and restart them. Until then, this request is refused.`;
}

function forbidden({ method, path }: Refusal, text: string): Meaning {
  return {
    code: 'server-forbidden',
    problem: `${method} ${path}: ${text || 'forbidden'}`,
    hint: `The token's policy needs: path "${path}" { capabilities = ["${CAPABILITIES[method] ?? 'update'}"] }`,
  };
}

/**
 * For `catch` after reading a secret. KV version 1 returns a secret whose only key is `error` as a 400 with the value
 * as its reason, so the reason is removed.
 */
export function hideSecretValue(error: unknown): never {
  if (!(error instanceof Refused) || error.code !== 'server-failed' || error.httpStatus !== 400) throw error;
  const problem = `${error.request}: 400 (the reason is not shown: it can be the secret's value)`;
  throw new ServerFailure('server-failed', error.server, problem, {
    httpStatus: 400,
    hint:
      'KV version 1 responds so for a secret whose only key is "error". ' +
      `${BAO.readSecret(ANY_SECRET)} shows the reason.`,
  });
}

function addressHint(text: string): Words {
  return /HTTP request .*HTTPS/i.test(text) ? 'Begin the address with https://.' : CHECK_ADDRESS;
}

/** Matches the paths at which every server reports its own state. Standbys may forward all other requests. */
export const STATE_PATH = /^sys\/(health|leader|seal-status)\b/;

function redirected({ path, location: given = 'none' }: Refusal): Meaning {
  const location = printable(given);
  if (STATE_PATH.test(path)) {
    const hint = 'OpenBao does not redirect this request, so a proxy does. Use the address that it redirects to.';
    return { code: 'server-failed', problem: `redirects to ${location}`, hint };
  }
  return {
    code: 'no-leader',
    problem: `is not the leader and redirects to ${location}`,
    hint: 'Redirects are not followed, since a token must not travel to another host. Use the address of the leader.',
  };
}
