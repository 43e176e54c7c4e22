import * as z from 'zod';
import { TOKEN_NOTICE_MS, type TokenEnd } from '../api/token-end.ts';
import { Failure } from '../base/failure.ts';
import { byPlace, flag, joinWords, type Words, words } from '../base/words.ts';
import { BAO } from '../printed/bao.ts';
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
 * Matches a list of mounts that has `sys/`. That is listed only for a token with a permission there, such as that for
 * snapshots.
 */
const seesSysSchema = z.object({ data: z.object({ secret: z.object({ 'sys/': z.object({}) }) }) });

/**
 * Verifies that the server accepts a token.
 * @throws {Failure} `login-refused`; `config` if there is no token and no agent adds one
 */
export async function verifyToken(node: OpenBaoNode, given: GivenToken, signal: AbortSignal): Promise<void> {
  try {
    // The one request that every good token may make, whatever its policies are.
    const mounts = await node.request('GET', 'sys/internal/ui/mounts', { token: given.token, signal });
    // That request needs no token. An agent's token shows by the engines that it sees, or by looking itself up.
    if (given.token === '' && !seesSysSchema.safeParse(mounts).success)
      await node.request('GET', 'auth/token/lookup-self', { signal });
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
    hint: words`Run ${BAO.logIn()}, or set BAO_TOKEN, ${token}, ${jwt}, ${appRole} or ${cert}.`,
    reason: NO_LOGIN,
    cause,
  });
}

/** The `reason` of the refusal of a token that the server does not know. */
const INVALID_TOKEN = 'invalid-token';

/** For `catch` after a backup: adds how to replace a token that the server does not know. */
export function addTokenRepair(error: unknown): never {
  if (!(error instanceof Failure) || error.reason !== INVALID_TOKEN) throw error;
  const place = byPlace({
    kubernetes: 'in the Secret of spec.backup.tokenSecretRef',
    machine: 'where they read it, such as BAO_TOKEN in /etc/backup-executor.env',
  });
  const repair = joinWords([
    words`For scheduled backups, create a token as an administrator, and put it ${place}:\n`,
    words`  ${CREATE_TOKEN}`,
  ]);
  throw error.with({ hint: joinWords([error.hintWords ?? '', repair], '\n'), cause: error });
}

function refusal(node: OpenBaoNode, { token, source }: GivenToken, cause: Failure): Failure {
  const isForeign = isOfNamespace(token);
  const [description, fix] = isForeign
    ? [
        'belongs to an OpenBao namespace',
        'Snapshots can be read only in the root namespace: create a token there, without BAO_NAMESPACE.',
      ]
    : [
        'is not valid',
        'It has expired, was revoked or used up, or belongs to another cluster: create a new one. ' +
          'A restore causes this too, if the token is newer than the backup, or has expired in its data.',
      ];
  const hint = source === undefined ? fix : `${fix} The token is from ${source}.`;
  return new Failure('login-refused', `${node.address}: the token ${description}`, {
    hint,
    cause,
    reason: isForeign ? undefined : INVALID_TOKEN,
  });
}

/** Whether a token belongs to a namespace other than the root. Such a token ends with the ID of its namespace. */
const isOfNamespace = (token: string): boolean => /^[a-z]+\.[^.]+\.[^.]+$/.test(token);

const tokenSchema = z.object({
  data: z.object({
    /** Null for a token that never expires. */
    expire_time: z.iso.datetime({ offset: true }).nullish(),
    /** In seconds, as are `period` and `explicit_max_ttl`. */
    ttl: z.number(),
    period: z.number().default(0),
    explicit_max_ttl: z.number().default(0),
    /** The request that created it. */
    path: z.string().default(''),
    meta: z.object({ username: z.string().optional() }).nullish(),
  }),
});

type TokenData = z.output<typeof tokenSchema>['data'];

const CREATE_TOKEN = BAO.createBackupToken();
const MAKE_PERIODIC = `Create one that each run renews: ${CREATE_TOKEN}`;

/** How long a token lasts. */
export interface Renewal {
  /** Set if it will expire soon although backups use it. */
  readonly warning?: string | undefined;
  /** Absent if it never expires, an agent replaces it, or it may not look itself up. */
  readonly tokenEnd?: TokenEnd | undefined;
}

/** Renews a token: a periodic one lives for as long as that is done. One that cannot be renewed stays as it is. */
export async function renewToken(
  node: OpenBaoNode,
  { token, isReplaceable = false }: GivenToken,
  signal: AbortSignal,
): Promise<Renewal> {
  if (token === '') return {};
  const isRenewed = await node.request('POST', 'auth/token/renew-self', { token, signal }).then(
    () => true,
    () => false,
  );
  const found = await node.request('GET', 'auth/token/lookup-self', { token, signal }).catch(() => undefined);
  const { data } = tokenSchema.safeParse(found).data ?? {};
  if (data !== undefined) return isReplaceable && isOfAgent(data) ? {} : endOf(data, isRenewed);
  if (isRenewed) return {};
  return {
    warning: `the token may not renew itself or look itself up, so its expiry is not checked. ${MAKE_PERIODIC}`,
  };
}

/**
 * Whether a token seems to be an agent's. An agent gets its tokens from the login of a machine, and logs in again
 * before they expire.
 */
function isOfAgent({ path, meta }: TokenData): boolean {
  return path.endsWith('/login') && meta?.username === undefined;
}

function endOf(data: TokenData, isRenewed: boolean): Renewal {
  const { expire_time: end, ttl, period, explicit_max_ttl: limit } = data;
  if (!end) return {};
  const isPeriodic = isRenewed && period > 0 && limit === 0;
  const tokenEnd = { time: new Date(end).toISOString(), ...(isPeriodic && { periodic: true }) };
  if (isPeriodic || (isRenewed && ttl * 1_000 > TOKEN_NOTICE_MS)) return { tokenEnd };
  return {
    tokenEnd,
    warning: `the token expires at ${end}${isRenewed ? '' : ' and cannot be renewed'}. ${MAKE_PERIODIC}`,
  };
}
