import type { BackupSpec } from '../api/cluster/backup.ts';
import type { ClusterSpec } from '../api/cluster/spec.ts';
import { trimSlashes } from '../base/paths.ts';
import { shellWord } from '../base/shell.ts';
import type { ClusterNames } from './names.ts';

type Login = Pick<BackupSpec, 'authPath' | 'jwtAuthRole' | 'tokenSecretRef' | 'appRoleSecretRef'> & {
  /** From `spec.external`. */
  readonly certAuthRole?: string | undefined;
};

/** Where the auth method is mounted that backups log in with. */
export function authPathOf({ authPath, appRoleSecretRef, certAuthRole }: Login): string {
  if (certAuthRole !== undefined) return trimSlashes(authPath ?? 'cert');
  return trimSlashes(authPath ?? (appRoleSecretRef === undefined ? 'jwt' : 'approle'));
}

/** Whether a Job has to try the login of backups. The operator itself can check only a role at `auth/jwt` of a cluster that it runs. */
export function isLoginTried({ external, backup }: Pick<ClusterSpec, 'external' | 'backup'>): boolean {
  if (backup === undefined) return false;
  return external !== undefined || (backup.tokenSecretRef === undefined && authPathOf(backup) !== 'jwt');
}

/** What the commands for a login depend on. */
export interface LoginInput {
  readonly names: Pick<ClusterNames, 'namespace' | 'backupAccount'>;
  readonly backup: Login;
  /** Audience of the tokens that backups log in with. */
  readonly audience: string;
}

/** The only permission that backups need. */
export const SNAPSHOT_POLICY = 'path "sys/storage/raft/snapshot" { capabilities = ["read"] }';

/** A ServiceAccount as its tokens name it. */
export function subjectOf({
  namespace,
  account,
}: {
  readonly namespace: string;
  readonly account: string;
}): string {
  return `system:serviceaccount:${namespace}:${account}`;
}

/** Command that creates the policy of backups, for any shell. */
const WRITE_POLICY = `echo '${SNAPSHOT_POLICY}' | bao policy write backup -`;

/** Commands that create what backups log in with, and its policy, to be run once by an administrator of OpenBao. */
export function loginCommands({ names, backup, audience }: LoginInput): string[] {
  const path = authPathOf(backup);
  if (backup.tokenSecretRef !== undefined)
    return [WRITE_POLICY, 'bao token create -orphan -period=168h -policy=backup -field=token'];
  if (backup.certAuthRole !== undefined) {
    const role = `auth/${path}/certs/${backup.certAuthRole}`;
    return [
      enable('cert', path),
      WRITE_POLICY,
      bao('write', role, 'certificate=@tls.crt', 'token_policies=backup'),
    ];
  }
  if (backup.appRoleSecretRef !== undefined) {
    const role = `auth/${path}/role/backup`;
    return [
      enable('approle', path),
      WRITE_POLICY,
      bao('write', role, 'token_policies=backup'),
      bao('read', '-field=role_id', `${role}/role-id`),
      bao('write', '-force', '-field=secret_id', `${role}/secret-id`),
    ];
  }
  const { namespace, backupAccount: account } = names;
  const role = `auth/${path}/role/${backup.jwtAuthRole ?? 'backup'}`;
  const writeRole = (...binding: string[]): string => bao('write', role, ...binding, 'token_policies=backup');
  // The type of the auth method is guessed from its path. A JWT method needs keys, which these commands cannot know.
  if (/jwt|oidc/i.test(path)) {
    const subject = `bound_subject=${subjectOf({ namespace, account })}`;
    return [
      WRITE_POLICY,
      writeRole('role_type=jwt', 'user_claim=sub', `bound_audiences=${audience}`, subject),
    ];
  }
  return [
    enable(
      'kubernetes',
      path,
      bao('write', `auth/${path}/config`, 'kubernetes_host=https://kubernetes.default.svc'),
    ),
    WRITE_POLICY,
    writeRole(
      `audience=${audience}`,
      `bound_service_account_names=${account}`,
      `bound_service_account_namespaces=${namespace}`,
    ),
  ];
}

/** Enables and configures an auth method. One that exists stays as it is. */
function enable(type: string, path: string, configure?: string): string {
  const command = bao('auth', 'enable', `-path=${path}`, type);
  const exists = `${bao('read', `sys/auth/${path}`)} >/dev/null 2>&1`;
  return `${exists} || ${configure === undefined ? command : `{ ${command} && ${configure}; }`}`;
}

/** Reasons of `BackupReady` that {@link commandsToFixLogin} has commands for. */
export const LOGIN_REASONS: readonly string[] = [
  'LoginRefused',
  'PolicyMissing',
  'RoleMissing',
  'SubjectMismatch',
];

/** The commands for one of {@link LOGIN_REASONS}. */
export function commandsToFixLogin(reason: string, input: LoginInput): string[] {
  if (reason === 'PolicyMissing') return [WRITE_POLICY];
  // This reason comes only where the operator has a login, and so can set the keys.
  return [...(reason === 'RoleMissing' ? [enable('jwt', 'jwt')] : []), ...loginCommands(input)];
}

/** A command on one line. Tenants choose path and role, and an administrator pastes it. */
function bao(...args: readonly string[]): string {
  return ['bao', ...args.map((argument) => shellWord(argument.replace(/\p{Cc}/gu, '?')))].join(' ');
}

/** A message that ends with commands, each on a line of its own. */
export function withCommands(message: string, commands: readonly string[]): string {
  // The message may quote a server, whose lines must not look like commands.
  return [`${message.replace(/\s*\p{Cc}+\s*/gu, ' ')}:`, ...commands].join('\n');
}

/** A message that {@link withCommands} has made, without its commands. */
export function withoutCommands(message: string): string {
  return message.replace(/\n.*/s, '');
}
