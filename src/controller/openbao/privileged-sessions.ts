import type { ClusterSpec } from '../../api/cluster/spec.ts';
import { Failure } from '../../base/failure.ts';
import { ADMIN } from '../../model/administrator.ts';
import type { ClusterNames } from '../../model/names.ts';
import { contentOf } from '../manifests/configuration.ts';
import type { SendToLeader } from '../model/openbao.ts';
import { adminTokenHint } from './admin-token.ts';
import { canaryRequest, type OperatorIdentity, rolePath, roleRequest } from './operator-login.ts';
import {
  EMERGENCY,
  EMERGENCY_OFF,
  grantRequests,
  policyRequest,
  type Privilege,
  privilegeRole,
  readPolicyState,
  sendAll,
  UPGRADE_ROLE,
} from './privileges.ts';

type Work<T> = (send: SendToLeader) => Promise<T>;

/** The ways in which the operator can log in to one cluster. Each logs out when `work` is done. */
export interface Logins {
  readonly names: ClusterNames;
  readonly spec: ClusterSpec;
  identity(): Promise<OperatorIdentity>;
  now(): Date;
  asRole<T>(role: string, work: Work<T>): Promise<T>;
  /** By the login that is derived from the seal key. */
  asRecovery<T>(work: Work<T>): Promise<T>;
  /** By the token in the Secret `<cluster>-admin-token`, which is deleted afterwards. False if there is none. */
  asAdministrator(work: Work<void>): Promise<boolean>;
}

/**
 * Works with a privilege. If the data lacks it, or has it for another cluster, the operator gives it to itself first.
 * @throws {Failure} `server-forbidden` if that takes an administrator; the hint has the command
 */
export async function withPrivilege<T>(logins: Logins, privilege: Privilege, work: Work<T>): Promise<T> {
  const attempt = () =>
    unless(['login-refused'], () =>
      logins.asRole(privilege.role, async (send) =>
        (await readPolicyState(send, privilege)) === 'granted' ? { result: await work(send) } : undefined,
      ),
    );
  const done = (await attempt()) ?? ((await obtain(logins, privilege)) ? await attempt() : undefined);
  if (done !== undefined) return done.result;
  throw new Failure('server-forbidden', `the operator lacks the rights for ${privilege.purpose} in OpenBao`, {
    hint: adminTokenHint(logins.names),
  });
}

/** Gives the operator a privilege with the token of an administrator; false if there is none. */
export async function grantByAdministrator(logins: Logins, privilege: Privilege): Promise<boolean> {
  const requests = grantRequests(await logins.identity(), privilege);
  return logins.asAdministrator((send) => sendAll(send, requests));
}

/**
 * Removes the emergency login from OpenBao, and disarms its tokens.
 * @returns false if the operator has no way to
 */
export async function switchOffEmergency(logins: Logins): Promise<boolean> {
  const remove = async (send: SendToLeader): Promise<boolean> => {
    if ((await readPolicyState(send, EMERGENCY)) !== 'off') await sendAll(send, [policyRequest(EMERGENCY_OFF)]);
    await send('DELETE', rolePath(EMERGENCY.role));
    return true;
  };
  const isRemoved = await unless(REFUSALS, () => logins.asRole(EMERGENCY.role, remove));
  return isRemoved ?? borrow(logins, [EMERGENCY.policy], remove);
}

/**
 * Binds the role of a privilege to this cluster, if its policy is there. It borrows no other policy, so nothing gets
 * wider.
 */
export function adoptPrivilege(logins: Logins, privilege: Privilege): Promise<boolean> {
  return grantByRecovery(logins, privilege, [privilege.policy]);
}

async function obtain(logins: Logins, privilege: Privilege): Promise<boolean> {
  const policies = [privilege.policy, EMERGENCY.policy, ...administratorPolicies(logins.spec)];
  const byRecovery = () => grantByRecovery(logins, privilege, [...new Set(policies)]);
  try {
    return (await grantByAdministrator(logins, privilege)) || (await byRecovery());
  } catch (error) {
    // The token in the Secret may have expired long ago.
    if (isOneOf(REFUSALS, error) && (await byRecovery())) return true;
    throw error;
  }
}

async function grantByRecovery(logins: Logins, privilege: Privilege, policies: readonly string[]): Promise<boolean> {
  const role = privilegeRole(await logins.identity(), privilege);
  return borrow(logins, policies, async (send) => {
    const state = await readPolicyState(send, privilege);
    if (state === 'off') return false;
    await sendAll(send, state === 'granted' ? [role] : [policyRequest(privilege), role]);
    return true;
  });
}

/**
 * Runs `work` with a borrowed policy: the recovery login may write the operator's roles, and so lend it any policy that
 * exists. The policies are tried one by one, since the narrower paths of one would override the `*` of another.
 * @returns the result of the first `work` that is not forbidden; false if there is none
 */
async function borrow(logins: Logins, policies: readonly string[], work: Work<boolean>): Promise<boolean> {
  const identity = await logins.identity();
  const lend = (send: SendToLeader, lent: readonly string[]): Promise<void> =>
    sendAll(send, [roleRequest(identity, UPGRADE_ROLE, { policies: lent, life: '2m' })]);
  const tryEach = async (recovery: SendToLeader): Promise<boolean> => {
    await sendAll(recovery, [canaryRequest(identity, logins.now())]);
    for (const policy of policies) {
      // The default policy lets the token revoke itself.
      await lend(recovery, [policy, 'default']);
      const result = await unless(REFUSALS, () =>
        logins.asRole(UPGRADE_ROLE, async (send) => {
          // The token keeps the policy, and an interruption from here on leaves no role with it.
          await lend(recovery, []);
          const isDone = await work(send);
          await unless(REFUSALS, () => send('DELETE', rolePath(UPGRADE_ROLE)));
          return isDone;
        }),
      ).catch(async (error: unknown) => {
        await lend(recovery, []);
        throw error;
      });
      if (result !== undefined) return result;
    }
    await lend(recovery, []);
    return false;
  };
  return (await unless(REFUSALS, () => logins.asRecovery(tryEach))) ?? false;
}

/** Rules that may allow writing policies. */
const COVERS_POLICIES = /"(\*|sys\/\*|sys\/policies\/[^"]*)"/;

/**
 * The names of policies that may be those of administrators. The operator cannot list policies, so it knows only these.
 */
function administratorPolicies({ selfInit }: ClusterSpec): string[] {
  const own = selfInit.requests.flatMap((request) => {
    const name = /^sys\/(?:policies\/acl|policy)\/([^/]+)$/.exec(request.path)?.[1];
    const { policy = '' } = (contentOf(request) ?? {}) as { readonly policy?: unknown };
    return name !== undefined && COVERS_POLICIES.test(String(policy)) ? [name] : [];
  });
  return [...own, ADMIN.policy];
}

/** The failure codes with which OpenBao refuses a login or a request. */
export const REFUSALS: readonly string[] = ['login-refused', 'server-forbidden'];

function isOneOf(codes: readonly string[], error: unknown): boolean {
  return error instanceof Failure && codes.includes(error.code);
}

/** The result of `work`; undefined if it fails with one of the codes. */
async function unless<T>(codes: readonly string[], work: () => Promise<T>): Promise<T | undefined> {
  try {
    return await work();
  } catch (error) {
    if (isOneOf(codes, error)) return undefined;
    throw error;
  }
}
