import { Cron } from 'croner';
import type { BackupSpec } from '../api/cluster/backup.ts';
import { messageOf } from '../base/failure.ts';
import { parseDuration } from '../base/units.ts';
import type { BackupStatus } from './history.ts';

/** Milliseconds beyond its time limit after which a run counts as missed: pods have to start. */
const GRACE_MS = 10 * 60_000;

type Scheduled = Pick<BackupSpec, 'schedule' | 'timeZone' | 'suspend'>;

/**
 * What a CronJob would refuse and the rules of the CRD cannot see, naming the field; undefined when all is well.
 * @param field that has the schedule
 */
export function scheduleProblem(
  { schedule, timeZone }: Omit<Scheduled, 'suspend'>,
  field = 'spec.backup.schedule',
): string | undefined {
  if (schedule === undefined) return undefined;
  const zone = zoneProblem(timeZone);
  if (zone !== undefined) return `spec.backup.timeZone: ${zone}`;
  // Kubernetes counts Sunday as 0 and has no 7.
  if (/[a-z]{3}-sun/i.test(schedule)) {
    return `${field}: "${schedule}" has a range that ends on Sunday, where the week begins. Use SUN,MON-SAT`;
  }
  try {
    cronOf(schedule, timeZone);
    return undefined;
  } catch (error) {
    const words = messageOf(error).replace(/^CronPattern: /, '');
    return `${field}: "${schedule}" is not a schedule: ${words}`;
  }
}

/** Names of three letters that are in the tz database. */
const SHORT_ZONES = 'CET|EET|EST|GMT|HST|MET|MST|PRC|ROC|ROK|UCT|UTC|WET';
/** What JavaScript takes for a time zone and Kubernetes does not: IST may be in India, Israel or Ireland. */
const ONLY_JAVASCRIPT = new RegExp(
  `^((?!${SHORT_ZONES})[A-Z]{3}|SystemV/.*|US/Pacific-New|Canada/East-Saskatchewan)$`,
  'i',
);

function zoneProblem(zone: string): string | undefined {
  const example = 'Use a name from the tz database, such as Europe/Berlin';
  if (ONLY_JAVASCRIPT.test(zone)) return `"${zone}" is not a time zone that Kubernetes knows. ${example}`;
  try {
    const { timeZone } = new Intl.DateTimeFormat('en', { timeZone: zone }).resolvedOptions();
    if (/^[+-]/.test(zone)) return `"${zone}" is an offset, not a time zone. ${example}`;
    // JavaScript takes any case, Kubernetes does not.
    const isMisspelt = timeZone !== zone && timeZone.toLowerCase() === zone.toLowerCase();
    return isMisspelt ? `"${zone}" is written ${timeZone}` : undefined;
  } catch {
    return `"${zone}" is not a time zone. ${example}`;
  }
}

function cronOf(schedule: string, timezone: string): Cron {
  // `?` means `*` to Kubernetes, and the present time to this library.
  return new Cron(schedule.replaceAll('?', '*'), { timezone, mode: '5-part', sloppyRanges: true });
}

/** The stored times of a schedule. */
export interface Times extends Pick<BackupStatus, 'nextRun' | 'dueSince'> {
  readonly lastSuccess?: { readonly time: string } | undefined;
}

/** The next scheduled run, and since when one has been due without success. */
export function timesOf(backup: Scheduled, before: Times, now: Date): Pick<BackupStatus, 'nextRun' | 'dueSince'> {
  const { schedule, timeZone, suspend } = backup;
  if (schedule === undefined || suspend || scheduleProblem(backup) !== undefined) return {};
  const nextRun = nextAfter(now, cronOf(schedule, timeZone))?.toISOString();
  const dueSince = dueAfter(before, now);
  return { ...(nextRun !== undefined && { nextRun }), ...(dueSince !== undefined && { dueSince }) };
}

/** Skips a time that does not exist because of daylight saving, as Kubernetes does. The library would postpone it. */
function nextAfter(from: Date, cron: Cron): Date | null {
  const next = cron.nextRun(from);
  return next === null || cron.match(next) ? next : nextAfter(next, cron);
}

function dueAfter({ dueSince, nextRun, lastSuccess }: Times, now: Date): string | undefined {
  const due = dueSince ?? nextRun;
  if (due === undefined || new Date(due) > now) return undefined;
  return lastSuccess !== undefined && new Date(lastSuccess.time) >= new Date(due) ? undefined : due;
}

/** The time at which a backup that has been due since `dueSince` becomes late. */
export function lateFrom(dueSince: string, timeout: string): Date {
  return new Date(new Date(dueSince).getTime() + parseDuration(timeout, 'spec.backup.timeout') + GRACE_MS);
}
