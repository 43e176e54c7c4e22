import { backupsWithLostData, firstLosses, lossesInOneLine } from '../../../api/losses.ts';
import { CRON_JOB_VARIABLE, type RunStatus } from '../../../api/notify.ts';
import type { ExecutorReport, ReportedHold } from '../../../api/report.ts';
import { SETTINGS, type Settings } from '../../../api/settings.ts';
import { sentence } from '../../../base/failure.ts';
import { formatBytes, parseDuration } from '../../../base/units.ts';
import type { GivenFlags } from '../../config/settings.ts';
import { predecessorAlarm } from '../../repository/predecessor.ts';
import { compareCommandLine } from '../explain-hold.ts';

/** A run that has ended. */
export interface NotifiedRun {
  readonly report: ExecutorReport;
  readonly settings: Settings;
  /** The flags that name the store with the backups, for a command in the message. */
  readonly flags?: GivenFlags;
  readonly env: NodeJS.ProcessEnv;
  /** Whether its command line marks it as scheduled. */
  readonly scheduled: boolean;
  /** Whether it was about an older backup than the latest, or about the past of the bucket. */
  readonly isOfOlder?: boolean;
  /** Milliseconds that it took. */
  readonly took: number;
}

/** What a receiver learns about a run. */
export interface Message {
  readonly text: string;
  readonly status: RunStatus;
  readonly command: string;
  readonly namespace: string;
  readonly cluster: string | undefined;
  /** The failure code, `retention-held`, `predecessor-backups`, `secret-not-read` or `test`. */
  readonly code: string | undefined;
  /** The backup that was made or rehearsed. */
  readonly key: string | undefined;
}

interface Problem {
  readonly code: string;
  /** Continues "OpenBao backup of a/b". */
  readonly text: string;
}

/** Characters of a text; it may quote a server. */
const MAX_TEXT = 1_500;

/**
 * Whether a timer or a CronJob has started the run. The names of scheduled Jobs end with the minutes since 1970, and
 * those of rehearsals that the operator starts end with a digest.
 */
export function isScheduled({ scheduled, settings: { jobName }, env }: NotifiedRun): boolean {
  const cronJob = env[CRON_JOB_VARIABLE];
  if (scheduled || !cronJob || jobName === undefined) return scheduled;
  return jobName.startsWith(cronJob) && /^-[0-9a-f]{8}$/.test(jobName.slice(cronJob.length));
}

/** Whether the run was stopped by a person, or by Kubernetes, which repeats it after a drain or a suspension. */
export function wasCancelled(run: NotifiedRun): boolean {
  if (run.report.failure?.code !== 'interrupted') return false;
  const { jobName, timeBudget = parseDuration(SETTINGS.timeBudget.default, '--time-budget') } = run.settings;
  return jobName === undefined ? !isScheduled(run) : run.took < timeBudget;
}

/** The message about a run. */
export function describeRun(run: NotifiedRun): Message {
  const { report, settings } = run;
  const { command, backup, rehearsal } = report;
  const problem = problemOf(run);
  const outcome = { code: problem?.code, text: problem?.text ?? describeSuccess(report) };
  return { ...messageAbout(command, settings, outcome), key: (backup ?? rehearsal)?.key };
}

/** The message with which a person tests a URL for failures. */
export function testFailure(command: string, settings: Settings): Message {
  return messageAbout(command, settings, {
    code: 'test',
    text: 'would be reported here if it failed: this is only a test',
  });
}

/** Builds the message about a command and its cluster. An outcome without a `code` is a success. */
function messageAbout(
  command: string,
  { namespace = 'default', cluster }: Settings,
  { code, text }: { readonly code: string | undefined; readonly text: string },
): Message {
  const subject = `OpenBao ${command}${cluster === undefined ? '' : ` of ${namespace}/${cluster}`}`;
  return {
    text: `${subject} ${text}`.slice(0, MAX_TEXT).toWellFormed(),
    status: code === undefined ? 'success' : 'failure',
    command,
    namespace,
    cluster,
    code,
    key: undefined,
  };
}

/** The problem that a run has to report, if any. Some problems leave the exit code at 0, and still need a person. */
function problemOf(run: NotifiedRun): Problem | undefined {
  const { failure, held, backup, inventory, withoutLeader } = run.report;
  if (failure !== undefined) return { code: failure.code, text: `failed: ${describeFailed(failure)}` };
  if (withoutLeader === true) return attention('no-leader', 'no leader responds, so a standby was saved');
  if (held !== undefined) return attention('retention-held', describeHold(held, run));
  if (backup === undefined || inventory?.predecessor === undefined) return unreadSecret(run);
  return attention('predecessor-backups', predecessorAlarm(inventory.predecessor));
}

/** Characters for a problem, which leaves room for the subject. */
const MAX_PROBLEM = MAX_TEXT - 350;

/**
 * A failure as text. A hint that does not fit is left out: the rest of a command that was cut may do something else.
 */
function describeFailed(failure: NonNullable<ExecutorReport['failure']>): string {
  const whole = sentence(failure);
  return whole.length <= MAX_PROBLEM ? whole : sentence({ ...failure, hint: undefined });
}

/** As many losses as fit, and the number of the others. */
function describeHold(held: ReportedHold, { settings, flags = {} }: NotifiedRun): string {
  const start = `retention is held: ${held.message}`;
  const { losses = [] } = held;
  const textWith = (count: number, hasCommands = true): string => {
    const list = firstLosses(held, count);
    const commands = backupsWithLostData(list).map((id) => compareCommandLine(id, held, settings, flags));
    const paths =
      commands.length === 0 || !hasCommands ? '' : ` To see the paths and the ways back: ${commands.join('; ')}`;
    return `${start}. It lacks: ${lossesInOneLine(list)}.${paths}`;
  };
  let count = 1;
  while (count < losses.length && textWith(count + 1).length <= MAX_PROBLEM) count += 1;
  return losses.length === 0 ? start : textWith(count, textWith(count).length <= MAX_PROBLEM);
}

function unreadSecret({ report: { rehearsal }, settings }: NotifiedRun): Problem | undefined {
  if (rehearsal === undefined || rehearsal.level === 4 || settings.knownSecret === undefined) return undefined;
  return attention('secret-not-read', `the known secret was not read: ${rehearsal.why ?? 'the sandbox stayed sealed'}`);
}

function attention(code: string, what: string): Problem {
  return { code, text: `needs attention: ${what}` };
}

function describeSuccess({ backup, rehearsal }: ExecutorReport): string {
  if (backup !== undefined) return `succeeded: ${backup.key}, ${formatBytes(backup.bytes)}`;
  return rehearsal === undefined ? 'succeeded' : `succeeded: ${rehearsal.key}, level ${rehearsal.level} of 4`;
}
