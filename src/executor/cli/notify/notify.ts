import { CRON_JOB_VARIABLE, NOTIFY_VARIABLES, type NotifyingCommand, type RunStatus } from '../../../api/notify.ts';
import { asFailure, Failure } from '../../../base/failure.ts';
import { sentences, warning, type Words, words } from '../../../base/words.ts';
import { describeRun, isScheduled, type Message, type NotifiedRun, wasCancelled } from './message.ts';
import { isAmbiguous, notificationRequest, parseUrl } from './request.ts';
import { send, TIMING, type Timing } from './send.ts';

/**
 * Reports a run to its URL for success or failure. It never throws, and never logs a URL.
 * @returns lines for the log
 */
export async function notify(command: NotifyingCommand, run: NotifiedRun, timing = TIMING): Promise<Words[]> {
  const { env } = run;
  const urls = urlsOf(command, env);
  if (!urls.success && !urls.failure) return withoutUrls(env);
  if (wasCancelled(run)) return [];
  const message = describeRun(run);
  // A good run is the time to learn that a bad one would reach nobody.
  const problem = message.status === 'success' ? urlFailure(command, 'failure', env)?.failure : undefined;
  const lines = [
    await report(command, run, message, timing),
    problem && warning(sentences(words`${problem.words}.`, problem.hintWords)),
  ];
  return lines.filter((line) => line !== undefined);
}

async function report(
  command: NotifyingCommand,
  run: NotifiedRun,
  message: Message,
  timing: Timing,
): Promise<Words | undefined> {
  const { status } = message;
  const variable = NOTIFY_VARIABLES[command][status];
  if (!urlsOf(command, run.env)[status]) return undefined;
  // A manual run must not hide that the schedule has stopped.
  if (status === 'success' && !isScheduled(run))
    return `${variable} was not called: only scheduled runs report success`;
  if (status === 'success' && run.scheduled && run.isOfOlder === true)
    return warning(`${variable} was not called: this run shows nothing about the latest backup`);
  try {
    await deliver(command, message, run.env, timing);
    const doubt = urlFailure(command, status, run.env)?.failure;
    return doubt === undefined
      ? `reported the ${status} to ${variable}`
      : warning(words`the failure was sent, but ${doubt.words}`);
  } catch (error) {
    const { words: cause, hintWords } = asFailure(error);
    return warning(sentences(words`the ${status} was not reported to ${variable}: ${cause}.`, hintWords));
  }
}

/**
 * Sends a message to the URL for its status.
 * @throws {Failure} without the URL
 */
export async function deliver(
  command: NotifyingCommand,
  message: Message,
  env: NodeJS.ProcessEnv,
  timing = TIMING,
): Promise<void> {
  const urls = urlsOf(command, env);
  await send(notificationRequest(urls[message.status], message, urls.success), env, timing);
}

/** What is wrong with a URL, as far as that shows without a request. One that is only doubtful is still called. */
export function urlFailure(
  command: NotifyingCommand,
  status: RunStatus,
  env: NodeJS.ProcessEnv,
): { readonly failure: Failure; readonly isDoubt: boolean } | undefined {
  const urls = urlsOf(command, env);
  const variable = NOTIFY_VARIABLES[command][status];
  if (urls[status] === '') return undefined;
  try {
    const url = parseUrl(urls[status], status, urls.success);
    if (status === 'success' || !isAmbiguous(url, urls.success)) return undefined;
  } catch (error) {
    const { words: cause, hintWords: hint } = asFailure(error);
    return {
      failure: new Failure('config', words`${variable} is never called: ${cause}`, { hint }),
      isDoubt: false,
    };
  }
  const message =
    `${variable} is the URL for success too: ` + 'a monitor that ignores the body records a failure as a success';
  const hint = 'Give another URL. If the receiver reads the field status, add #status to this one.';
  return { failure: new Failure('config', message, { hint }), isDoubt: true };
}

/**
 * A command's URLs for success and failure; empty where none is set. They are trimmed, since a Secret made from a file
 * ends with a line break.
 */
export function urlsOf(command: NotifyingCommand, env: NodeJS.ProcessEnv): Record<RunStatus, string> {
  const { success, failure } = NOTIFY_VARIABLES[command];
  return { success: env[success]?.trim() ?? '', failure: env[failure]?.trim() ?? '' };
}

function withoutUrls(env: NodeJS.ProcessEnv): Words[] {
  if (!env[CRON_JOB_VARIABLE]) return [];
  return [
    warning(
      'the run was not reported: the Secret in notifySecretRef does not exist, ' +
        'or has neither successUrl nor failureUrl',
    ),
  ];
}
