import { Failure } from '../base/failure.ts';
import { parseJson } from '../base/json.ts';
import { parseDuration } from '../base/units.ts';
import { ageProblem, NEVER_MINUTES } from './ages.ts';
import { type Period, PIN, retentionProblem, retentionSchema, type RetentionSpec } from './retention.ts';
import { OWN_VERSION, seriesOf } from './same-version.ts';
import type { Setting } from './setting.ts';
import { list, wholeNumber } from './setting-parsers.ts';

function keepSetting(period: Period, name: string): Setting<number> & { readonly field: string } {
  return {
    flag: `keep-${period}`,
    value: 'N',
    env: `BACKUP_RETENTION_KEEP_${period.toUpperCase()}`,
    field: `spec.backup.retention.keep.${period}`,
    description: `also keep the first backup of each of the last N ${name} that have one`,
    parse: wholeNumber,
  };
}

/** Checks an age, and returns it as text, since `60m` may mean months and `1h` does not. */
function parseAge(text: string, name: string, asMinutes?: string[]): string {
  parseDuration(text, name);
  const problem = ageProblem(text, name, asMinutes);
  if (problem !== undefined) throw new Failure('config', problem);
  return text;
}

/** Parses a list of keys and IDs of backups. */
function parsePins(text: string, name: string): string[] {
  const pins = list(text);
  // An empty value is usually a shell variable that is not set.
  const invalid = pins.length === 0 ? text : pins.find((pin) => !PIN.test(pin));
  if (invalid === undefined) return pins;
  throw new Failure('config', `${name}: "${invalid}" is not the key or ID of a backup`, {
    hint: 'Copy it from the output of the command list.',
  });
}

/**
 * Parses a `retention` block in JSON. Unknown fields are refused: a misspelled rule may keep what
 * the others delete.
 */
function parseRetention(text: string, name: string): RetentionSpec {
  return retentionIn(parseJson(text), name);
}

/** Parses `{"0.7":BLOCK}`. An executor of another minor version finds no block for itself, and deletes nothing. */
function parseForVersion(text: string, name: string): RetentionSpec {
  const blocks = parseJson(text) as Partial<Record<string, unknown>> | undefined;
  return retentionIn(blocks?.[seriesOf(OWN_VERSION)] ?? {}, name);
}

function retentionIn(value: unknown, name: string): RetentionSpec {
  const keep = retentionSchema.shape.keep.unwrap().strict().optional();
  const { data, error } = retentionSchema.extend({ keep }).strict().safeParse(value);
  if (data !== undefined) {
    const problem = retentionProblem(data, `${name}: `);
    if (problem !== undefined) throw new Failure('config', problem);
    return data;
  }
  const [issue] = error.issues;
  const where = [name, issue?.path.join('.')].filter(Boolean).join(': ');
  throw new Failure('config', `${where}: ${issue?.message ?? 'is not valid'}`, {
    hint: 'Write it as JSON, like {"maxCount":24,"keep":{"daily":14}}.',
  });
}

/** The executor's settings for a `retention` block. */
export const RETENTION_SETTINGS = {
  maxCount: {
    flag: 'max-count',
    value: 'N',
    env: 'BACKUP_RETENTION_MAX_COUNT',
    field: 'spec.backup.retention.maxCount',
    description: 'keep the newest N backups',
    default: 'all',
    parse: wholeNumber,
  },
  maxAge: {
    flag: 'max-age',
    value: 'DURATION',
    env: 'BACKUP_RETENTION_MAX_AGE',
    field: 'spec.backup.retention.maxAge',
    description: 'delete backups that are older, like 168h or 30d; the newest is always kept',
    default: 'no limit',
    parse: (text, name) => parseAge(text, name),
  },
  minAge: {
    flag: 'min-age',
    value: 'DURATION',
    env: 'BACKUP_RETENTION_MIN_AGE',
    field: 'spec.backup.retention.minAge',
    description: "delete no backup that is younger, by the store's clock",
    parse: (text, name) => parseAge(text, name),
  },
  keepLostFor: {
    flag: 'keep-lost-for',
    value: 'DURATION',
    env: 'BACKUP_KEEP_LOST_FOR',
    field: 'spec.backup.retention.keepLostFor',
    description:
      'a loss within single secrets engines keeps the last backup with that data this long, like 30d, ' +
      'and raises no alarm',
    default: 'alarm until accepted',
    parse: (text, name) => parseAge(text, name, NEVER_MINUTES),
  },
  keepHourly: keepSetting('hourly', 'hours'),
  keepDaily: keepSetting('daily', 'days'),
  keepWeekly: keepSetting('weekly', 'ISO weeks'),
  keepMonthly: keepSetting('monthly', 'months'),
  keepYearly: keepSetting('yearly', 'years'),
  pinned: {
    flag: 'pin',
    value: 'BACKUPS',
    env: 'BACKUP_RETENTION_PINNED',
    field: 'spec.backup.retention.pinned',
    description: 'IDs or names of backups that are never deleted, separated by commas; flags, variable and file add up',
    adds: true,
    parse: parsePins,
  },
  retention: {
    flag: 'retention',
    value: 'JSON',
    env: 'BACKUP_RETENTION',
    field: 'spec.backup.retention',
    description: 'all limits and rules at once; the single settings take precedence',
    parse: parseRetention,
  },
  operatorRetention: {
    flag: 'operator-retention',
    value: 'JSON',
    env: 'BACKUP_OPERATOR_RETENTION',
    field: 'spec.backup.retention',
    description: 'the same as the operator passes it, for executors of its own minor version only',
    parse: parseForVersion,
  },
} as const satisfies Record<string, Setting<unknown>>;

/** The names of {@link RETENTION_SETTINGS}. */
export const RETENTION_SETTING_NAMES = Object.keys(RETENTION_SETTINGS) as (keyof typeof RETENTION_SETTINGS)[];

/** The settings that pass a `retention` block to a Job. Limits that cannot be meant are left out. */
export function retentionSettings(block: RetentionSpec): Partial<Record<'keepLostFor' | 'operatorRetention', string>> {
  const { keepLostFor, ...limits } = block;
  // Each backup records keepLostFor, also if the limits are left out.
  const lost = keepLostFor === undefined || retentionProblem({ keepLostFor }) ? {} : { keepLostFor };
  if (JSON.stringify(limits) === '{}' || retentionProblem(block) !== undefined) return lost;
  // Kubernetes expands $(NAME) in variables.
  const operatorRetention = JSON.stringify({ [seriesOf(OWN_VERSION)]: limits }).replaceAll('$', '\\u0024');
  return { ...lost, operatorRetention };
}

/** The variables by which a run deletes backups. */
export const LIMIT_VARIABLES: ReadonlySet<string> = new Set(
  RETENTION_SETTING_NAMES.filter((name) => name !== 'keepLostFor').map((name) => RETENTION_SETTINGS[name].env),
);

/** A rule's flag as a variable, and a period without `KEEP`. Exact names only: scripts have variables of their own. */
const MISNAMED_RULE = /^BACKUP_(MIN_?AGE|PIN(S|NED)?|(KEEP|RETENTION)_(HOUR|DAI|WEEK|MONTH|YEAR)LY)$/;

/**
 * Refuses a variable that resembles a rule and is none: the limits would delete what it is meant to keep.
 * @throws {Failure} `config`
 */
export function requireKnownRules(env: Readonly<Record<string, string | undefined>>): void {
  const isRule = (name: string): boolean => /^BACKUP_RETENTION_(KEEP|PIN|MIN(?!UTE))/.test(name);
  const known: string[] = Object.values(RETENTION_SETTINGS).map((setting) => setting.env);
  const unknown = Object.keys(env).find(
    (name) => (isRule(name) || MISNAMED_RULE.test(name)) && env[name] && !known.includes(name),
  );
  if (unknown === undefined) return;
  throw new Failure('config', `${unknown}: is not a retention rule`, {
    hint: /KEEP_(LAST|LATEST)$/.test(unknown)
      ? `Write ${RETENTION_SETTINGS.maxCount.env}.`
      : `Use one of ${known.filter(isRule).join(', ')}.`,
  });
}
