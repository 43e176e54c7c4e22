import type { SelfInitRequest } from '../../api/cluster/self-init.ts';
import { Failure } from '../../base/failure.ts';
import { ADMIN } from '../../model/administrator.ts';
import { readAuthMethods } from '../../openbao/auth-methods.ts';
import type { SendToLeader } from '../model/openbao.ts';
import { ALL_RIGHTS, FIRST_LOGIN_POLICY } from './operator-login.ts';

const USER_PATH = `auth/${ADMIN.mount}/users/${ADMIN.username}`;
const POLICY_PATH = `sys/policies/acl/${FIRST_LOGIN_POLICY}`;
const LOOKUP_PATH = 'identity/lookup/entity';

/** Marks the auth method as ours. The data decides, not the spec: a restore may bring it into any cluster. */
const DESCRIPTION = 'First administrator, created by the OpenBao operator';

/** Seconds for which a token is valid that was not revoked. OpenBao's default is 32 days. */
const TOKEN_TTL_SECONDS = 12 * 3_600;

const UNTIL_FIRST_LOGIN = `
path "${USER_PATH}/password" { capabilities = ["update"] }
path "${LOOKUP_PATH}" { capabilities = ["update"] }
path "${POLICY_PATH}" { capabilities = ["read", "delete"] }
`.trim();

/** Requests that create the first administrator. */
export function administratorRequests(password: string): SelfInitRequest[] {
  const operation = 'update';
  return [
    {
      name: 'users',
      operation,
      path: `sys/auth/${ADMIN.mount}`,
      authMethod: { type: 'userpass', description: DESCRIPTION },
    },
    {
      name: 'admin_policy',
      operation,
      path: `sys/policies/acl/${ADMIN.policy}`,
      policy: { policy: ALL_RIGHTS },
    },
    {
      name: 'admin',
      operation,
      path: USER_PATH,
      data: { password, token_policies: [ADMIN.policy], token_ttl: TOKEN_TTL_SECONDS },
    },
    { name: 'first_login_policy', operation, path: POLICY_PATH, policy: { policy: UNTIL_FIRST_LOGIN } },
  ];
}

/**
 * The accessor of the first administrator's auth method; undefined if the operator has not created one in this data.
 */
export async function findAdministrator(send: SendToLeader): Promise<string | undefined> {
  const method = (await readAuthMethods(send)).get(ADMIN.mount);
  return method?.description === DESCRIPTION ? method.accessor : undefined;
}

/**
 * Sets the password of the first administrator, unless they have ever logged in. Then the operator gives up its right
 * to do so, for good.
 * @param accessor see {@link findAdministrator}
 * @param readPassword called only before the first login; undefined leaves the password as it is
 * @returns whether that login is still to come
 */
export async function setUnusedPassword(
  send: SendToLeader,
  accessor: string,
  readPassword: () => Promise<string | undefined>,
): Promise<boolean> {
  if (!(await maySetPassword(send))) return false;
  // OpenBao creates an entity at a user's first successful login.
  const entity = await send('POST', LOOKUP_PATH, {
    alias_name: ADMIN.username,
    alias_mount_accessor: accessor,
  });
  if (entity !== undefined) {
    await send('DELETE', POLICY_PATH);
    return false;
  }
  const password = await readPassword();
  if (password !== undefined) await send('POST', `${USER_PATH}/password`, { password });
  return true;
}

async function maySetPassword(send: SendToLeader): Promise<boolean> {
  try {
    return (await send('GET', POLICY_PATH)) !== undefined;
  } catch (error) {
    // An administrator may have narrowed the operator's policy.
    if (error instanceof Failure && error.code === 'server-forbidden') return false;
    throw error;
  }
}
