import * as z from 'zod';
import { duration, shaped, withRules } from './schema.ts';

/** The periods of the calendar, shortest first. */
export const PERIODS = ['hourly', 'daily', 'weekly', 'monthly', 'yearly'] as const;
/** A period of the calendar. */
export type Period = (typeof PERIODS)[number];

/** The key of a backup, its last segments, or its short ID. */
export const PIN = /^((.*\/)?[0-9]{8}T[0-9]{6}\.[0-9]{3}Z-[a-z-]+-[0-9a-f]{8}\.snap|[a-z]{8})$/;

/**
 * An age in which `m` probably stands for months, as it does in restic and CloudNativePG: alone and below an hour, alone and a whole
 * number of up to ten years, or before a larger unit. Valid in JavaScript and RE2.
 */
const MONTHS =
  /^0*([1-9]|[1-5][0-9]|60|72|84|96|108|120|[1-5]?[0-9]?\.[0-9]*[1-9][0-9]*|([1-9]|[1-5][0-9])\.0*)m$|m[0-9. ]+[hdw]/;

const NOT_MONTHS = 'm stands for minutes, not months: write six months as 180d, and six minutes as 0h6m';

/**
 * Why an age of backups cannot be meant as it is written; undefined if it can.
 * @param name of the field or flag, for the message
 */
export function ageProblem(age: string | undefined, name: string): string | undefined {
  return age !== undefined && MONTHS.test(age.trim())
    ? `${name}: "${age}" is refused, since ${NOT_MONTHS}`
    : undefined;
}

/**
 * Why nothing may be deleted by a block that the schema has accepted; undefined if it can be applied.
 * @param path of the block with its last separator, for the message
 */
export function retentionProblem({ maxAge, minAge }: RetentionSpec, path = ''): string | undefined {
  return ageProblem(maxAge, `${path}maxAge`) ?? ageProblem(minAge, `${path}minAge`);
}

/** Only the API server refuses months. A stored resource that has them stays readable, so that its backups continue. */
const age = (description: string): z.ZodString =>
  withRules(duration(description), { rule: `!self.matches(r"${MONTHS.source}")`, message: NOT_MONTHS });

const ALL_ZERO = 'keeps no backup: set a period to 1 or more, or leave keep out';

const periods = (name: string): z.ZodOptional<z.ZodInt> =>
  z.int().min(0).max(100_000).optional().describe(`Number of ${name}.`);

const keepSchema = withRules(
  z
    .object({
      hourly: periods('hours'),
      daily: periods('days'),
      weekly: periods('ISO weeks'),
      monthly: periods('months'),
      yearly: periods('years'),
    })
    .refine((keep) => PERIODS.some((period) => keep[period]), ALL_ZERO),
  {
    rule: PERIODS.map((period) => `(has(self.${period}) && self.${period} > 0)`).join(' || '),
    message: ALL_ZERO,
  },
);

/** Which backups of one target are kept. */
export const retentionSchema = z.object({
  maxCount: z.int().min(0).max(100_000).optional().describe('Number of backups to keep; 0 for all.'),
  maxAge: age(
    'Age after which backups are deleted, such as 168h or 30d. The latest one is always kept.',
  ).optional(),
  minAge: age("No younger backup is deleted, by the store's clock.").optional(),
  keep: keepSchema
    .optional()
    .describe(
      'Also keep the first backup of the last periods that have one, in UTC. Without maxCount and maxAge, only these and the latest are kept.',
    ),
  pinned: z
    .array(shaped(PIN, 'is not the key or ID of a backup: copy it from the list of backups', 1_024))
    .max(64)
    .optional()
    .describe(
      'Keys or IDs of backups that are never deleted. While one of them does not exist, nothing is deleted.',
    ),
});

/** A `retention` block. */
export type RetentionSpec = z.output<typeof retentionSchema>;

/** Whether a block has rules that earlier executors do not know. */
export function hasRules({ minAge, keep, pinned = [] }: RetentionSpec): boolean {
  return minAge !== undefined || keep !== undefined || pinned.length > 0;
}
