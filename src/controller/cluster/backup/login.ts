import { isDeepStrictEqual } from 'node:util';
import { conditionMessage, oneLine } from '../../../advice/advice.ts';
import { actionsToFixLogin, FIX_BY_TOKEN, isFixedByToken, isJwtMethod } from '../../../advice/backup-login.ts';
import type { BackupSpec } from '../../../api/cluster/backup.ts';
import type { Finding } from '../../../api/condition.ts';
import type { Reason } from '../../../api/reasons.ts';
import { TOKEN_NOT_REVIEWED } from '../../../api/report.ts';
import { SETTINGS } from '../../../api/settings.ts';
import { sentence, withoutStop } from '../../../base/failure.ts';
import type { BackupStatus } from '../../../health/history.ts';
import { type Cause, executorIn } from '../../../health/job-failure.ts';
import type { JobOutcome } from '../../../health/job-outcome.ts';
import type { Job } from '../../../kube/kinds.ts';
import { authPathOf, checkedRole } from '../../../model/backup-login.ts';
import { shownSpecOf } from '../../../model/shown-spec.ts';
import type { ReadContext } from '../../model/context.ts';
import { BACKUP_LOGIN } from '../../openbao/backup-role.ts';

/** Codes of failures at the server. */
const AT_SERVER = /^(server-.*|login-refused|no-leader|yielded)$/;

/** Whether a run failed at the server, not at the store. Only the findings of `check` name their side. */
export function failedAtServer({ failure, report }: JobOutcome): boolean {
  if (failure === undefined) return false;
  if (report?.failedAt !== undefined) return report.failedAt === 'server';
  return AT_SERVER.test(failure.code);
}

/**
 * When the token of backups expires, if a run shows that. A pre-restore backup may have had the token of its restore.
 */
export function tokenFields({ report }: JobOutcome): BackupStatus {
  return report?.backup === undefined || report.backup.kind === 'pre-restore' ? {} : { tokenEnd: report.tokenEnd };
}

/** The variables that choose the auth method and the role. */
const OF_LOGIN: readonly string[] = (['jwtRole', 'jwtMount', 'appRoleMount', 'certRole', 'certMount'] as const).map(
  (name) => SETTINGS[name].env,
);

/** Whether two Jobs log in with the same method, role and Secret. */
export function hasSameLogin(one: Pick<Job, 'spec'>, other: Pick<Job, 'spec'>): boolean {
  const loginOf = (job: Pick<Job, 'spec'>): unknown[] => [
    ...OF_LOGIN.map((variable) => executorIn(job)?.env?.find(({ name }) => name === variable)?.value),
    job.spec?.template.spec?.volumes?.find(({ name }) => name === 'token' || name === 'approle')?.secret?.secretName,
  ];
  return isDeepStrictEqual(loginOf(one), loginOf(other));
}

/** The result of a Job that has tried the login of backups. */
export interface TriedLogin {
  readonly finding: Finding<'BackupLogin'>;
  /** The description in the finding's message, if commands follow it there. */
  readonly problem?: string | undefined;
}

/** What a run shows about the login of backups; undefined if it did not get that far. */
export function loginIn(ctx: ReadContext, given: BackupSpec, outcome: JobOutcome): TriedLogin | undefined {
  const backup = { ...given, certAuthRole: ctx.spec.external?.certAuthRole };
  const { failure, report, succeeded } = outcome;
  if (failure !== undefined && failedAtServer(outcome)) return failedLogin(ctx, backup, failure);
  const isIn = succeeded || report?.backup !== undefined || report?.server !== undefined;
  const place = backup.tokenSecretRef === undefined ? `at auth/${authPathOf(backup)}` : 'with their token';
  const message = `backups can log in ${place}`;
  return isIn ? { finding: { type: BACKUP_LOGIN, status: 'True', reason: 'LoggedIn', message } } : undefined;
}

function failedLogin({ operator, cluster, names, spec }: ReadContext, backup: BackupSpec, failure: Cause): TriedLogin {
  const failed = { type: BACKUP_LOGIN, status: 'False' } as const;
  const input = {
    names,
    backup: { ...shownSpecOf(cluster).backup, certAuthRole: spec.external?.certAuthRole },
    checkedAt: checkedRole(spec) && authPathOf(backup),
    audience: operator.settings.audience,
  };
  const fixable = (reason: Reason<'BackupLogin'>, problem: string, fix: string): TriedLogin => {
    const says = `${problem}. ${isFixedByToken(reason, input) ? FIX_BY_TOKEN : fix}`;
    const actions = actionsToFixLogin(reason, input);
    const message = conditionMessage({ says, actions }, names.namespace);
    return { finding: { ...failed, reason, message }, problem: oneLine(says) };
  };
  if (failure.reason === TOKEN_NOT_REVIEWED && !isJwtMethod(authPathOf(backup))) {
    // The role exists, so its commands would change nothing.
    const message = `OpenBao refuses the login of backups: ${sentence(failure)}`;
    return { finding: { ...failed, reason: 'LoginRefused', message } };
  }
  const description = sentence({ ...failure, hint: undefined });
  if (failure.code === 'login-refused')
    return fixable('LoginRefused', `OpenBao refuses the login of backups: ${description}`, fixFor(backup));
  if (failure.code === 'server-forbidden') {
    const problem = `backups can log in, but may not read snapshots: ${description}`;
    return fixable('PolicyMissing', problem, 'Give the login this policy');
  }
  const field = spec.external === undefined ? '' : '. The addresses are in spec.external.addresses';
  const message = `backups do not reach OpenBao: ${withoutStop(sentence(failure))}${field}`;
  return { finding: { ...failed, reason: 'Unreachable', message } };
}

/** What to do about a login that is refused, before the commands. */
function fixFor(backup: BackupSpec): string {
  const { tokenSecretRef, appRoleSecretRef } = backup;
  if (tokenSecretRef !== undefined) return `Create a token, and put it into the Secret ${tokenSecretRef.name} as token`;
  if (appRoleSecretRef !== undefined)
    return (
      'Create the AppRole, and put what the last two commands print into the Secret ' +
      `${appRoleSecretRef.name} as roleId and secretId`
    );
  return (
    'Create the policy and the role in the root namespace of OpenBao; ' +
    `auth/${authPathOf(backup)} must be enabled there`
  );
}
