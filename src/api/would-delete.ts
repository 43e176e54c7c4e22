import * as z from 'zod';

/** What retention would delete, in a size that does not grow with the history. */
export const wouldDeleteSchema = z.object({
  count: z.int(),
  /** Backups that would be left, and the key of the oldest. */
  kept: z.int(),
  oldestKept: z.string().optional(),
  /** The oldest and the newest of those that would go, with their reasons. */
  examples: z.array(z.object({ key: z.string(), because: z.string() })).readonly(),
});

/** See {@link wouldDeleteSchema}. */
export type WouldDelete = Readonly<z.output<typeof wouldDeleteSchema>>;

/** The lines of `check` and `doctor` about retention. */
export function describeWouldDelete(preview: WouldDelete | undefined): string[] {
  if (preview === undefined) return [];
  const { count, kept, oldestKept, examples } = preview;
  const lines = examples.map(({ key, because }) => `  ${key}: ${because}`);
  if (count > examples.length) lines.splice(lines.length / 2, 0, `  and ${count - examples.length} between them`);
  const rest = oldestKept === undefined ? '' : `, and keep ${kept}, back to ${oldestKept}`;
  return ['', `Retention would delete ${count} backup(s) now${rest}${count === 0 ? '.' : ':'}`, ...lines];
}
