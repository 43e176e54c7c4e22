import * as z from 'zod';
import { command } from '../../advice/actions.ts';
import type { SelfInitRequest } from '../../api/cluster/self-init.ts';
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import { Failure } from '../../base/failure.ts';
import type { Ref } from '../../kube/object.ts';
import { SNAPSHOT_POLICY, subjectOf } from '../../model/backup-login.ts';
import type { ClusterNames } from '../../model/names.ts';
import type { Send } from '../model/openbao.ts';
import type { BackupIdentity } from './backup-role.ts';
import { firstLoginRequests, type OperatorIdentity } from './operator-login.ts';
import { privilegeRequests, sendAll } from './privileges.ts';
import type { TokenIssuer } from '../model/token-issuer.ts';

/** Key of the Secret that {@link adminTokenRef} names. */
export const ADMIN_TOKEN = 'token';

/**
 * The Secret in which an administrator gives the operator a token, so that it can create its own login. It is needed for data that
 * the operator never had, or in which it lacks a privilege, and is deleted as soon as it was used.
 */
export function adminTokenRef({ namespace, cluster }: Pick<ClusterNames, 'namespace' | 'cluster'>): Ref {
  return { namespace, name: `${cluster}-admin-token` };
}

/** The hint on how to give the operator access. The token of a login may be revoked before the operator comes to use it. */
export function adminTokenHint(names: Pick<ClusterNames, 'namespace' | 'cluster'>): string {
  const { namespace, name } = adminTokenRef(names);
  const give = command('giveAdminToken', { secret: name, key: ADMIN_TOKEN }, namespace);
  return `Give it the token of an administrator, which it uses once to create its login: ${give}`;
}

/** For whom logins are created. */
export interface LoginPlan {
  readonly operator: OperatorIdentity;
  /** Undefined for an external seal. */
  readonly sealKey: Buffer | undefined;
  /** Undefined where backups do not log in with a role. */
  readonly backups: (BackupIdentity & { readonly role: string }) | undefined;
  /** See {@link privilegeRequests}. */
  readonly spec: Pick<ClusterSpec, 'unseal' | 'emergencyLogin'>;
  /** Who signs the tokens of Kubernetes. */
  readonly issuer: TokenIssuer;
}

const mountsSchema = z.object({ data: z.record(z.string(), z.unknown()) });

/**
 * Creates the logins of the operator and of backups in data that lacks them. A JWT login that is there already is not changed: it
 * may be that of applications.
 * @param send with the rights of an administrator
 */
export async function createLogins(send: Send, plan: LoginPlan): Promise<void> {
  const { data: mounts } = mountsSchema.parse(await send('GET', 'sys/auth'));
  const isMounted = ({ path }: SelfInitRequest): boolean => `${path.replace(/^sys\/auth\//, '')}/` in mounts;
  const { operator, sealKey, spec } = plan;
  const backups = 'jwt/' in mounts ? [] : backupRequests(plan);
  const logins = firstLoginRequests(operator, sealKey, privilegeRequests(operator, spec));
  await sendAll(
    send,
    [...backups, ...logins].filter((request) => !isMounted(request)),
  );
}

/** The login that the manual describes for backups; none if Kubernetes does not publish its keys. */
export function backupRequests({
  backups,
  issuer,
}: Pick<LoginPlan, 'backups' | 'issuer'>): SelfInitRequest[] {
  if (backups === undefined || issuer.keys.length === 0) return [];
  const { role, audience, namespace, account } = backups;
  const policy = 'openbao-operator-backup';
  const operation = 'update';
  return [
    { name: 'jwt', operation, path: 'sys/auth/jwt', authMethod: { type: 'jwt' } },
    {
      ...{ name: 'jwt_keys', operation, path: 'auth/jwt/config' },
      data: { bound_issuer: issuer.issuer, jwt_validation_pubkeys: issuer.keys },
    },
    {
      ...{ name: 'backup_policy', operation, path: `sys/policies/acl/${policy}` },
      policy: { policy: SNAPSHOT_POLICY },
    },
    {
      ...{ name: 'backup_role', operation, path: `auth/jwt/role/${role}` },
      data: {
        role_type: 'jwt',
        user_claim: 'sub',
        bound_audiences: [audience],
        bound_subject: subjectOf({ namespace, account }),
        token_policies: [policy],
      },
    },
  ];
}

/** Attributes a failure to the administrator's token. */
export function aboutAdminToken(
  failure: Failure,
  names: Pick<ClusterNames, 'namespace' | 'cluster'>,
): Failure {
  const { name } = adminTokenRef(names);
  return new Failure(
    failure.code,
    `Secret ${name}: its token cannot let the operator in: ${failure.message}`,
    {
      cause: failure,
      hint: 'It has to be the token of an administrator in the restored data: policy root, or all rights on "*".',
    },
  );
}
