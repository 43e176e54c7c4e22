import * as z from 'zod';
import type { SelfInitRequest } from '../../api/cluster/self-init.ts';
import { Failure } from '../../base/failure.ts';
import { ADMIN } from '../../model/administrator.ts';
import type { Send } from '../model/openbao.ts';
import { FIRST_LOGIN_POLICY } from './operator-login.ts';

const USER_PATH = `auth/${ADMIN.mount}/users/${ADMIN.username}`;
const POLICY_PATH = `sys/policies/acl/${FIRST_LOGIN_POLICY}`;
const LOOKUP_PATH = 'identity/lookup/entity';

const ALL_RIGHTS =
  'path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "scan", "sudo"] }';

const UNTIL_FIRST_LOGIN = `
path "${USER_PATH}/password" { capabilities = ["update"] }
path "${LOOKUP_PATH}" { capabilities = ["update"] }
path "${POLICY_PATH}" { capabilities = ["read", "delete"] }
`.trim();

/** Requests that create the first administrator. */
export function administratorRequests(password: string): SelfInitRequest[] {
  const operation = 'update';
  return [
    { name: 'users', operation, path: `sys/auth/${ADMIN.mount}`, authMethod: { type: 'userpass' } },
    {
      name: 'admin_policy',
      operation,
      path: `sys/policies/acl/${ADMIN.policy}`,
      policy: { policy: ALL_RIGHTS },
    },
    { name: 'admin', operation, path: USER_PATH, data: { password, token_policies: [ADMIN.policy] } },
    { name: 'first_login_policy', operation, path: POLICY_PATH, policy: { policy: UNTIL_FIRST_LOGIN } },
  ];
}

const mountsSchema = z.object({ data: z.record(z.string(), z.object({ accessor: z.string() })) });

/**
 * Sets the password of the first administrator, unless they have ever logged in. Then the operator gives up its right to do so, for good.
 * @param readPassword called only before the first login; undefined leaves the password as it is
 * @returns whether that login is still to come
 */
export async function setUnusedPassword(
  send: Send,
  readPassword: () => Promise<string | undefined>,
): Promise<boolean> {
  if (!(await maySetPassword(send))) return false;
  if (await hasLoggedIn(send)) {
    await send('DELETE', POLICY_PATH);
    return false;
  }
  const password = await readPassword();
  if (password !== undefined) await send('POST', `${USER_PATH}/password`, { password });
  return true;
}

async function maySetPassword(send: Send): Promise<boolean> {
  try {
    return (await send('GET', POLICY_PATH)) !== undefined;
  } catch (error) {
    // In data that an earlier release has set up, the operator may not even look.
    if (error instanceof Failure && error.code === 'server-forbidden') return false;
    throw error;
  }
}

/** OpenBao creates an entity at a user's first successful login. */
async function hasLoggedIn(send: Send): Promise<boolean> {
  const mount = mountsSchema.parse(await send('GET', 'sys/auth')).data[`${ADMIN.mount}/`];
  // Only an administrator can have removed it.
  if (mount === undefined) return true;
  const alias = { alias_name: ADMIN.username, alias_mount_accessor: mount.accessor };
  return (await send('POST', LOOKUP_PATH, alias)) !== undefined;
}
