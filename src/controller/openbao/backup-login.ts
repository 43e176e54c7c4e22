import type { Finding } from '../../api/condition.ts';
import type { Reason } from '../../api/reasons.ts';
import { checkedRole, OWN_AUTH_PATH, SNAPSHOT_POLICY_PATH } from '../../model/backup-login.ts';
import { DEFAULT_BACKUP_ROLE, givenAuthPath, hasDefaultLogins } from '../model/default-logins.ts';
import type { OpenBaoTarget, SendToLeader } from '../model/openbao.ts';
import type { TokenIssuer } from '../model/token-issuer.ts';
import { BACKUP_LOGIN, type BackupIdentity, type JwtRole, readBackupRole, roleFinding } from './backup-role.ts';
import { mayAllowReading, type PolicyRead, type PolicyReader } from './policies.ts';
import { issuerOf, trustsOtherSigner } from './token-issuer-change.ts';
import { readJwtMethod } from './token-keys.ts';

/** The JWT login that a manifest asks for. */
export interface WantedLogin extends BackupIdentity {
  readonly role: string;
  /** Undefined if the manifest leaves the auth method open. */
  readonly authPath: string | undefined;
}

/**
 * The login of backups that the operator maintains; undefined if they have another. Default logins include it without
 * `spec.backup`.
 * @param audience of the tokens of backups
 */
export function wantedLogin(
  { cluster, names, spec }: Pick<OpenBaoTarget, 'cluster' | 'names' | 'spec'>,
  audience: string,
): WantedLogin | undefined {
  const role = checkedRole(spec) ?? (hasDefaultLogins(cluster) ? DEFAULT_BACKUP_ROLE : undefined);
  if (role === undefined) return undefined;
  const authPath = givenAuthPath(cluster);
  return { role, authPath, audience, namespace: names.namespace, account: names.backupAccount };
}

/** The auth method at which backups log in, and their role there. */
export interface FoundLogin {
  readonly mount: string;
  readonly found: JwtRole | undefined;
}

/**
 * Finds the role of backups: in the operator's own auth method, or else at `auth/jwt`. The data decides, since a
 * restore may bring either.
 */
export async function findBackupLogin(
  send: SendToLeader,
  { role, authPath }: Pick<WantedLogin, 'role' | 'authPath'>,
): Promise<FoundLogin> {
  const at = async (mount: string) => ({ mount, found: await readBackupRole(send, { mount, role }) });
  const first = await at(authPath ?? OWN_AUTH_PATH);
  return authPath === undefined && first.found === undefined ? at('jwt') : first;
}

/** The result of {@link checkBackupLogin}. */
export interface CheckedLogin {
  /** Path of the auth method, below `auth/`. */
  readonly mount: string;
  readonly finding: Finding;
}

/**
 * Checks the issuer, the role and the policy of backups. It reports only what is certain; a Job finds the rest when it
 * logs in.
 */
export async function checkBackupLogin(
  send: SendToLeader,
  wanted: WantedLogin,
  tokens: TokenIssuer,
  readPolicy: PolicyReader,
): Promise<CheckedLogin> {
  const login = await findBackupLogin(send, wanted);
  const { mount, found } = login;
  // First, since no role helps in the auth method of another issuer.
  const issuer = await issuerProblem(send, mount, tokens);
  if (issuer !== undefined) return { mount, finding: failed('IssuerMismatch', issuer) };
  const finding = roleFinding(found, { mount, role: wanted.role }, wanted);
  const policy = finding.status === 'True' ? await policyProblem(login, readPolicy) : undefined;
  if (policy === undefined) return { mount, finding };
  const message = `role ${wanted.role} at auth/${mount} does not let backups read snapshots: ${policy}`;
  return { mount, finding: failed('PolicyMissing', message) };
}

function failed(reason: Reason<'BackupLogin'>, message: string): Finding {
  return { type: BACKUP_LOGIN, status: 'False', reason, message };
}

async function issuerProblem(send: SendToLeader, mount: string, tokens: TokenIssuer): Promise<string | undefined> {
  // Such a Kubernetes cluster does not publish its issuer either.
  if (tokens.keys.length === 0) return undefined;
  const method = await readJwtMethod(send, mount);
  if (method === undefined || !trustsOtherSigner(method, tokens)) return undefined;
  const other = ['', tokens.issuer].includes(issuerOf(method)) ? 'other keys' : `the issuer ${issuerOf(method)}`;
  return (
    `auth/${mount} trusts ${other}, and refuses the tokens of backups, ` +
    `which this Kubernetes cluster signs as ${tokens.issuer}`
  );
}

async function policyProblem({ mount, found }: FoundLogin, readPolicy: PolicyReader): Promise<string | undefined> {
  const names = found?.token_policies?.filter((name) => name !== 'default') ?? [];
  // In an auth method of the user, an entity or a group may have the policy.
  if (names.length === 0) return mount === OWN_AUTH_PATH ? 'it has no policy' : undefined;
  const problems = await Promise.all(names.map(async (name) => lackOf(name, await readPolicy(name))));
  return problems.includes(undefined) ? undefined : problems.join(', and ');
}

/** Why a policy certainly gives no snapshots. */
function lackOf(name: string, read: PolicyRead): string | undefined {
  if (read === 'missing') return `its policy ${name} does not exist`;
  if (read === 'unreadable' || mayAllowReading(read.rules, SNAPSHOT_POLICY_PATH)) return undefined;
  return `its policy ${name} does not allow reading ${SNAPSHOT_POLICY_PATH}`;
}
