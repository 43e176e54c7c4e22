/** Ages of backups. Here `m` stands for minutes, and in restic and CloudNativePG for months. */
import type * as z from 'zod';
import { asFailure } from '../base/failure.ts';
import { parseDuration } from '../base/units.ts';
import { duration, withRules } from './schema.ts';

/**
 * Ages that may mean months: alone and below an hour, alone and a whole number of up to ten years, or before a larger
 * unit. Valid in RE2.
 */
const MONTHS =
  /^0*([1-9]|[1-5][0-9]|60|72|84|96|108|120|[1-5]?[0-9]?\.[0-9]*[1-9][0-9]*|([1-9]|[1-5][0-9])\.0*)m$|m[0-9. ]+[hdw]/;

/**
 * The ages of {@link MONTHS} that are as usual for minutes. They count as minutes, with a warning. The other ages that
 * match are refused.
 */
const AMBIGUOUS = ['30m', '45m', '60m', '120m'];

/**
 * The ages that count as minutes in `keepLostFor`: none. Nothing else keeps the only copy of some data for that time,
 * so minutes are never usual there.
 */
export const NEVER_MINUTES: string[] = [];

const NOT_MONTHS = 'm stands for minutes, not months';

const spellings = (number: number | string, days: number | string): string =>
  `write ${number} months as ${days}d, and ${number} minutes as 0h${number}m`;

/** How to write the number before `m` in an age so that it has one meaning. */
export function spellingsOf(age: string): string {
  const number = Number(/[\d.]+(?=m(?!s))/.exec(age)?.[0]);
  return spellings(number, Math.ceil(number * 30));
}

/** Whether an age counts as minutes, although months may be meant. */
export function isAmbiguousAge(age = ''): boolean {
  return AMBIGUOUS.includes(age.trim());
}

/**
 * Why an age cannot be meant as it is written; undefined if it can.
 * @param name of the field or flag, for the message
 * @param asMinutes the ages that count as minutes anyway
 */
export function ageProblem(age: string | undefined, name: string, asMinutes = AMBIGUOUS): string | undefined {
  if (age === undefined) return undefined;
  if (MONTHS.test(age.trim()) && !asMinutes.includes(age.trim()))
    return `${name}: "${age}" is refused, since ${NOT_MONTHS}: ${spellingsOf(age)}`;
  try {
    parseDuration(age, name);
    return undefined;
  } catch (error) {
    return asFailure(error).message;
  }
}

/** The ages of a `retention` block, as they were written. */
export type Ages = Readonly<Partial<Record<'maxAge' | 'minAge' | 'keepLostFor', string | undefined>>>;

/** A warning for each ambiguous age, to follow the name of its field or flag. */
export function ageWarnings(ages: Ages = {}): [name: keyof Ages, warning: string][] {
  return (['maxAge', 'minAge'] as const).flatMap((name) => {
    const { [name]: age = '' } = ages;
    return isAmbiguousAge(age) ? [[name, `"${age}" counts as minutes, not months: ${spellingsOf(age)}`]] : [];
  });
}

/**
 * The field for an age. Only the API server refuses months: a stored resource with them stays readable, so that its
 * backups continue.
 */
export function ageSchema(description: string, asMinutes = AMBIGUOUS): z.ZodString {
  const number = "int(self.split('m')[0])";
  return withRules(duration(description), {
    rule:
      (asMinutes.length === 0 ? '' : `self in ${JSON.stringify(asMinutes)} || `) + `!self.matches(r"${MONTHS.source}")`,
    messageExpression:
      `'${NOT_MONTHS}: ${spellings('%d', '%d')}'.format([${number}, ${number} * 30, ` + `${number}, ${number}])`,
    message: `${NOT_MONTHS}: write months in days, and minutes after the hours, which may be 0h`,
  });
}
