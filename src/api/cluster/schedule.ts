import type * as z from 'zod';
import { shaped } from '../schema.ts';

const MONTHS = 'JAN|FEB|MAR|APR|MAY|JUN|JUL|AUG|SEP|OCT|NOV|DEC';
const DAYS = 'SUN|MON|TUE|WED|THU|FRI|SAT';

/** One of the five fields: `*`, a value, a range, each with a step, or a list of those. */
function field(value: string): string {
  const part = `(\\*|\\?|(${value})(-(${value}))?)(/[1-9][0-9]*)?`;
  return `${part}(,${part})*`;
}

const FIELDS = [
  field('[0-5]?[0-9]'),
  field('[01]?[0-9]|2[0-3]'),
  field('0?[1-9]|[12][0-9]|3[01]'),
  field(`0?[1-9]|1[0-2]|${MONTHS}`),
  field(`[0-6]|${DAYS}`),
];
const NAMED = '@(yearly|annually|monthly|weekly|daily|midnight|hourly)';

/** Whitespace, including line breaks: a YAML block scalar ends with one. */
const SPACE = '[ \\t\\r\\n]';

/**
 * A CronJob schedule. Errors that a pattern cannot detect, such as the range 5-3, are rejected later by the CronJob.
 */
export function schedule(description: string): z.ZodString {
  const form = `^${SPACE}*(${FIELDS.join(`${SPACE}+`)}|${NAMED})${SPACE}*$`;
  return shaped(
    new RegExp(form.replaceAll(/[A-Z]{3}/g, anyCase)),
    'is not a schedule: write five fields, minute hour day month weekday, such as "0 3 * * *", ' +
      'or a name such as @daily. ' +
      'Sunday is 0 or SUN. Set the time zone in timeZone',
  )
    .overwrite((text) => text.trim())
    .describe(description);
}

/** A case-insensitive pattern for a name such as `JAN`, written without a flag so that it also works in CEL rules. */
function anyCase(name: string): string {
  return name.replaceAll(/./g, (letter) => `[${letter}${letter.toLowerCase()}]`);
}
