import * as z from 'zod';
import { action, command, commandOf } from '../../advice/actions.ts';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { findCondition, type Finding } from '../../api/condition.ts';
import { asFailure, Failure, sentence, withoutStop } from '../../base/failure.ts';
import { EMERGENCY_LOGIN, EMERGENCY_MINUTES } from '../../model/emergency-login.ts';
import type { SendToLeader } from '../model/openbao.ts';
import { adminTokenHint } from './admin-token.ts';
import { FIRST_LOGIN_POLICY, OPERATOR_MOUNT, OPERATOR_ROLE, rolePath } from './operator-login.ts';
import {
  adoptPrivilege,
  grantByAdministrator,
  type Logins,
  switchOffEmergency,
  withPrivilege,
} from './privileged-sessions.ts';
import { EMERGENCY, isPolicyChanged, type PolicyState, readPolicyState } from './privileges.ts';

const type = EMERGENCY_LOGIN;

const CHANGED = `the policy ${EMERGENCY.policy} was changed`;

const tokenSchema = z.object({ auth: z.object({ client_token: z.string() }) });

/**
 * Creates an administrator's token that cannot be renewed.
 * @param user for OpenBao's audit log
 * @param announce called once the operator has the rights; there is no token if it fails
 */
export async function createEmergencyToken(
  logins: Logins,
  user: string,
  announce: () => Promise<void>,
): Promise<string> {
  const create = async (send: SendToLeader): Promise<string> => {
    await announce();
    const life = `${EMERGENCY_MINUTES}m`;
    // An orphan, since the operator revokes its own token right away.
    const response = await send('POST', 'auth/token/create-orphan', {
      policies: [EMERGENCY.policy],
      no_default_policy: true,
      renewable: false,
      ttl: life,
      explicit_max_ttl: life,
      display_name: 'emergency',
      meta: { kubernetes_user: user },
    }).catch(async (error: unknown) => {
      if (asFailure(error).code !== 'server-forbidden' || !(await isPolicyChanged(send, EMERGENCY))) throw error;
      const message = `${CHANGED}, and does not allow creating a token`;
      throw new Failure('config', message, { cause: error, hint: repairHint(logins) });
    });
    return tokenSchema.parse(response).auth.client_token;
  };
  try {
    return await withPrivilege(logins, EMERGENCY, create);
  } catch (error) {
    throw await explain(logins, error);
  }
}

/** Names the cause if the operator's own login is gone: the failure is then that of an attempt to repair it. */
async function explain(logins: Logins, error: unknown): Promise<unknown> {
  if (!(error instanceof Failure) || !['server-failed', 'server-forbidden'].includes(error.code)) return error;
  const isRefused = await logins
    .asRole(OPERATOR_ROLE, () => Promise.resolve(false))
    .catch((refusal: unknown) => asFailure(refusal).code === 'login-refused');
  if (!isRefused) return error;
  const message =
    "the emergency login needs the operator's own login, " + `and OpenBao refuses that (auth/${OPERATOR_MOUNT})`;
  return new Failure('login-refused', message, { cause: error, hint: repairHint(logins) });
}

function repairHint({ names }: Logins): string {
  return (
    'If no administrator has a token, see the manual under "Locked out". Otherwise the operator can repair it. ' +
    adminTokenHint(names)
  );
}

const roleSchema = z.object({
  data: z.object({
    audience: z.string().nullish(),
    token_policies: z.array(z.string()).nullish(),
    bound_service_account_names: z.array(z.string()).nullish(),
    bound_service_account_namespaces: z.array(z.string()).nullish(),
  }),
});

type Role = z.output<typeof roleSchema>['data'];

async function readRole(send: SendToLeader, role: string): Promise<Role | undefined> {
  return roleSchema.safeParse(await send('GET', rolePath(role))).data?.data;
}

/**
 * Whether the operator may read the emergency policy. Its role of earlier releases may not, and has one policy less.
 * Trying would leave a refusal in the audit log each time.
 */
async function mayReadPolicy(send: SendToLeader): Promise<boolean> {
  return (await readRole(send, OPERATOR_ROLE))?.token_policies?.includes(FIRST_LOGIN_POLICY) === true;
}

/**
 * Brings the emergency login in OpenBao in line with the spec, also after a restore. It creates a missing one only with
 * the token of an administrator, so an upgrade of the operator adds no rights.
 * @param send with the operator's usual rights
 * @param isTokenGiven whether an administrator has given a token for this
 */
export async function maintainEmergencyLogin(
  logins: Logins,
  send: SendToLeader,
  isTokenGiven: () => Promise<boolean>,
): Promise<Finding> {
  const role = await readRole(send, EMERGENCY.role);
  const policy = (await mayReadPolicy(send)) ? await readPolicyState(send, EMERGENCY) : 'unreadable';
  const isRemoved = ['off', 'missing'].includes(policy);
  if (logins.spec.emergencyLogin === false)
    return role === undefined && policy !== 'granted' ? SWITCHED_OFF : switchOff(logins, isRemoved);
  if (role === undefined || isRemoved || !(await fit(logins, role)))
    return prepare(logins, whyMissing(logins, policy), isTokenGiven);
  return (await isEdited(send, policy)) ? prepare(logins, MAY_FAIL, isTokenGiven) : available(logins);
}

/** Why the login is not known to work. */
interface Gap {
  readonly status: 'Unknown' | 'False';
  readonly problem: string;
}

/**
 * The gap for an emergency policy that was edited. The change may be intended, so only the token of an administrator
 * undoes it.
 */
const MAY_FAIL: Gap = { status: 'Unknown', problem: `The emergency login may not work: ${CHANGED}` };

async function isEdited(send: SendToLeader, policy: PolicyState): Promise<boolean> {
  return policy === 'granted' && (await isPolicyChanged(send, EMERGENCY));
}

function whyMissing({ spec }: Logins, policy: PolicyState): Gap {
  if (policy === 'off' || spec.unseal.type !== 'static')
    return {
      status: 'False',
      problem: 'OpenBao has no emergency login, and the operator has no rights to create it',
    };
  const problem =
    'OpenBao has no emergency login yet. ' +
    "The operator creates it at its first use, if it then finds an administrator's policy";
  return { status: 'Unknown', problem };
}

/** @param isRemoved whether the policy gives no rights, so that a role that stays is harmless */
async function switchOff(logins: Logins, isRemoved: boolean): Promise<Finding> {
  return (await switchOffEmergency(logins)) || isRemoved ? SWITCHED_OFF : NOT_SWITCHED_OFF;
}

/** Whether the role is for this cluster and operator, or could be made so. Restored data has that of its source. */
async function fit(logins: Logins, role: Role): Promise<boolean> {
  const { audience, account, namespace } = await logins.identity();
  const isOurs =
    role.audience === audience &&
    role.bound_service_account_names?.includes(account) === true &&
    role.bound_service_account_namespaces?.includes(namespace) === true;
  return isOurs || adoptPrivilege(logins, EMERGENCY);
}

async function prepare(
  logins: Logins,
  { status, problem }: Gap,
  isTokenGiven: () => Promise<boolean>,
): Promise<Finding> {
  const missing = (cause: string): Finding => {
    const message = `${cause}. ${adminTokenHint(logins.names)}`;
    return { type, status, reason: 'NotPrepared', message };
  };
  try {
    if ((await isTokenGiven()) && (await grantByAdministrator(logins, EMERGENCY))) return available(logins);
  } catch (error) {
    return missing(withoutStop(sentence(asFailure(error))));
  }
  return missing(problem);
}

/** Since when the condition asks for the token of an administrator; undefined if it does not. */
export function tokenWantedSince({ status }: OpenBaoCluster): Date | undefined {
  const condition = findCondition(status?.conditions, type);
  return condition === undefined || condition.status === 'True' ? undefined : new Date(condition.lastTransitionTime);
}

function available({ names: { cluster, namespace } }: Logins): Finding {
  const logIn = command('logIn', { cluster, emergency: true }, namespace);
  return { type, status: 'True', reason: 'Available', message: `${logIn} gives the token of an administrator` };
}

const SWITCHED_OFF: Finding = {
  type,
  status: 'False',
  reason: 'SwitchedOff',
  message: 'spec.emergencyLogin is false, and OpenBao has no emergency login',
};
const NOT_SWITCHED_OFF: Finding = {
  type,
  status: 'Unknown',
  reason: 'NotSwitchedOff',
  message:
    'spec.emergencyLogin is false, but the operator cannot remove the login from OpenBao. Remove it yourself: ' +
    commandOf(action('deleteLogin', { policy: EMERGENCY.policy, role: rolePath(EMERGENCY.role) })),
};
