import type { ReportedResult } from '../api/report.ts';
import { CALLER_FLAG, callerVersionIn, isSameSeries, versionFailure } from '../api/same-version.ts';
import type { Job } from '../kube/kinds.ts';
import { type Cause, executorIn } from './job-failure.ts';

/** Annotation of the pod of an executor: the version of the operator that made its Job or CronJob. */
export const OPERATOR_VERSION = 'openbao.org/operator-version';

/** Whether the output of an executor shows that it does not know the flag with the version of its caller. */
export function lacksCallerFlag(output = ''): boolean {
  return output.includes(`unknown option '--${CALLER_FLAG}`);
}

/**
 * The failure of a Job whose executor has another minor version than its caller. A Job is held to the operator that
 * made it, so one that runs across an upgrade of the operator still counts.
 * @param output the termination message
 */
export function otherVersionIn(
  job: Pick<Job, 'spec'>,
  report: ReportedResult | undefined,
  output: string | undefined,
): Cause | undefined {
  const { image = '', args = [] } = executorIn(job) ?? {};
  const operator = job.spec?.template.metadata?.annotations?.[OPERATOR_VERSION];
  const isOther =
    report === undefined
      ? lacksCallerFlag(output)
      : operator !== undefined && !isSameSeries(report.executorVersion, operator);
  if (!isOther) return undefined;
  const { code, message, hint } = versionFailure(
    [`the executor ${image}`, report?.executorVersion],
    operator === undefined ? ['the plugin', callerVersionIn(args)] : ['the operator', operator],
  );
  return { code, message, hint };
}
