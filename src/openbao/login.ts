import * as z from 'zod';
import { Failure } from '../base/failure.ts';
import { trimSlashes } from '../base/paths.ts';
import type { OpenBaoNode } from './node.ts';

/** What we log in with. */
export type Credentials =
  | { readonly kind: 'token'; readonly token: string }
  | {
      readonly kind: 'jwt';
      /** Path of the auth method; `jwt` when left out. */
      readonly mount?: string;
      readonly role: string;
      readonly jwt: string;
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
}

/**
 * Logs in, or verifies a given token and renews it.
 * @throws {Failure} `login-refused` with the server's message
 */
export function login(node: OpenBaoNode, credentials: Credentials, signal: AbortSignal): Promise<Session> {
  switch (credentials.kind) {
    case 'token':
      return useToken(node, credentials.token, signal);
    case 'jwt': {
      const { mount = 'jwt', role, jwt } = credentials;
      const attempt = { method: 'JWT', path: loginPath(mount), role: `role "${role}"`, jwt };
      return useMethod(node, attempt, { role, jwt: jwt.trim() }, signal);
    }
    case 'approle': {
      const { mount = 'approle', roleId, secretId } = credentials;
      const attempt = { method: 'AppRole', path: loginPath(mount), role: 'the AppRole' };
      return useMethod(node, attempt, { role_id: roleId, secret_id: secretId }, signal);
    }
  }
}

const loginPath = (mount: string): string => `auth/${trimSlashes(mount)}/login`;

async function useToken(node: OpenBaoNode, token: string, signal: AbortSignal): Promise<Session> {
  try {
    // The one request that every good token may make, whatever its policies are.
    await node.request('GET', 'sys/internal/ui/mounts', { token, signal });
  } catch (error) {
    if (!(error instanceof Failure) || error.code !== 'server-forbidden') throw error;
    const description = isOfNamespace(token) ? 'belongs to an OpenBao namespace' : 'is not valid';
    throw new Failure('login-refused', `${node.address}: the token ${description}`, {
      hint: isOfNamespace(token)
        ? 'Snapshots can be read only in the root namespace: create a token there, without BAO_NAMESPACE.'
        : 'It has expired, was revoked, or belongs to another cluster: create a new one.',
      cause: error,
    });
  }
  // A periodic token lives for as long as it is renewed. One that cannot be renewed is used as it is.
  const isRenewed = await node.request('POST', 'auth/token/renew-self', { token, signal }).then(
    () => true,
    () => false,
  );
  signal.throwIfAborted();
  const warning = await endOfToken(node, token, isRenewed, signal);
  return { token, warning, end: () => Promise.resolve() };
}

/** Tokens of all namespaces but the root end with the ID of theirs. */
const isOfNamespace = (token: string): boolean => /^[a-z]+\.[^.]+\.[^.]+$/.test(token);

const tokenSchema = z.object({
  data: z.object({
    /** Null for a token that never expires. */
    expire_time: z.string().nullish(),
    /** Seconds. */
    ttl: z.number(),
    period: z.number().default(0),
    explicit_max_ttl: z.number().default(0),
  }),
});

/** Seconds before the end of a token from which on it is named. */
const SOON = 14 * 86_400;
const MAKE_PERIODIC = 'Create one that each run renews: bao token create -orphan -policy=backup -period=168h';

/** The warning about a token that will expire although backups use it; undefined for any other. */
async function endOfToken(
  node: OpenBaoNode,
  token: string,
  isRenewed: boolean,
  signal: AbortSignal,
): Promise<string | undefined> {
  const found = await node.request('GET', 'auth/token/lookup-self', { token, signal }).catch(() => undefined);
  signal.throwIfAborted();
  const { data } = tokenSchema.safeParse(found).data ?? {};
  if (data === undefined) {
    return isRenewed ? undefined : `the token may not renew itself, and may expire. ${MAKE_PERIODIC}`;
  }
  const { expire_time: end, ttl, period, explicit_max_ttl: limit } = data;
  if (!end || (isRenewed && ((period > 0 && limit === 0) || ttl > SOON))) return undefined;
  return `the token expires at ${end}${isRenewed ? '' : ' and cannot be renewed'}. ${MAKE_PERIODIC}`;
}

async function useMethod(
  node: OpenBaoNode,
  attempt: Attempt,
  body: object,
  signal: AbortSignal,
): Promise<Session> {
  const { path, role } = attempt;
  let response: unknown;
  try {
    response = await node.request('POST', path, { body, signal });
  } catch (error) {
    if (!(error instanceof Failure) || !REFUSALS.has(error.code) || UNDECIDED.test(error.message))
      throw error;
    const hint = hintFor(error.message, attempt);
    throw new Failure('login-refused', `${error.message} (${role})`, { cause: error, ...hint });
  }
  const token = (response as { auth?: { client_token?: string } } | undefined)?.auth?.client_token;
  if (!token) throw new Failure('login-refused', `${node.address}: POST ${path}: gave no token`);
  return {
    token,
    end: async () => {
      await node.request('POST', 'auth/token/revoke-self', { token }).catch(() => undefined);
    },
  };
}

const REFUSALS: ReadonlySet<string> = new Set(['server-failed', 'server-forbidden']);

/**
 * Errors that do not refuse a login: a server that has just lost the leadership could not store it, or a proxy
 * reaches no server.
 */
const UNDECIDED = /: 500 internal error|: 50[234] |leadership lost|not the leader/;

/** A login that was refused. */
interface Attempt {
  /** The auth method, for messages. */
  readonly method: string;
  readonly path: string;
  /** For messages, such as `role "backup"`. */
  readonly role: string;
  readonly jwt?: string;
}

/** The fix for common refusals, by the server's message. */
const FIXES: readonly [RegExp, (attempt: Attempt) => string][] = [
  [
    /audience|\baud\b/i,
    ({ role, jwt }) =>
      `The token is for ${audienceOf(jwt)}. Allow that in ${role} (bound_audiences; audience for the Kubernetes auth method), or request a token for one of those.`,
  ],
  [
    /expired/i,
    () => 'Kubernetes renews projected tokens: check that this is one, and the clocks of both sides.',
  ],
  [
    /service account name not authorized|namespace not authorized/i,
    ({ role }) =>
      `The ${role} is for other ServiceAccounts: compare its bound_service_account_names and bound_service_account_namespaces.`,
  ],
  [/source address .* unauthorized/i, ({ role }) => `Add this machine to the bound CIDRs of ${role}.`],
  [
    /invalid (role or secret|role_id|secret[ _]id)|missing secret_id/i,
    () =>
      'The role ID or the secret ID is wrong, or the secret ID has expired or was used up: create a new one.',
  ],
  [/role .*could not be found|invalid role name/i, ({ role }) => `Create the ${role}, or name another one.`],
  [
    /issuer|signature|no known key/i,
    ({ path }) =>
      `The token is of another issuer than ${path.replace(/login$/, 'config')} trusts: a different Kubernetes cluster, or new signing keys.`,
  ],
  [
    /claim|subject/i,
    ({ role }) => `The ${role} is bound to another namespace or ServiceAccount: compare its bound_claims.`,
  ],
  [
    /permission denied/i,
    ({ method, path, jwt }) =>
      `There seems to be no ${method} login at ${path}: enable it in the root namespace, or name its path.` +
      (jwt === undefined
        ? ''
        : ' A Kubernetes auth method gives the same error when it may not review tokens: its ServiceAccount needs the ClusterRole system:auth-delegator.'),
  ],
];

function hintFor(message: string, attempt: Attempt): { hint?: string } {
  const fix = FIXES.find(([pattern]) => pattern.test(message));
  return fix ? { hint: fix[1](attempt) } : {};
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
