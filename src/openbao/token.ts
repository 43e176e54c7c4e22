import * as z from 'zod';
import { Failure } from '../base/failure.ts';
import { byPlace, flag, words, type Words } from '../base/words.ts';
import type { OpenBaoNode } from './node.ts';

/** A token that the user has given. */
export interface GivenToken {
  readonly kind: 'token';
  /** Empty if there is none: an agent or proxy with auto-auth adds its own. */
  readonly token: string;
  /** Where it was found, if no setting names it. */
  readonly source?: string;
  /** Whether it is from a file that is read for each run, so that an agent can replace it. */
  readonly isReplaceable?: boolean;
}

/**
 * Verifies that the server accepts a token.
 * @throws {Failure} `login-refused`; `config` if there is no token and no agent adds one
 */
export async function verifyToken(node: OpenBaoNode, given: GivenToken, signal: AbortSignal): Promise<void> {
  try {
    // The one request that every good token may make, whatever its policies are.
    await node.request('GET', 'sys/internal/ui/mounts', { token: given.token, signal });
    // That request needs no token. An agent's token may look itself up.
    if (given.token === '') await node.request('GET', 'auth/token/lookup-self', { signal });
  } catch (error) {
    if (!(error instanceof Failure) || error.code !== 'server-forbidden') throw error;
    throw given.token === '' ? noLogin(error) : refusal(node, given, error);
  }
}

/** The `reason` of {@link noLogin}. */
export const NO_LOGIN = 'no-login';

/** The failure for a client without any login. */
export function noLogin(cause?: Failure): Failure {
  const setting = (name: string, path: string): Words =>
    byPlace({ kubernetes: `--${name} (${path})`, machine: flag(name) });
  const token = setting('token-file', 'spec.backup.tokenSecretRef');
  const jwt = setting('jwt-role', 'spec.backup.jwtAuthRole');
  const appRole = setting('role-id-file', 'spec.backup.appRoleSecretRef');
  const cert = setting('cert-role', 'spec.external.certAuthRole');
  return new Failure('config', 'no login for OpenBao is configured', {
    hint: words`Run bao login, or set BAO_TOKEN, ${token}, ${jwt}, ${appRole} or ${cert}.`,
    reason: NO_LOGIN,
    cause,
  });
}

function refusal(node: OpenBaoNode, { token, source }: GivenToken, cause: Failure): Failure {
  const [description, fix] = isOfNamespace(token)
    ? [
        'belongs to an OpenBao namespace',
        'Snapshots can be read only in the root namespace: create a token there, without BAO_NAMESPACE.',
      ]
    : [
        'is not valid',
        'It has expired, was revoked or used up, or belongs to another cluster: create a new one.',
      ];
  const hint = source === undefined ? fix : `${fix} The token is from ${source}.`;
  return new Failure('login-refused', `${node.address}: the token ${description}`, { hint, cause });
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
    /** The request that created it. */
    path: z.string().default(''),
    meta: z.object({ username: z.string().optional() }).nullish(),
  }),
});

type TokenData = z.output<typeof tokenSchema>['data'];

/** Seconds before the end of a token from which on it is named. */
const SOON = 14 * 86_400;
const MAKE_PERIODIC = 'Create one that each run renews: bao token create -orphan -policy=backup -period=168h';

/**
 * Renews a token: a periodic one lives for as long as that is done. One that cannot be renewed stays as it is.
 * @returns a warning if it will expire although backups use it
 */
export async function renewToken(
  node: OpenBaoNode,
  { token, isReplaceable = false }: GivenToken,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (token === '') return undefined;
  const isRenewed = await node.request('POST', 'auth/token/renew-self', { token, signal }).then(
    () => true,
    () => false,
  );
  const found = await node.request('GET', 'auth/token/lookup-self', { token, signal }).catch(() => undefined);
  const { data } = tokenSchema.safeParse(found).data ?? {};
  if (data !== undefined) return isReplaceable && isOfAgent(data) ? undefined : endOf(data, isRenewed);
  return isRenewed ? undefined : `the token may not renew itself, and may expire. ${MAKE_PERIODIC}`;
}

/** An agent gets its tokens from the login of a machine, and logs in again before they expire. */
function isOfAgent({ path, meta }: TokenData): boolean {
  return path.endsWith('/login') && meta?.username === undefined;
}

function endOf(data: TokenData, isRenewed: boolean): string | undefined {
  const { expire_time: end, ttl, period, explicit_max_ttl: limit } = data;
  if (!end || (isRenewed && ((period > 0 && limit === 0) || ttl > SOON))) return undefined;
  return `the token expires at ${end}${isRenewed ? '' : ' and cannot be renewed'}. ${MAKE_PERIODIC}`;
}
