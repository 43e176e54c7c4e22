import type { Finding } from '../../api/condition.ts';
import { sentence, withoutStop } from '../../base/failure.ts';
import { uncountedOutcomes } from '../../health/history.ts';
import { outcomesOf, runsOf } from '../model/backup-runs.ts';
import type { ClusterContext, ReadContext } from '../model/context.ts';
import { RESYNC_INTERVAL_MS } from '../model/maintenance-schedule.ts';
import type { SendToLeader } from '../model/openbao.ts';
import type { TokenIssuer } from '../model/token-issuer.ts';
import { checkBackupLogin, type CheckedLogin, wantedLogin } from './backup-login.ts';
import { BACKUP_LOGIN } from './backup-role.ts';
import { isLockedOut } from './logins.ts';
import { accessFinding, OPERATOR_ACCESS, rightsFinding } from './operator-access.ts';
import { identityOf, isReadablePolicy } from './operator-login.ts';
import { findGaps } from './own-objects.ts';
import { type PolicyReader, readPolicy } from './policies.ts';
import { REFUSALS } from './privileged-sessions.ts';
import { configureEmptyJwtMethod, fingerprint, updateOwnLogin, updateTokenKeys } from './token-keys.ts';

/** The state of the logins of the operator and of backups. */
interface CheckedLogins {
  readonly access: Finding;
  /** Undefined without `spec.backup`, and for a login that the operator cannot check. */
  readonly backupLogin: CheckedLogin | undefined;
  /** Whether the token of an administrator would change nothing. */
  readonly isComplete: boolean;
}

/** The result of {@link maintainLogins}. */
interface MaintainedLogins extends Pick<CheckedLogins, 'backupLogin'> {
  /** The conditions of both logins. */
  readonly logins: readonly Finding[];
  /** Fingerprints of the keys of Kubernetes. */
  readonly tokenKeys: readonly string[];
}

/** Keeps the keys of logins current, checks the logins, and repairs them if an administrator has given a token. */
export async function maintainLogins(ctx: ClusterContext, send: SendToLeader): Promise<MaintainedLogins> {
  const { operator, cluster, names, signal } = ctx;
  const tokens = await operator.tokenIssuer.read(names.namespace, signal);
  await updateOwnLogin(send, identityOf(ctx, tokens), operator.now());
  const changed = await updateTokenKeys(send, tokens, cluster.status?.tokenKeys ?? []);
  const { access, backupLogin } = await repair(ctx, () => checkLogins(ctx, send, tokens));
  if (backupLogin?.finding.status === 'True' && (await configureEmptyJwtMethod(send, tokens, backupLogin.mount)))
    changed.push(backupLogin.mount);
  for (const mount of changed) {
    const note = `auth/${mount}: updated to the keys that this Kubernetes cluster now signs tokens with`;
    operator.events.record(cluster, {
      type: 'Normal',
      reason: 'TokenKeysUpdated',
      action: 'UpdateKeys',
      note,
    });
  }
  const logins = backupLogin === undefined ? [access] : [access, backupLogin.finding];
  return { logins, backupLogin, tokenKeys: tokens.keys.map(fingerprint) };
}

async function checkLogins(ctx: ClusterContext, send: SendToLeader, tokens: TokenIssuer): Promise<CheckedLogins> {
  const { operator, spec } = ctx;
  const read = policyReader(ctx, send);
  const { missing, isComplete } = await findGaps(send, read, spec);
  const wanted = spec.backup && wantedLogin(ctx, operator.settings.audience);
  const problem = `OpenBao lacks ${missing.join(' and ')}, so a restore may fail`;
  return {
    access: missing.length === 0 ? accessFinding(undefined) : rightsFinding(problem),
    backupLogin: wanted && (await checkBackupLogin(send, wanted, tokens, read)),
    isComplete,
  };
}

/** Asks only for what the operator may read. In data of earlier releases that is less, which one refusal shows. */
function policyReader({ operator, cluster }: ClusterContext, send: SendToLeader): PolicyReader {
  const { hidingPolicies } = operator.maintenanceSchedule;
  const { uid } = cluster.metadata;
  return async (name) => {
    if (!isReadablePolicy(name) || hidingPolicies.has(uid)) return 'unreadable';
    const read = await readPolicy(send, name);
    if (read === 'unreadable') hidingPolicies.add(uid);
    return read;
  };
}

/** The result of `check`, after a repair if one is needed and an administrator has given a token. */
async function repair(ctx: ClusterContext, check: () => Promise<CheckedLogins>): Promise<CheckedLogins> {
  const { operator, cluster, openbao } = ctx;
  const checked = await check();
  const { access, backupLogin, isComplete } = checked;
  const replacesBackupLogin =
    backupLogin !== undefined && (backupLogin.finding.status === 'False' || isJobRefused(ctx));
  if (isComplete && !replacesBackupLogin) return checked;
  try {
    if (!(await openbao.useAdminToken({ since: repairWantedSince(ctx), replacesBackupLogin }))) return checked;
  } catch (error) {
    if (!isLockedOut(error)) throw error;
    operator.log.warn({ cluster: cluster.metadata.name }, sentence(error));
    // A token that does not work is no fault by itself: it may be meant for data that is about to be restored.
    const explained = (finding: Finding): Finding =>
      finding.status === 'False'
        ? { ...finding, message: `${finding.message}. ${withoutStop(sentence(error))}` }
        : finding;
    return {
      ...checked,
      access: explained(access),
      backupLogin: backupLogin && { ...backupLogin, finding: explained(backupLogin.finding) },
    };
  }
  return check();
}

/** Milliseconds for which a fault can go unnoticed: until the next maintenance, which may be late. */
const UNNOTICED_MS = 1.5 * RESYNC_INTERVAL_MS;

/** Since when the token of an administrator can have been given for a repair. */
export function repairWantedSince({ operator, cluster }: ReadContext): Date {
  const noticed = (cluster.status?.conditions ?? [])
    .filter(({ type, status }) => [OPERATOR_ACCESS, BACKUP_LOGIN].includes(type) && status === 'False')
    .map(({ lastTransitionTime }) => Date.parse(lastTransitionTime));
  return new Date(Math.min(operator.now().getTime(), ...noticed) - UNNOTICED_MS);
}

/** Whether OpenBao refuses the Jobs that try the login of backups. */
export function isJobRefused({ cluster }: ReadContext): boolean {
  return cluster.status?.backup?.loginProblem !== undefined;
}

/** Whether OpenBao has refused a backup that the status does not include yet. */
export function hasRefusedRun(ctx: ReadContext): boolean {
  const outcomes = uncountedOutcomes(ctx.cluster.status?.backup ?? {}, outcomesOf(runsOf(ctx, 'backup')));
  return outcomes.some(({ failure }) => REFUSALS.includes(failure?.code ?? ''));
}
