import { createPublicKey, type KeyObject, sign } from 'node:crypto';
import { canaryOf } from '../../api/canary.ts';
import type { SelfInitRequest } from '../../api/cluster/self-init.ts';
import type { ClusterPlace } from '../../model/names.ts';
import { recoveryKey } from '../../seal-keys/recovery-key.ts';
import type { ClusterContext } from '../model/context.ts';
import type { KubernetesIdentity } from '../model/token-issuer.ts';

/** Mount and role with which the operator logs in. No user's request can use the name by accident. */
export const OPERATOR_MOUNT = 'openbao-operator';
/** The role in {@link OPERATOR_MOUNT}. */
export const OPERATOR_ROLE = 'operator';
/** The role in {@link OPERATOR_MOUNT} that gives tokens for restores. */
export const RESTORE_ROLE = 'restore';

/**
 * A second policy of {@link OPERATOR_ROLE}, to set the first administrator's password. It exists only until they have
 * logged in.
 */
export const FIRST_LOGIN_POLICY = `${OPERATOR_MOUNT}-first-login`;

/** The policy of an administrator. */
export const ALL_RIGHTS =
  'path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "scan", "sudo"] }';

/** Who the operator is, as Kubernetes knows it. */
export interface OperatorIdentity {
  /** ServiceAccount that may do nothing but review tokens: its token is shown to OpenBao. */
  readonly account: string;
  readonly namespace: string;
  /** See {@link loginAudience}. */
  readonly audience: string;
  /** CA of the Kubernetes API server in PEM form. */
  readonly kubernetesCa: string;
}

/**
 * Whom the operator's token is for when it logs in to a cluster. The administrators of that cluster can see the token,
 * and must not get into another one with it. A cluster that is deleted and made again is still the same.
 */
export function loginAudience({ namespace, cluster }: ClusterPlace): string {
  return `openbao.org/${namespace}/${cluster}`;
}

/** The name that the manual gives to the policy of backups. */
const USUAL_BACKUP_POLICY = 'backup';

/** Whether {@link POLICY} allows reading a policy. */
export function isReadablePolicy(name: string): boolean {
  return name.startsWith(OPERATOR_MOUNT) || name === USUAL_BACKUP_POLICY;
}

/**
 * What the operator may do in OpenBao: maintain the Raft cluster, keep the backups' login working, and list mounts. It
 * reads no secret.
 */
const POLICY = `
path "sys/storage/raft/configuration" { capabilities = ["read"] }
path "sys/storage/raft/autopilot/state" { capabilities = ["read"] }
path "sys/storage/raft/remove-peer" { capabilities = ["update"] }
path "sys/storage/raft/promote" { capabilities = ["update"] }
path "sys/storage/raft/demote" { capabilities = ["update"] }
path "sys/step-down" { capabilities = ["update", "sudo"] }
path "auth/+/config" { capabilities = ["read", "update"] }
path "auth/+/role/*" { capabilities = ["read"] }
path "sys/auth" { capabilities = ["read"] }
path "sys/mounts" { capabilities = ["read"] }
path "sys/namespaces" { capabilities = ["list"] }
path "sys/policies/acl/${OPERATOR_MOUNT}*" { capabilities = ["read"] }
path "sys/policies/acl/${USUAL_BACKUP_POLICY}" { capabilities = ["read"] }
path "auth/token/revoke-self" { capabilities = ["update"] }
`.trim();

/** What a token for a restore may do: replace the data, after backing it up. */
const RESTORE_POLICY = `
path "sys/storage/raft/snapshot" { capabilities = ["read", "update"] }
path "sys/storage/raft/snapshot-force" { capabilities = ["update"] }
path "sys/config/state/sanitized" { capabilities = ["read"] }
path "sys/in-flight-req" { capabilities = ["read"] }
path "sys/locked-users" { capabilities = ["read"] }
path "auth/token/lookup-self" { capabilities = ["read"] }
path "auth/token/revoke-self" { capabilities = ["update"] }
path "cubbyhole/*" { capabilities = ["create", "read", "update"] }
`.trim();
/** The policy of {@link RESTORE_ROLE}. */
export const RESTORE_POLICY_NAME = `${OPERATOR_MOUNT}-${RESTORE_ROLE}`;

/**
 * Requests that prepare a login for the operator. It goes by TokenReview and not by keys, so that it still works when
 * the operator has to repair the keys of the JWT method. They come before the user's, which can take no name of theirs.
 */
export function loginRequests(
  identity: OperatorIdentity,
  description = 'Login of the OpenBao operator',
): SelfInitRequest[] {
  return [
    {
      name: 'mount',
      operation: 'update',
      path: `sys/auth/${OPERATOR_MOUNT}`,
      authMethod: { type: 'kubernetes', description },
    },
    configRequest(identity),
    {
      name: 'policy',
      operation: 'update',
      path: `sys/policies/acl/${OPERATOR_MOUNT}`,
      policy: { policy: POLICY },
    },
    {
      name: 'restore_policy',
      operation: 'update',
      path: `sys/policies/acl/${RESTORE_POLICY_NAME}`,
      policy: { policy: RESTORE_POLICY },
    },
    restoreRole(identity),
  ];
}

/** The API server, which OpenBao asks whose a token is. */
export function configRequest(identity: OperatorIdentity): SelfInitRequest {
  return {
    name: 'config',
    operation: 'update',
    path: `auth/${OPERATOR_MOUNT}/config`,
    data: {
      kubernetes_host: 'https://kubernetes.default.svc',
      kubernetes_ca_cert: identity.kubernetesCa,
      // The token that logs in also asks for its own review, so members need no right to review tokens.
      disable_local_ca_jwt: true,
    },
  };
}

/** {@link configRequest} with a new canary: a write replaces the whole configuration. */
export function canaryRequest(identity: OperatorIdentity, now: Date): SelfInitRequest {
  const request = configRequest(identity);
  return { ...request, data: { ...request.data, issuer: canaryOf(now) } };
}

/** Requests that fit a login of the operator to the cluster in which it is now. It was made for another one. */
export function adoptingRequests(identity: OperatorIdentity): SelfInitRequest[] {
  return [configRequest(identity), restoreRole(identity), operatorRole(identity)];
}

/**
 * Requests that give the operator its logins in data that never had them, or has them for another seal key.
 * @param sealKey undefined for an external seal
 */
export function firstLoginRequests(
  identity: OperatorIdentity,
  sealKey: Buffer | undefined,
  privileges: readonly SelfInitRequest[],
): SelfInitRequest[] {
  const recovery = sealKey === undefined ? [] : recoveryRequests(recoveryKey(sealKey));
  return [...loginRequests(identity), ...recovery, ...privileges, operatorRole(identity)];
}

/** The role for restores. Its token has to outlive their Jobs, and is revoked after them. */
export const restoreRole = (identity: OperatorIdentity): SelfInitRequest =>
  roleRequest(identity, RESTORE_ROLE, { policies: [RESTORE_POLICY_NAME], life: '24h' });
/** The operator's usual role. */
export const operatorRole = (identity: OperatorIdentity): SelfInitRequest =>
  roleRequest(identity, OPERATOR_ROLE, { policies: [OPERATOR_MOUNT, FIRST_LOGIN_POLICY], life: '10m' });

/** The path of a role of the operator's login. */
export function rolePath(role: string): string {
  return `auth/${OPERATOR_MOUNT}/role/${role}`;
}

/** The operator's login in a role. */
export function roleRequest(
  { account, namespace, audience }: OperatorIdentity,
  role: string,
  { policies, life }: { readonly policies: readonly string[]; readonly life: string },
): SelfInitRequest {
  return {
    name: `${role}_role`,
    operation: 'update',
    path: rolePath(role),
    data: {
      bound_service_account_names: [account],
      bound_service_account_namespaces: [namespace],
      audience,
      token_policies: policies,
      token_no_default_policy: true,
      token_ttl: life,
      token_max_ttl: life,
    },
  };
}

/**
 * The last requests of all. They let the operator in, which shows that everything before was done, and revoke the
 * root token. OpenBao before 2.6 leaves that valid forever; a later one revokes it itself, and accepts that it is gone.
 * So no version check is made: an image may have another version than the spec.
 */
export function closingRequests(identity: OperatorIdentity): SelfInitRequest[] {
  return [operatorRole(identity), { name: 'root_token', operation: 'update', path: 'auth/token/revoke-self' }];
}

/** Who this operator is for a cluster. */
export function identityOf(
  { operator, names }: Pick<ClusterContext, 'operator' | 'names'>,
  { kubernetesCa }: KubernetesIdentity,
): OperatorIdentity {
  const { loginAccount: account, namespace } = operator.settings;
  return { account, namespace, audience: loginAudience(names), kubernetesCa };
}

/** Mount and role of a login that works wherever the seal key is, and lets the operator repair its usual one. */
export const RECOVERY_MOUNT = `${OPERATOR_MOUNT}-recovery`;
/** The role in {@link RECOVERY_MOUNT}. */
export const RECOVERY_ROLE = 'recovery';

const RECOVERY_ISSUER = 'openbao-operator';
/** Lifetime of a token for the recovery login in seconds. */
const RECOVERY_LIFE_SECONDS = 60;

const RECOVERY_POLICY = `
path "auth/${OPERATOR_MOUNT}/config" { capabilities = ["update"] }
path "auth/${OPERATOR_MOUNT}/role/*" { capabilities = ["create", "update"] }
path "auth/token/revoke-self" { capabilities = ["update"] }
`.trim();

/** A token that the recovery login takes. */
export function recoveryToken(key: KeyObject, now: Date): string {
  const issued = Math.floor(now.getTime() / 1_000);
  const claims = {
    iss: RECOVERY_ISSUER,
    sub: RECOVERY_ISSUER,
    aud: RECOVERY_MOUNT,
    iat: issued,
    exp: issued + RECOVERY_LIFE_SECONDS,
  };
  const parts = [{ alg: 'ES256', typ: 'JWT' }, claims];
  const text = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  const signature = sign('sha256', Buffer.from(text), { key, dsaEncoding: 'ieee-p1363' });
  return `${text}.${signature.toString('base64url')}`;
}

/** The request that makes the recovery login accept this key, and no other. */
export function recoveryConfig(key: KeyObject): SelfInitRequest {
  const publicKey = createPublicKey(key).export({ type: 'spki', format: 'pem' });
  return {
    name: 'recovery_config',
    operation: 'update',
    path: `auth/${RECOVERY_MOUNT}/config`,
    data: {
      bound_issuer: RECOVERY_ISSUER,
      jwt_supported_algs: ['ES256'],
      jwt_validation_pubkeys: [publicKey],
    },
  };
}

/** Requests that prepare the recovery login. */
export function recoveryRequests(key: KeyObject): SelfInitRequest[] {
  const operation = 'update';
  return [
    {
      name: 'recovery_mount',
      operation,
      path: `sys/auth/${RECOVERY_MOUNT}`,
      authMethod: { type: 'jwt', description: 'Lets the OpenBao operator repair its login after a restore' },
    },
    recoveryConfig(key),
    {
      name: 'recovery_policy',
      operation,
      path: `sys/policies/acl/${RECOVERY_MOUNT}`,
      policy: { policy: RECOVERY_POLICY },
    },
    {
      name: 'recovery_role',
      operation,
      path: `auth/${RECOVERY_MOUNT}/role/${RECOVERY_ROLE}`,
      data: {
        role_type: 'jwt',
        user_claim: 'sub',
        bound_subject: RECOVERY_ISSUER,
        bound_audiences: [RECOVERY_MOUNT],
        token_policies: [RECOVERY_MOUNT],
        token_no_default_policy: true,
        token_ttl: '5m',
        token_max_ttl: '5m',
      },
    },
  ];
}
