import { command } from '../../advice/actions.ts';
import type { SelfInitRequest } from '../../api/cluster/self-init.ts';
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import { Failure } from '../../base/failure.ts';
import type { Ref } from '../../kube/object.ts';
import { adminTokenSecret } from '../../model/administrator.ts';
import { OWN_AUTH_PATH, SNAPSHOT_POLICY, subjectOf } from '../../model/backup-login.ts';
import type { ClusterPlace } from '../../model/names.ts';
import { readAuthMethods } from '../../openbao/auth-methods.ts';
import type { SendToLeader } from '../model/openbao.ts';
import type { TokenIssuer } from '../model/token-issuer.ts';
import { findBackupLogin, type WantedLogin } from './backup-login.ts';
import { firstLoginRequests, type OperatorIdentity } from './operator-login.ts';
import { privilegeRequests, sendAll } from './privileges.ts';

/** See {@link adminTokenSecret}. */
export function adminTokenRef({ namespace, cluster }: ClusterPlace): Ref {
  return { namespace, name: adminTokenSecret(cluster) };
}

/**
 * The hint on how to give the operator access. The token of a login may be revoked before the operator comes to use it.
 */
export function adminTokenHint({ namespace, cluster }: ClusterPlace): string {
  const give = command('giveAdminToken', { cluster }, namespace);
  return `Give it the token of an administrator, which it uses once to create its login: ${give}`;
}

/** For whom logins are created. */
export interface LoginPlan {
  readonly operator: OperatorIdentity;
  /** Undefined for an external seal. */
  readonly sealKey: Buffer | undefined;
  /** Undefined where the operator does not check the login of backups. */
  readonly backups: WantedLogin | undefined;
  /** Whether the login of backups is known to fail. */
  readonly replacesBackupLogin: boolean;
  /** See {@link privilegeRequests}. */
  readonly spec: Pick<ClusterSpec, 'unseal' | 'emergencyLogin'>;
  /** Who signs the tokens of Kubernetes. */
  readonly issuer: TokenIssuer;
}

/**
 * Creates or repairs the auth methods, roles and policies of the operator, and the login of backups. It writes to no
 * auth method of another name that exists: `auth/jwt` may be that of applications.
 * @param send with the rights of an administrator
 */
export async function createLogins(send: SendToLeader, plan: LoginPlan): Promise<void> {
  const methods = await readAuthMethods(send);
  const isMounted = ({ path }: SelfInitRequest): boolean => methods.has(path.replace(/^sys\/auth\//, ''));
  const { operator, sealKey, spec } = plan;
  const backups = await backupRepairs(send, plan, methods.has('jwt'));
  const logins = firstLoginRequests(operator, sealKey, privilegeRequests(operator, spec));
  await sendAll(
    send,
    [...backups, ...logins].filter((request) => !isMounted(request)),
  );
}

/**
 * The requests that repair the login of backups. A role that exists stays in use, unless it is known to fail: a restore
 * may still have to read from it which issuer it had.
 */
async function backupRepairs(send: SendToLeader, plan: LoginPlan, hasJwt: boolean): Promise<SelfInitRequest[]> {
  const { backups, replacesBackupLogin } = plan;
  if (backups === undefined) return [];
  const { authPath = OWN_AUTH_PATH } = backups;
  const isNeeded =
    authPath === OWN_AUTH_PATH
      ? replacesBackupLogin || (await findBackupLogin(send, backups)).found === undefined
      : !hasJwt;
  return isNeeded ? backupRequests(plan, authPath) : [BACKUP_POLICY];
}

/** Name of the operator's policy for backups. */
const BACKUP_POLICY_NAME = 'openbao-operator-backup';

const BACKUP_POLICY: SelfInitRequest = {
  name: 'backup_policy',
  operation: 'update',
  path: `sys/policies/acl/${BACKUP_POLICY_NAME}`,
  policy: { policy: SNAPSHOT_POLICY },
};

/** The operator's login for backups; none if Kubernetes does not publish its keys. */
export function backupRequests(
  { backups, issuer }: Pick<LoginPlan, 'backups' | 'issuer'>,
  mount = OWN_AUTH_PATH,
): SelfInitRequest[] {
  if (backups === undefined || issuer.keys.length === 0) return [];
  const { role, audience, namespace, account } = backups;
  const operation = 'update';
  return [
    {
      name: 'jwt',
      operation,
      path: `sys/auth/${mount}`,
      authMethod: { type: 'jwt', description: 'Login of backups, created by the OpenBao operator' },
    },
    {
      name: 'jwt_keys',
      operation,
      path: `auth/${mount}/config`,
      data: { bound_issuer: issuer.issuer, jwt_validation_pubkeys: issuer.keys },
    },
    BACKUP_POLICY,
    {
      name: 'backup_role',
      operation,
      path: `auth/${mount}/role/${encodeURIComponent(role)}`,
      data: {
        role_type: 'jwt',
        user_claim: 'sub',
        bound_audiences: [audience],
        bound_subject: subjectOf({ namespace, account }),
        token_policies: [BACKUP_POLICY_NAME],
        // A write keeps the fields that it leaves out.
        bound_claims: {},
        token_bound_cidrs: [],
        token_no_default_policy: false,
      },
    },
  ];
}

/** Attributes a failure to the administrator's token. */
export function aboutAdminToken(failure: Failure, names: ClusterPlace): Failure {
  const { name } = adminTokenRef(names);
  return new Failure(failure.code, `Secret ${name}: its token cannot let the operator in: ${failure.message}`, {
    cause: failure,
    hint: 'It has to be the token of an administrator in the present data: policy root, or all rights on "*".',
  });
}
