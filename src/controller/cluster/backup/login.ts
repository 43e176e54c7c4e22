import { conditionMessage, oneLine } from '../../../advice/advice.ts';
import { actionsToFixLogin } from '../../../advice/backup-login.ts';
import type { BackupSpec } from '../../../api/cluster/backup.ts';
import { sentence, withoutStop } from '../../../base/failure.ts';
import type { Finding } from '../../../kube/conditions.ts';
import { authPathOf } from '../../../model/backup-login.ts';
import type { ReadContext } from '../../model/context.ts';
import type { Cause } from '../../../health/job-failure.ts';
import type { Outcome } from '../../../health/job-outcome.ts';
import { BACKUP_LOGIN } from '../../openbao/backup-role.ts';

/** Codes of failures at the server. */
const AT_SERVER = /^(server-.*|login-refused|no-leader|yielded)$/;

/** Whether a run of `check` failed at the server, not at the store. */
export function failedAtServer({ failure, report }: Outcome): boolean {
  if (failure === undefined) return false;
  if (report?.failedAt !== undefined) return report.failedAt === 'server';
  // Older executors do not report the side. `config` may be about either, unless the server's storage has no snapshots.
  const { storage = 'raft' } = report?.server ?? {};
  return AT_SERVER.test(failure.code) || (failure.code === 'config' && storage !== 'raft');
}

/** The result of a Job that has tried the login of backups. */
export interface TriedLogin {
  readonly finding: Finding;
  /** The description in the finding's message, if commands follow it there. */
  readonly problem?: string | undefined;
}

/** What a run shows about the login of backups; undefined if it did not get that far. */
export function loginIn(ctx: ReadContext, given: BackupSpec, outcome: Outcome): TriedLogin | undefined {
  const backup = { ...given, certAuthRole: ctx.spec.external?.certAuthRole };
  const { failure, report, succeeded } = outcome;
  if (failure !== undefined && failedAtServer(outcome)) return failedLogin(ctx, backup, failure);
  const isIn = succeeded || report?.backup !== undefined || report?.server !== undefined;
  const place = backup.tokenSecretRef === undefined ? `at auth/${authPathOf(backup)}` : 'with their token';
  const message = `backups can log in ${place}`;
  return isIn ? { finding: { type: BACKUP_LOGIN, status: 'True', reason: 'LoggedIn', message } } : undefined;
}

function failedLogin({ operator, names, spec }: ReadContext, backup: BackupSpec, failure: Cause): TriedLogin {
  const failed = { type: BACKUP_LOGIN, status: 'False' } as const;
  const fixable = (reason: Finding['reason'], says: string): TriedLogin => {
    const actions = actionsToFixLogin(reason, { names, backup, audience: operator.settings.audience });
    const message = conditionMessage({ says, actions }, names.namespace);
    return { finding: { ...failed, reason, message }, problem: oneLine(says) };
  };
  const description = sentence({ ...failure, hint: undefined });
  if (failure.code === 'login-refused')
    return fixable('LoginRefused', `OpenBao refuses the login of backups: ${description}. ${fixFor(backup)}`);
  if (failure.code === 'server-forbidden') {
    const says = `backups can log in, but may not read snapshots: ${description}. Give the login this policy`;
    return fixable('PolicyMissing', says);
  }
  const field = spec.external === undefined ? '' : '. The addresses are in spec.external.addresses';
  const message = `backups do not reach OpenBao: ${withoutStop(sentence(failure))}${field}`;
  return { finding: { ...failed, reason: 'Unreachable', message } };
}

/** What to do about a login that is refused, before the commands. */
function fixFor(backup: BackupSpec): string {
  const { tokenSecretRef, appRoleSecretRef } = backup;
  if (tokenSecretRef !== undefined)
    return `Create a token, and put it into the Secret ${tokenSecretRef.name} as token`;
  if (appRoleSecretRef !== undefined)
    return `Create the AppRole, and put what the last two commands print into the Secret ${appRoleSecretRef.name} as roleId and secretId`;
  return `Create the policy and the role in the root namespace of OpenBao; auth/${authPathOf(backup)} must be enabled there`;
}
