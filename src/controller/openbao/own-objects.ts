import type { ClusterSpec } from '../../api/cluster/spec.ts';
import type { SendToLeader } from '../model/openbao.ts';
import { RECOVERY_MOUNT, RECOVERY_ROLE, RESTORE_POLICY_NAME, RESTORE_ROLE, rolePath } from './operator-login.ts';
import type { PolicyReader } from './policies.ts';
import { ROTATION_PRIVILEGE } from './privileges.ts';

/** What OpenBao lacks of the operator's roles and policies. */
export interface MissingOwnObjects {
  /** Such as `the policy openbao-operator-restore`. */
  readonly missing: readonly string[];
  /**
   * Whether all roles and policies were found. It is false too where that is no fault: the recovery login may be
   * disabled on purpose, and earlier releases gave the operator fewer rights.
   */
  readonly isComplete: boolean;
}

/**
 * Looks for the roles and policies that the operator does not use every day. The emergency login has its own condition.
 */
export async function findGaps(
  send: SendToLeader,
  readPolicy: PolicyReader,
  { unseal }: Pick<ClusterSpec, 'unseal'>,
): Promise<MissingOwnObjects> {
  const exists = async (path: string): Promise<boolean> => (await send('GET', path)) !== undefined;
  const isStatic = unseal.type === 'static';
  const logins = [
    { role: rolePath(RESTORE_ROLE), policy: RESTORE_POLICY_NAME, isRequired: true },
    ...(isStatic
      ? [
          {
            role: `auth/${RECOVERY_MOUNT}/role/${RECOVERY_ROLE}`,
            policy: RECOVERY_MOUNT,
            isRequired: await exists(`auth/${RECOVERY_MOUNT}/config`),
          },
          // The operator obtains this privilege when a rotation needs it.
          { role: rolePath(ROTATION_PRIVILEGE.role), policy: ROTATION_PRIVILEGE.policy, isRequired: false },
        ]
      : []),
  ];
  const missing: string[] = [];
  let isComplete = true;
  for (const { role, policy, isRequired } of logins) {
    const hasRole = await exists(role);
    const read = await readPolicy(policy);
    isComplete &&= hasRole && typeof read !== 'string';
    if (isRequired && !hasRole) missing.push(`the role ${role}`);
    if (isRequired && read === 'missing') missing.push(`the policy ${policy}`);
  }
  return { missing, isComplete };
}
