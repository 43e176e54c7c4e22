import type { Reason } from '../api/reasons.ts';
import { authPathOf, type BackupLogin, OWN_AUTH_PATH, subjectOf } from '../model/backup-login.ts';
import type { ClusterNames } from '../model/names.ts';
import { type Action, action } from './actions.ts';

/** What the actions for a login depend on. */
export interface LoginInput {
  readonly names: Pick<ClusterNames, 'namespace' | 'cluster' | 'backupAccount'>;
  /** The login of backups, as the user has written it. */
  readonly backup: BackupLogin;
  /** The auth method, if the operator itself checks the login. */
  readonly checkedAt?: string | undefined;
  /** Audience of the tokens that backups log in with. */
  readonly audience: string;
}

/** Reasons of `BackupReady` that {@link actionsToFixLogin} has actions for. */
export const LOGIN_REASONS: readonly Reason<'BackupReady'>[] = [
  'IssuerMismatch',
  'LoginRefused',
  'PolicyMissing',
  'RoleMissing',
  'SubjectMismatch',
];

const WRITE_POLICY = action('writeBackupPolicy', {});

/** The fix, if {@link isFixedByToken}. */
export const FIX_BY_TOKEN =
  `With the token of an administrator, the operator sets up the login of backups at auth/${OWN_AUTH_PATH}, ` +
  'and changes no login of others';

/**
 * Whether the operator is to repair a login. Only a role that the user has named is theirs to write; its auth method
 * may be that of others.
 */
export function isFixedByToken(reason: Reason<'BackupReady'>, { backup, checkedAt }: LoginInput): boolean {
  if (checkedAt === undefined) return false;
  if (checkedAt === OWN_AUTH_PATH || reason === 'IssuerMismatch') return true;
  const isAboutRole = reason === 'RoleMissing' || reason === 'SubjectMismatch';
  return backup.authPath === undefined && (backup.jwtAuthRole === undefined || !isAboutRole);
}

/** What an administrator of OpenBao does, once, about one of {@link LOGIN_REASONS}. */
export function actionsToFixLogin(reason: Reason<'BackupReady'>, input: LoginInput): Action[] {
  const { names, backup, checkedAt } = input;
  if (isFixedByToken(reason, input)) {
    const { cluster } = names;
    const isElsewhere = backup.authPath !== undefined && checkedAt !== OWN_AUTH_PATH;
    const leave = isElsewhere ? [action('patchSpec', { cluster, spec: { backup: { authPath: null } } })] : [];
    return [...leave, action('giveAdminToken', { cluster })];
  }
  // A checked role may name another policy.
  if (reason === 'PolicyMissing' && checkedAt === undefined) return [WRITE_POLICY];
  // RoleMissing comes only where the operator has a login, and so can give the JWT method its keys.
  const enable = reason === 'RoleMissing' ? [action('enableAuth', { type: 'jwt', path: 'jwt' })] : [];
  return [...enable, ...createLogin(input)];
}

/** Whether the auth method of a role is of the type JWT, and not Kubernetes. That is guessed from its path. */
export function isJwtMethod(path: string): boolean {
  return /jwt|oidc/i.test(path);
}

/** Creates what backups log in with, and its policy. */
function createLogin({ names, backup, audience }: LoginInput): Action[] {
  const path = authPathOf(backup);
  if (backup.tokenSecretRef !== undefined) return [WRITE_POLICY, action('createBackupToken', {})];
  if (backup.certAuthRole !== undefined) {
    const role = `auth/${path}/certs/${backup.certAuthRole}`;
    return [
      action('enableAuth', { type: 'cert', path }),
      WRITE_POLICY,
      action('writeBackupRole', { role, fields: ['certificate=@tls.crt'] }),
    ];
  }
  if (backup.appRoleSecretRef !== undefined) {
    const role = `auth/${path}/role/backup`;
    return [
      action('enableAuth', { type: 'approle', path }),
      WRITE_POLICY,
      action('writeBackupRole', { role }),
      action('readRoleId', { role }),
      action('createSecretId', { role }),
    ];
  }
  const { namespace, backupAccount: account } = names;
  const role = `auth/${path}/role/${backup.jwtAuthRole ?? 'backup'}`;
  // A JWT method needs keys, which these actions cannot know.
  if (isJwtMethod(path)) {
    const subject = `bound_subject=${subjectOf({ namespace, account })}`;
    const fields = ['role_type=jwt', 'user_claim=sub', `bound_audiences=${audience}`, subject];
    return [WRITE_POLICY, action('writeJwtBackupRole', { role, fields })];
  }
  const config = 'kubernetes_host=https://kubernetes.default.svc';
  const fields = [
    `audience=${audience}`,
    `bound_service_account_names=${account}`,
    `bound_service_account_namespaces=${namespace}`,
  ];
  return [
    action('enableAuth', { type: 'kubernetes', path, config }),
    WRITE_POLICY,
    action('writeBackupRole', { role, fields }),
  ];
}
