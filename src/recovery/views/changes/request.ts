/** What both programs check of the command line of `changes`, before they read a backup. */
import { Failure } from '../../../base/failure.ts';
import { parseTime } from '../../../base/parse-time.ts';
import { parseDuration } from '../../../base/units.ts';
import { secretPath } from '../../common/paths.ts';
import { folderRefusal } from './failures.ts';

/** The help of the flags that both programs have. */
export const PERIOD_HELP = {
  since: 'only changes after a time, such as 2026-12-18T09:30:00Z, or within a duration, such as 3d',
  before: 'only backups that were finished before a time',
  backup: 'end with this backup, and follow its cluster; default: the latest',
};

/** The times between which changes are wanted. */
export interface TimeRange {
  readonly since: Date | undefined;
  readonly before: Date | undefined;
}

/**
 * The path from the root namespace.
 * @throws {Failure} `config` as {@link secretPath}, and for a path that ends in a slash
 */
export function pathToFollow(namespace: string, given: string): string {
  const path = secretPath(namespace, given);
  if (!given.endsWith('/')) return path;
  const { message, hint } = folderRefusal(path);
  throw new Failure('config', message, { hint });
}

/**
 * Parses `--since` and `--before`.
 * @throws {Failure} `config`, also if they leave no time
 */
export function periodOf(flags: { readonly since?: unknown; readonly before?: unknown }, now: Date): TimeRange {
  const before = typeof flags.before === 'string' ? parseTime(flags.before, '--before') : undefined;
  const since = typeof flags.since === 'string' ? parseSince(flags.since, now) : undefined;
  if (since === undefined || (since <= now && (before === undefined || since < before))) return { since, before };
  const problem = since > now ? 'is in the future' : 'is not earlier than --before';
  throw new Failure('config', `--since: ${since.toISOString()} ${problem}`, {
    hint: 'Give an earlier time, and check its zone.',
  });
}

function parseSince(text: string, now: Date): Date {
  const isDuration = /^[\d.]+[a-zµ]/.test(text);
  return isDuration
    ? new Date(Math.max(0, now.getTime() - parseDuration(text, '--since')))
    : parseTime(text, '--since');
}
