import type { SelfInitRequest } from '../../api/cluster/self-init.ts';
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import { EMERGENCY_POLICY } from '../../model/emergency-login.ts';
import { contentOf } from '../manifests/configuration.ts';
import type { SendToLeader } from '../model/openbao.ts';
import {
  ALL_RIGHTS,
  OPERATOR_MOUNT,
  type OperatorIdentity,
  RECOVERY_MOUNT,
  rolePath,
  roleRequest,
} from './operator-login.ts';
import { readPolicy } from './policies.ts';

/**
 * Rights that the operator uses only when a person asks for it. Each has its own role, so its usual token lacks them.
 */
export interface Privilege {
  /** In {@link OPERATOR_MOUNT}. */
  readonly role: string;
  readonly policy: string;
  /** Text of the policy. It must allow reading itself. */
  readonly rules: string;
  /** For messages, after "the rights for". */
  readonly purpose: string;
}

/** The role in which the operator borrows a policy, to give itself a privilege. It has none between two uses. */
export const UPGRADE_ROLE = 'upgrade';

const ROTATION_POLICY = `${OPERATOR_MOUNT}-rotation`;

/** Rotates the keys below the static seal key, and closes the login that the old key gave. */
export const ROTATION_PRIVILEGE: Privilege = {
  role: 'rotation',
  policy: ROTATION_POLICY,
  purpose: 'rotating the seal key',
  rules: `
path "sys/rotate/root" { capabilities = ["update", "sudo"] }
path "sys/rotate/keyring" { capabilities = ["update", "sudo"] }
path "sys/key-status" { capabilities = ["read"] }
path "sys/auth" { capabilities = ["read"] }
path "auth/${RECOVERY_MOUNT}/config" { capabilities = ["update"] }
path "auth/${OPERATOR_MOUNT}/config" { capabilities = ["update"] }
path "auth/${OPERATOR_MOUNT}/role/*" { capabilities = ["create", "update", "delete", "list"] }
path "sys/leases/revoke-prefix/auth/${RECOVERY_MOUNT}/login" { capabilities = ["update", "sudo"] }
path "sys/leases/revoke-prefix/auth/${OPERATOR_MOUNT}/login" { capabilities = ["update", "sudo"] }
path "sys/policies/acl/${ROTATION_POLICY}" { capabilities = ["read"] }
path "auth/token/revoke-self" { capabilities = ["update"] }
`.trim(),
};

/** Creates the token of `kubectl openbao login --emergency`. */
export const EMERGENCY: Privilege = {
  role: 'emergency',
  policy: EMERGENCY_POLICY,
  purpose: 'an emergency login',
  rules: ALL_RIGHTS,
};

const OFF_MARK = '# Switched off';

/**
 * {@link EMERGENCY} once it is switched off. The policy is overwritten and not deleted: that one write disarms all its
 * tokens, leaves the right to delete the role, and keeps the operator from creating the login again on its own.
 */
export const EMERGENCY_OFF: Privilege = {
  ...EMERGENCY,
  rules: `
${OFF_MARK} by spec.emergencyLogin of the OpenBaoCluster.
path "sys/policies/acl/${EMERGENCY_POLICY}" { capabilities = ["read"] }
path "${rolePath(EMERGENCY.role)}" { capabilities = ["delete"] }
path "${rolePath(UPGRADE_ROLE)}" { capabilities = ["delete"] }
path "auth/token/revoke-self" { capabilities = ["update"] }
`.trim(),
};

/** The request that writes the policy of a privilege. */
export function policyRequest({ role, policy, rules }: Privilege): SelfInitRequest {
  const path = `sys/policies/acl/${policy}`;
  return { name: `${role}_policy`, operation: 'update', path, policy: { policy: rules } };
}

/** The request that lets the operator log in with a privilege. */
export function privilegeRole(identity: OperatorIdentity, { role, policy }: Privilege): SelfInitRequest {
  return roleRequest(identity, role, { policies: [policy], life: '5m' });
}

/** The requests that give a privilege. The policy comes first, so that a role shows that both are there. */
export function grantRequests(identity: OperatorIdentity, privilege: Privilege): SelfInitRequest[] {
  return [policyRequest(privilege), privilegeRole(identity, privilege)];
}

/** The requests that give the operator all privileges that a spec calls for. */
export function privilegeRequests(
  identity: OperatorIdentity,
  { unseal, emergencyLogin }: Pick<ClusterSpec, 'unseal' | 'emergencyLogin'>,
): SelfInitRequest[] {
  return [
    ...(unseal.type === 'static' ? grantRequests(identity, ROTATION_PRIVILEGE) : []),
    ...(emergencyLogin === false ? [policyRequest(EMERGENCY_OFF)] : grantRequests(identity, EMERGENCY)),
  ];
}

/** Sends requests in order. */
export async function sendAll(send: SendToLeader, requests: readonly SelfInitRequest[]): Promise<void> {
  for (const request of requests) await send('POST', request.path, contentOf(request));
}

/** The state of a privilege's policy. A token whose only policy is missing finds it `unreadable`. */
export type PolicyState = 'granted' | 'off' | 'missing' | 'unreadable';

/** Reads the policy of a privilege. */
export async function readPolicyState(send: SendToLeader, { policy }: Privilege): Promise<PolicyState> {
  const read = await readPolicy(send, policy);
  if (typeof read === 'string') return read;
  return read.rules.startsWith(OFF_MARK) ? 'off' : 'granted';
}

/** Whether the policy of a privilege has other rules than the operator gave it. */
export async function isPolicyChanged(send: SendToLeader, privilege: Privilege): Promise<boolean> {
  const read = await readPolicy(send, privilege.policy);
  return typeof read === 'string' || read.rules.trim() !== privilege.rules;
}
