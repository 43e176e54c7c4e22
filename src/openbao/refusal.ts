import { Failure } from '../base/failure.ts';
import { parseJson } from '../base/json.ts';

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
const CAPABILITIES: Record<string, string> = { GET: 'read', LIST: 'list', DELETE: 'delete' };

/** The hint for a response that is not from OpenBao. */
const CHECK_ADDRESS = 'Check the address (--address): a proxy or another service seems to respond there.';

const RAISE_QUOTA = 'Raise the rate-limit quota of the server: bao list sys/quotas/rate-limit.';

/** The failure of a server whose successful response is not from OpenBao. */
export function notOpenBao(server: string, path: string): Failure {
  const message = `${server}: its response to ${path} is not from OpenBao`;
  return new Failure('server-failed', message, { hint: CHECK_ADDRESS });
}

/** Whether a refusal comes from a proxy or another service, not from OpenBao. */
export function isForeign({ body }: Pick<Refusal, 'body'>): boolean {
  return body !== '' && errorsOf(parseJson(body)) === undefined;
}

/** The failure that a response stands for. */
export function refused(refusal: Refusal): Failure {
  const { server, method, path, status } = refusal;
  if (status >= 300 && status < 400) return redirected(refusal);
  const reason = errorTextOf(refusal.body);
  const description = `${server}: ${method} ${path}: ${status} ${reason || 'without a reason'}`;
  if (isForeign(refusal)) return new Failure('server-failed', description, { hint: addressHint(reason) });
  if (status === 403) {
    return new Failure('server-forbidden', `${server}: ${method} ${path}: ${reason || 'forbidden'}`, {
      hint: `The token's policy needs: path "${path}" { capabilities = ["${CAPABILITIES[method] ?? 'update'}"] }`,
    });
  }
  return status === 429
    ? new Failure('server-failed', description, { hint: RAISE_QUOTA })
    : failureByReason(server, reason, description);
}

function failureByReason(server: string, reason: string, description: string): Failure {
  if (/\bis sealed\b/i.test(reason)) return new Failure('server-sealed', `${server}: ${reason}`);
  if (/active (cluster )?node not found|no active/i.test(reason)) {
    return new Failure('no-leader', `${server}: ${reason}`);
  }
  return new Failure('server-failed', description);
}

/**
 * For `catch` after reading a secret. KV version 1 returns a secret whose only key is `error` as a 400 with the value as its
 * reason, so the reason is removed.
 */
export function hideSecretValue(error: unknown): never {
  const isFailed = error instanceof Failure && error.code === 'server-failed';
  const request = isFailed ? /^.*?: 400(?= )/.exec(error.message)?.[0] : undefined;
  if (request === undefined) throw error;
  throw new Failure('server-failed', `${request} (the reason is not shown: it can be the secret's value)`, {
    hint: 'KV version 1 responds so for a secret whose only key is "error". bao kv get shows the reason.',
  });
}

function addressHint(reason: string): string {
  return /HTTP request .*HTTPS/i.test(reason) ? 'Begin the address with https://.' : CHECK_ADDRESS;
}

/** Every server reports its own state. Standbys may forward all other requests. */
export const STATE_PATH = /^sys\/(health|leader|seal-status)\b/;

function redirected({ server, path, location: given = 'none' }: Refusal): Failure {
  const location = printable(given);
  if (STATE_PATH.test(path)) {
    const hint =
      'OpenBao does not redirect this request, so a proxy does. Use the address that it redirects to.';
    return new Failure('server-failed', `${server}: redirects to ${location}`, { hint });
  }
  return new Failure('no-leader', `${server}: is not the leader and redirects to ${location}`, {
    hint: 'Redirects are not followed, since a token must not travel to another host. Use the address of the leader.',
  });
}
