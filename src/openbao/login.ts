import * as z from 'zod';
import { TOKEN_NOT_REVIEWED } from '../api/report.ts';
import { asFailure, Failure, type FailureDetails } from '../base/failure.ts';
import { printable } from '../base/layout.ts';
import { trimSlashes } from '../base/paths.ts';
import { byPlace, type Words, words } from '../base/words.ts';
import { BAO } from '../printed/bao.ts';
import type { OpenBaoNode } from './node.ts';
import { isRefusedFor, Refused } from './refusal.ts';
import { type GivenToken, type Renewal, renewToken, verifyToken } from './token.ts';

/** What we log in with. */
export type Credentials =
  | GivenToken
  | {
      /** By the client certificate of the connection. */
      readonly kind: 'cert';
      /** Path of the auth method. */
      readonly mount: string;
      readonly role: string;
    }
  | {
      readonly kind: 'jwt';
      /** Path of the auth method; `jwt` when left out. */
      readonly mount?: string;
      readonly role: string;
      readonly jwt: string;
      /** Set if the auth method is known to be of the type `jwt`, which asks Kubernetes nothing. */
      readonly isPlainJwt?: true;
    }
  | {
      readonly kind: 'approle';
      /** Path of the auth method; `approle` when left out. */
      readonly mount?: string;
      readonly roleId: string;
      /** Absent for a role that needs none. */
      readonly secretId?: string;
    };

/** A token to work with. */
export interface Session {
  readonly token: string;
  /** Why a later run may be unable to log in, and what to do about it. */
  readonly warning?: string | undefined;
  /** Revokes the token if the login made it; a token that was given stays. Never rejects. */
  end(): Promise<void>;
  /**
   * For `catch` before {@link end}: a forbidden request blames the policy, so this corrects the failure if the server
   * refuses the token of a login altogether. A given token was verified at the start.
   */
  readonly explain: (error: unknown) => Promise<never>;
}

/**
 * Logs in, or verifies a given token and renews it.
 * @throws {Failure} `login-refused` with the server's message
 */
export function login(node: OpenBaoNode, credentials: Credentials, signal: AbortSignal): Promise<Session> {
  switch (credentials.kind) {
    case 'token':
      return useToken(node, credentials, signal);
    case 'cert': {
      const { mount, role } = credentials;
      const attempt = { method: 'certificate', path: loginPath(mount), role: `role "${role}"` };
      return useMethod(node, attempt, { name: role }, signal);
    }
    case 'jwt': {
      const { mount = 'jwt', role, jwt, isPlainJwt = false } = credentials;
      const attempt = {
        method: 'JWT',
        path: loginPath(mount),
        role: `role "${role}"`,
        jwt,
        mayBeReviewed: !isPlainJwt,
      };
      return useMethod(node, attempt, { role, jwt: jwt.trim() }, signal);
    }
    case 'approle': {
      const { mount = 'approle', roleId, secretId } = credentials;
      const attempt = { method: 'AppRole', path: loginPath(mount), role: 'the AppRole', secretId };
      return useMethod(node, attempt, { role_id: roleId, secret_id: secretId }, signal);
    }
  }
}

const loginPath = (mount: string): string => `auth/${trimSlashes(mount)}/login`;

async function useToken(node: OpenBaoNode, given: GivenToken, signal: AbortSignal): Promise<Session> {
  await verifyToken(node, given, signal);
  const { warning } = await renewToken(node, given, signal);
  signal.throwIfAborted();
  return {
    token: given.token,
    warning,
    end: () => Promise.resolve(),
    explain: (error) => {
      throw error;
    },
  };
}

/** Milliseconds for renewing a token at a server that may be the cause of the failure. */
const RENEWAL_AFTER_FAILURE_MS = 3_000;

/**
 * Logs in, does the work, and ends the session. A given token is renewed afterwards, and verified only if the work is
 * forbidden: it may be good for a single request.
 * @returns the result of the work, and how long a given token lasts
 * @throws {Failure} as {@link login} and the work do
 */
export async function withLogin<T>(
  node: OpenBaoNode,
  credentials: Credentials,
  signal: AbortSignal,
  work: (token: string) => Promise<T>,
): Promise<Renewal & { readonly result: T }> {
  if (credentials.kind !== 'token') {
    const session = await login(node, credentials, signal);
    return {
      result: await work(session.token)
        .catch(session.explain)
        .finally(() => session.end()),
    };
  }
  try {
    const result = await work(credentials.token);
    return { result, ...(await renewToken(node, credentials, signal)) };
  } catch (error) {
    if (error instanceof Failure && error.code === 'server-forbidden') await verifyToken(node, credentials, signal);
    // A periodic token has to outlive an outage of the store.
    await renewToken(node, credentials, AbortSignal.any([signal, AbortSignal.timeout(RENEWAL_AFTER_FAILURE_MS)]));
    throw error;
  }
}

async function useMethod(node: OpenBaoNode, attempt: Attempt, body: object, signal: AbortSignal): Promise<Session> {
  const { path, role } = attempt;
  let response: unknown;
  try {
    response = await node.request('POST', path, { body, signal });
  } catch (error) {
    if (!(error instanceof Failure) || !REFUSALS.has(error.code) || isUndecided(error)) throw error;
    const details = await explainRefusal(node, error instanceof Refused ? error.serverText : '', attempt, signal);
    throw error.with({ code: 'login-refused', message: words`${error.words} (${role})`, ...details, cause: error });
  }
  return sessionOf(response, node, attempt, signal);
}

/** @throws {Failure} `login-refused` if the response to a login has no token */
function sessionOf(response: unknown, node: OpenBaoNode, attempt: Attempt, signal: AbortSignal): Session {
  const {
    client_token: token,
    num_uses: uses,
    mfa_requirement: mfa,
  } = loginSchema.safeParse(response).data?.auth ?? {};
  if (!token && mfa) throw needsSecondFactor(node, attempt, Object.keys(mfa.mfa_constraints ?? {}));
  if (!token) throw new Failure('login-refused', `${node.address}: POST ${attempt.path}: gave no token`);
  return {
    token,
    end: async () => {
      await node.request('POST', 'auth/token/revoke-self', { token }).catch(() => undefined);
    },
    explain: async (error) => {
      if (!(error instanceof Failure) || error.code !== 'server-forbidden') throw error;
      const refusal = await verifyToken(node, { kind: 'token', token }, signal).catch(asFailure);
      throw refusal?.code === 'login-refused' ? tokenRefused(error, attempt, Boolean(uses)) : error;
    },
  };
}

const loginSchema = z.object({
  auth: z.object({
    client_token: z.string().optional(),
    /** Requests that the token is good for; 0 is any number. */
    num_uses: z.number().optional(),
    /**
     * The demand for a second factor, in place of a token. Its constraints have the names of the login enforcements
     * that apply.
     */
    mfa_requirement: z.object({ mfa_constraints: z.record(z.string(), z.unknown()).nullish() }).nullish(),
  }),
});

/** The failure of a login that the server has accepted only as the first step of MFA. */
function needsSecondFactor({ address }: OpenBaoNode, { path, role }: Attempt, names: readonly string[]): Failure {
  const paths = names.map((name) => `identity/mfa/login-enforcement/${printable(name)}`);
  return new Failure('login-refused', `${address}: POST ${path}: the login requires MFA (${role})`, {
    hint:
      `This program cannot give a second factor. Change ${paths.join(' and ') || 'the login enforcement'} so that it ` +
      'does not apply to this login, or use a token or an auth method without MFA.',
  });
}

/**
 * The failure of a request with a token that the server has just issued, and now refuses. It does not say why. An
 * AppRole checks its `token_bound_cidrs` only when the token is used.
 * @param hasFewUses whether the forbidden request may have used up the token, so that its refusal shows nothing
 */
function tokenRefused(forbidden: Failure, { role }: Attempt, hasFewUses: boolean): Failure {
  const check =
    `token_bound_cidrs of ${role}: if set, it must include the address from which the server sees this request, ` +
    "which may be a proxy's.";
  if (hasFewUses) {
    const hint = words`${forbidden.hintWords ?? ''}\nIf it has that, check token_num_uses and ${check}`;
    return forbidden.with({ hint, cause: forbidden });
  }
  return forbidden.with({
    message: words`${forbidden.words}; the login worked, but the server refuses every request with its token`,
    hint: `Check ${check} Otherwise the token has expired or was revoked since the login.`,
    cause: forbidden,
  });
}

const REFUSALS: ReadonlySet<string> = new Set(['server-failed', 'server-forbidden']);

/**
 * Errors that do not refuse a login: a server that has just lost the leadership could not store it, a quota
 * has rejected it, or a proxy reaches no server.
 */
function isUndecided(failure: Failure): boolean {
  if ([429, 502, 503, 504].includes(failure.httpStatus ?? 0)) return true;
  return isRefusedFor(failure, 'internal-error') || isRefusedFor(failure, 'leadership-lost');
}

/** A login that was refused. */
interface Attempt {
  /** The auth method, for messages. */
  readonly method: string;
  readonly path: string;
  /** For messages, such as `role "backup"`. */
  readonly role: string;
  readonly jwt?: string;
  readonly secretId?: string | undefined;
  /** Whether the auth method may be of the type `kubernetes`. */
  readonly mayBeReviewed?: boolean;
}

/** The fix for common refusals, by the server's message. */
const FIXES: readonly [RegExp, (attempt: Attempt) => Words][] = [
  [
    /audience|\baud\b/i,
    ({ role, jwt }) =>
      `The token is for ${audienceOf(jwt)}. Allow that in ${role} (bound_audiences; ` +
      'audience for the Kubernetes auth method), or request a token for one of those.',
  ],
  [
    /expired/i,
    () =>
      byPlace({
        kubernetes: 'Kubernetes renews projected tokens: check that this is one, and the clocks of both sides.',
        machine: 'Renew what has expired, and check the clocks of both sides.',
      }),
  ],
  [
    /service account name not authorized|namespace not authorized/i,
    ({ role }) =>
      `The ${role} is for other ServiceAccounts: ` +
      'compare its bound_service_account_names and bound_service_account_namespaces.',
  ],
  [/source address .* unauthorized/i, ({ role }) => `Add this machine to the bound CIDRs of ${role}.`],
  [
    /invalid (role or secret|role_id|secret[ _]id)|missing secret_id/i,
    ({ secretId = '' }) =>
      /^(hv)?s\./.test(secretId)
        ? 'The secret ID is wrapped, and can be unwrapped only once: ' +
          `give what ${BAO.unwrap({ field: 'secret_id' })} prints.`
        : 'The role ID or the secret ID is wrong, or the secret ID has expired or was used up: create a new one. ' +
          'A restore causes this too, if the secret ID is newer than the backup.',
  ],
  [
    /client certificate|no chain matching|failed to match all constraints|tls connection required/i,
    ({ role }) =>
      `The ${role} must exist and accept the client certificate, and OpenBao itself must terminate TLS: ` +
      'compare its certificate and allowed names.',
  ],
  [/role .*could not be found|invalid role name/i, ({ role }) => `Create the ${role}, or name another one.`],
  [
    /issuer|signature|no known key/i,
    ({ path }) =>
      `The token is of another issuer than ${path.replace(/login$/, 'config')} trusts: ` +
      'a different Kubernetes cluster, or new signing keys.',
  ],
  [
    /claim|subject/i,
    ({ role }) => `The ${role} is bound to another namespace or ServiceAccount: compare its bound_claims.`,
  ],
  [
    /permission denied/i,
    ({ method, path }) =>
      `There seems to be no ${method} login at ${path}: enable it in the root namespace, or name its path.`,
  ],
];

/**
 * The hint for a refused login. A missing auth method and a failed review of a token both give "permission denied", but
 * only a method that exists finds fault with an empty login.
 */
async function explainRefusal(
  node: OpenBaoNode,
  serverText: string,
  attempt: Attempt,
  signal: AbortSignal,
): Promise<FailureDetails> {
  const isAmbiguous = attempt.mayBeReviewed === true && serverText === 'permission denied';
  const empty = isAmbiguous && (await node.request('POST', attempt.path, { body: {}, signal }).catch(asFailure));
  if (!(empty instanceof Refused) || empty.httpStatus !== 400) return { hint: hintFor(serverText, attempt) };
  const hint =
    `The auth method and the ${attempt.role} exist. A Kubernetes auth method refuses so if it may not review tokens: ` +
    'give the ServiceAccount of the servers the ClusterRole system:auth-delegator. ' +
    "Otherwise check the method's kubernetes_host, and token_bound_cidrs of the role.";
  return { hint, reason: TOKEN_NOT_REVIEWED };
}

function hintFor(serverText: string, attempt: Attempt): Words | undefined {
  if (attempt.path.startsWith('auth/auth/')) return 'Write the path of the auth method without auth/.';
  return FIXES.find(([pattern]) => pattern.test(serverText))?.[1](attempt);
}

/** The audience of a token, as it claims: only for messages. */
function audienceOf(jwt = ''): string {
  try {
    const payload = Buffer.from(jwt.split('.')[1] ?? '', 'base64url').toString();
    const { aud } = JSON.parse(payload) as { aud?: string | string[] };
    return [aud ?? 'no audience'].flat().join(', ');
  } catch {
    return 'an unreadable audience';
  }
}
