import * as z from 'zod';
import { Failure } from './failure.ts';

const timeSchema = z.union([
  z.iso.datetime({ offset: true }),
  z.iso.datetime({ offset: true, precision: -1 }),
  z.iso.date(),
]);

/** The forms in which we print times in UTC: in messages, in the column of `list`, and in the names of backups. */
const PRINTED_FORMS: readonly (readonly [form: RegExp, iso: string])[] = [
  [/^(\S+) ([\d:]+) UTC$/, '$1T$2Z'],
  [/^(\S+) (\d\d:\d\d:\d\d)$/, '$1T$2Z'],
  [/^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)([\d.]+)Z$/, '$1-$2-$3T$4:$5:$6Z'],
];

/**
 * Parses an ISO 8601 time with its zone, a time as we print it, or a date, which means 00:00 UTC. Other forms would
 * mean another time on each machine.
 * @param field the flag or field, for the message
 * @throws {Failure} `config`
 */
export function parseTime(text: string, field: string): Date {
  const iso = PRINTED_FORMS.reduce((time, [form, replacement]) => time.replace(form, replacement), text);
  if (timeSchema.safeParse(iso).success) return new Date(iso);
  throw new Failure('config', `${field}: "${text}" is not a time with its zone`, {
    hint: 'Write it like 2026-12-18T09:30:00Z or 2026-12-18T10:30:00+01:00.',
  });
}

/** Milliseconds by which the clock of a store may be ahead of this machine's. S3 refuses requests beyond that. */
const STORE_SKEW_MS = 15 * 60_000;

/**
 * Parses the time of `--as-of`. One in the future, as from a wrong zone, would exclude nothing.
 * @throws {Failure} `config`
 */
export function parseAsOf(text: string, now: Date): Date {
  const time = parseTime(text, '--as-of');
  if (time.getTime() <= now.getTime() + STORE_SKEW_MS) return time;
  throw new Failure('config', `--as-of: ${time.toISOString()} is in the future`, {
    hint: `Give a time before the backups were changed, and check its zone. It is ${now.toISOString()} now.`,
  });
}
