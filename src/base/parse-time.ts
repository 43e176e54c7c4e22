import * as z from 'zod';
import { Failure } from './failure.ts';

const timeSchema = z.union([
  z.iso.datetime({ offset: true }),
  z.iso.datetime({ offset: true, precision: -1 }),
  z.iso.date(),
]);

/**
 * Parses an ISO 8601 time with its zone, or a date, which means 00:00 UTC. Other forms would mean another time on each machine.
 * @param field the flag or field, for the message
 * @throws {Failure} `config`
 */
export function parseTime(text: string, field: string): Date {
  if (timeSchema.safeParse(text).success) return new Date(text);
  throw new Failure('config', `${field}: "${text}" is not a time with its zone`, {
    hint: 'Write it like 2026-12-18T09:30:00Z or 2026-12-18T10:30:00+01:00.',
  });
}
