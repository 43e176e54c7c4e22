import { CRON_JOB_VARIABLE, NOTIFY_VARIABLES, type NotifyingCommand } from '../../../api/notify.ts';
import { asFailure } from '../../../base/failure.ts';
import { describeRun, isScheduled, wasCancelled, type NotifiedRun } from './message.ts';
import { requestFor } from './request.ts';
import { send, TIMING } from './send.ts';

/**
 * Reports a run to its URL for success or failure. It never throws, and never logs a URL.
 * @returns a line for the log, if there is something to know
 */
export async function notify(
  command: NotifyingCommand,
  run: NotifiedRun,
  timing = TIMING,
): Promise<string | undefined> {
  const { env } = run;
  const variables = NOTIFY_VARIABLES[command];
  const urls = { success: urlIn(env, variables.success), failure: urlIn(env, variables.failure) };
  if (!urls.success && !urls.failure) return withoutUrls(env);
  const message = describeRun(run);
  const { status } = message;
  const url = urls[status];
  if (!url || wasCancelled(run)) return undefined;
  // A manual run must not hide that the schedule has stopped.
  if (status === 'success' && !isScheduled(run))
    return `${variables.success} was not called: only scheduled runs report success`;
  try {
    await send(requestFor(url, message, urls.success), env, timing);
    return `reported the ${status} to ${variables[status]}`;
  } catch (error) {
    const { message: cause, hint = '' } = asFailure(error);
    return `warning: the ${status} was not reported to ${variables[status]}: ${cause}. ${hint}`.trim();
  }
}

/** A Secret made from a file ends with a line break. */
function urlIn(env: NodeJS.ProcessEnv, variable: string): string | undefined {
  return env[variable]?.trim();
}

function withoutUrls(env: NodeJS.ProcessEnv): string | undefined {
  if (!env[CRON_JOB_VARIABLE]) return undefined;
  return 'warning: the run was not reported: the Secret in notifySecretRef does not exist, or has neither successUrl nor failureUrl';
}
