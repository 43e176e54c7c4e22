import * as z from 'zod';
import type { SelfInitRequest } from '../../api/cluster/self-init.ts';
import { readAuthMethods } from '../../openbao/auth-methods.ts';
import { recoveryKey } from '../../seal-keys/recovery-key.ts';
import type { SendToLeader } from '../model/openbao.ts';
import {
  canaryRequest,
  OPERATOR_MOUNT,
  operatorRole,
  RECOVERY_MOUNT,
  recoveryConfig,
  restoreRole,
  rolePath,
} from './operator-login.ts';
import { type Logins, withPrivilege } from './privileged-sessions.ts';
import { EMERGENCY, privilegeRole, ROTATION_PRIVILEGE, sendAll } from './privileges.ts';

const listSchema = z.object({ data: z.object({ keys: z.array(z.string()) }) });

/**
 * The default values that reset a role's other fields, since a write keeps those that it leaves out. Deleting the role
 * first could lock the operator out.
 */
const DEFAULT_FIELDS = {
  bound_service_account_namespace_selector: '',
  alias_name_source: 'serviceaccount_uid',
  token_type: 'default',
  token_period: 0,
  token_explicit_max_ttl: 0,
  token_num_uses: 0,
  token_bound_cidrs: [],
};

/**
 * Makes the recovery login accept only a new seal key, and undoes what it allowed a holder of the old key: roles,
 * configuration and tokens of the operator's login. It can be repeated, and interrupted after any write.
 */
export async function renewRecoveryLogin(logins: Logins, sealKey: Buffer): Promise<void> {
  const identity = await logins.identity();
  await withPrivilege(logins, ROTATION_PRIVILEGE, async (send) => {
    // A login that an administrator has disabled stays so.
    if ((await readAuthMethods(send)).has(RECOVERY_MOUNT)) {
      await sendAll(send, [recoveryConfig(recoveryKey(sealKey))]);
      await revokeTokens(send, RECOVERY_MOUNT);
    }
    const listed = await send('GET', rolePath(''), undefined, { list: 'true' });
    const roles = listSchema.parse(listed).data.keys;
    const hasEmergency = roles.includes(EMERGENCY.role) && logins.spec.emergencyLogin !== false;
    const own = [
      operatorRole(identity),
      restoreRole(identity),
      ...[ROTATION_PRIVILEGE, ...(hasEmergency ? [EMERGENCY] : [])].map((one) => privilegeRole(identity, one)),
    ];
    await sendAll(send, [canaryRequest(identity, logins.now()), ...own.map(withDefaultFields)]);
    const foreign = roles.filter((role) => own.every(({ path }) => path !== rolePath(role)));
    for (const role of foreign) await send('DELETE', rolePath(encodeURIComponent(role)));
    // Last, since it revokes the token of this session too.
    await revokeTokens(send, OPERATOR_MOUNT);
  });
}

function withDefaultFields(role: SelfInitRequest): SelfInitRequest {
  return { ...role, data: { ...DEFAULT_FIELDS, ...role.data } };
}

async function revokeTokens(send: SendToLeader, mount: string): Promise<void> {
  await send('POST', `sys/leases/revoke-prefix/auth/${mount}/login`, { sync: true });
}
