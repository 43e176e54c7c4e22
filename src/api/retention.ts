import * as z from 'zod';
import { ageProblem, type Ages, ageSchema, ageWarnings, NEVER_MINUTES } from './ages.ts';
import { shaped, withRules } from './schema.ts';

/** The periods of the calendar, shortest first. */
export const PERIODS = ['hourly', 'daily', 'weekly', 'monthly', 'yearly'] as const;
/** A period of the calendar. */
export type Period = (typeof PERIODS)[number];

/** The key of a backup, its last segments, or its short ID. */
export const PIN = /^((.*\/)?[0-9]{8}T[0-9]{6}\.[0-9]{3}Z-[a-z-]+-[0-9a-f]{8}\.snap|[a-z]{8})$/;

/**
 * Why nothing may be deleted by a block that the schema has accepted; undefined if it can be applied.
 * @param path of the block with its last separator, for the message
 */
export function retentionProblem({ maxAge, minAge, keepLostFor }: Ages, path = ''): string | undefined {
  return (
    ageProblem(maxAge, `${path}maxAge`) ??
    ageProblem(minAge, `${path}minAge`) ??
    ageProblem(keepLostFor, `${path}keepLostFor`, NEVER_MINUTES)
  );
}

/** The part of `spec.backup` that has ages. */
interface WithAges {
  readonly retention?: Ages | undefined;
  readonly copies?: readonly WithAges[] | undefined;
}

/** The `retention` blocks of the first store and of each copy, after their paths with the last separator. */
export function retentionBlocks({ retention = {}, copies = [] }: WithAges = {}): (readonly [string, Ages])[] {
  return [
    ['spec.backup.retention.', retention],
    ...copies.map((copy, index) => [`spec.backup.copies[${index}].retention.`, copy.retention ?? {}] as const),
  ];
}

/** A warning for each ambiguous age in `spec.backup`. */
export function retentionWarnings(backup: WithAges | undefined): string[] {
  return retentionBlocks(backup).flatMap(([path, ages]) =>
    ageWarnings(ages).map(([name, warning]) => `${path}${name}: ${warning}`),
  );
}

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
  maxAge: ageSchema(
    'Age after which backups are deleted, such as 168h or 30d. The latest one is always kept.',
  ).optional(),
  minAge: ageSchema("No younger backup is deleted, by the store's clock.").optional(),
  keepLostFor: ageSchema(
    'For teams that remove secrets engines on purpose: a loss within single engines keeps the last backup with ' +
      'that data for this long, such as 30d, and raises no alarm. Copies follow it, unless theirs is longer.',
    NEVER_MINUTES,
  ).optional(),
  keep: keepSchema
    .optional()
    .describe('Also keep the first backup of the last periods that have one, in UTC. Only maxCount and maxAge delete.'),
  pinned: z
    .array(shaped(PIN, 'is not the key or ID of a backup: copy it from the list of backups', 1_024))
    .max(64)
    .optional()
    .describe('Keys or IDs of backups that are never deleted. While one of them does not exist, nothing is deleted.'),
});

/** A `retention` block. */
export type RetentionSpec = z.output<typeof retentionSchema>;
