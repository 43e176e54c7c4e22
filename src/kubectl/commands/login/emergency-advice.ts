import * as z from 'zod';
import { action, commandOf } from '../../../advice/actions.ts';
import type { OpenBaoCluster } from '../../../api/cluster/resource.ts';
import { messageOf } from '../../../base/failure.ts';
import { printable } from '../../../base/layout.ts';
import { warning, type Words } from '../../../base/words.ts';
import type { Stored } from '../../../kube/object.ts';
import { ADMIN } from '../../../model/administrator.ts';
import { EMERGENCY_POLICY } from '../../../model/emergency-login.ts';
import { namesOf } from '../../../model/names.ts';
import { readAuthMethods } from '../../../openbao/auth-methods.ts';
import { BAO } from '../../../printed/bao.ts';
import { type Access } from '../../connection/access.ts';

/** Sends a request to OpenBao, and resolves with undefined if the path has nothing. */
export type SendRequest = (
  method: string,
  path: string,
  body?: object,
  query?: Record<string, string>,
) => Promise<unknown>;

const { mount, username, policy } = ADMIN;
const USER_PATH = `auth/${mount}/users/${username}`;
const MFA_PATH = 'identity/mfa/login-enforcement';
const RESET_POLICY = BAO.copyPolicy({ from: EMERGENCY_POLICY, to: policy });

const policySchema = z.object({ data: z.object({ policy: z.string() }) });
const names = z.array(z.string()).nullish();
const entitySchema = z.object({
  data: z.object({ id: z.string(), disabled: z.boolean(), group_ids: names }),
});
const enforcementSchema = z.object({
  auth_method_accessors: names,
  auth_method_types: names,
  identity_entity_ids: names,
  identity_group_ids: names,
});
const enforcementsSchema = z.object({
  data: z.object({ key_info: z.record(z.string(), enforcementSchema) }),
});
const userSchema = z.object({
  data: z.object({ token_policies: z.array(z.string()), token_bound_cidrs: z.array(z.string()) }),
});

/**
 * The lines that explain how to repair the administrator's login. It never rejects: the session matters more than the
 * advice.
 */
export async function passwordAdvice(
  access: Pick<Access, 'typed'>,
  cluster: Stored<OpenBaoCluster>,
  send: SendRequest,
): Promise<Words[]> {
  const secret = namesOf(cluster).admin;
  const onSecret =
    cluster.status?.awaitsFirstLogin === true
      ? `Put it into the Secret ${secret} too: until the first login of ${username}, the operator sets that password.`
      : `Then remove the old one: ${commandOf(action('deleteSecret', { name: secret }), access.typed)}`;
  try {
    const accessor = (await readAuthMethods(send)).get(mount)?.accessor;
    const rules = await readPolicy(send, policy);
    const isChanged = rules !== undefined && rules !== (await readPolicy(send, EMERGENCY_POLICY));
    return [
      `To give the user ${username} a new password, which the last command reads without a prompt:`,
      ...passwordCommands(accessor, rules !== undefined).map((command) => `  ${command}`),
      onSecret,
      ...(accessor === undefined ? [] : await adviceOnUser(send, accessor)),
      ...(isChanged
        ? [
            `The policy ${policy} may lack rights. To replace it, which gives all its users all rights:`,
            `  ${RESET_POLICY}`,
          ]
        : []),
    ];
  } catch (error) {
    return [warning(`cannot check the login of the user ${username}: ${messageOf(error)}`)];
  }
}

async function readPolicy(send: SendRequest, name: string): Promise<string | undefined> {
  return policySchema.safeParse(await send('GET', `sys/policies/acl/${name}`)).data?.data.policy.trim();
}

function passwordCommands(accessor: string | undefined, hasPolicy: boolean): string[] {
  return [
    ...(accessor === undefined ? [BAO.enableAuthMethod({ namespace: '', type: mount })] : []),
    ...(hasPolicy ? [] : [RESET_POLICY]),
    ...(accessor === undefined ? [] : [BAO.unlockUser({ accessor, username })]),
    // Last, or a pasted line becomes the password.
    BAO.setPassword(ADMIN),
  ];
}

/** What a new password does not repair. Each may be intended, so it gets a command of its own. */
async function adviceOnUser(send: SendRequest, accessor: string): Promise<string[]> {
  const user = userSchema.safeParse(await send('GET', USER_PATH)).data?.data;
  const { token_policies: policies = [], token_bound_cidrs: cidrs = [] } = user ?? {};
  const others = policies.filter((name) => name !== policy && name !== 'default');
  return [
    ...(others.length === 0
      ? []
      : [`The user loses these policies, unless you add them to token_policies: ${printable(others.join(','))}`]),
    ...(cidrs.length === 0
      ? []
      : [
          `The user can log in only from ${printable(cidrs.join(', '))}. To allow all addresses:`,
          `  ${BAO.allowAllAddresses(ADMIN)}`,
        ]),
    ...(await adviceOnEntity(send, accessor)),
  ];
}

async function adviceOnEntity(send: SendRequest, accessor: string): Promise<string[]> {
  const alias = { alias_name: username, alias_mount_accessor: accessor };
  const entity = entitySchema.safeParse(await send('POST', 'identity/lookup/entity', alias)).data?.data;
  return [
    ...(entity?.disabled !== true
      ? []
      : ["The user's entity is disabled. To enable it:", `  ${BAO.enableEntity(entity)}`]),
    ...(await adviceOnMfa(send, [accessor, mount, entity?.id, ...(entity?.group_ids ?? [])])),
  ];
}

/**
 * The commands that remove the MFA enforcements which apply to the user, below a heading.
 * @param targets what an enforcement can name the user by: accessor and type of the auth method, entity, and groups
 */
async function adviceOnMfa(send: SendRequest, targets: readonly (string | undefined)[]): Promise<string[]> {
  const list = enforcementsSchema.safeParse(await send('GET', MFA_PATH, undefined, { list: 'true' }));
  const commands = Object.entries(list.data?.data.key_info ?? {})
    .filter(([, enforcement]) => Object.values(enforcement).some((ids) => ids?.some((id) => targets.includes(id))))
    .map(([name]) => `  ${BAO.deleteMfaEnforcement({ name })}`);
  if (commands.length === 0) return [];
  return ['The user needs a second factor. To remove that rule, for all users that it applies to:', ...commands];
}
