/** What the newest backup lacks. An offer to accept that backup lists all of it. */
import * as z from 'zod';
import { printable } from '../base/layout.ts';
import { formatTime } from '../base/units.ts';
import { paragraph, type Words } from '../base/words.ts';

const lossSchema = z.object({
  what: z.string().describe('What is lost, with its kind and size.'),
  engine: z
    .string()
    .optional()
    .describe('Start of the UUID of the secrets engine, auth method or namespace, if the loss is within one.'),
  backup: z.string().optional().describe('ID of the last backup that has the data, if that still exists.'),
  since: z.string().meta({ format: 'date-time' }).optional().describe('When that backup was made.'),
  older: z
    .array(
      z.object({
        backup: z.string().describe('ID of the backup.'),
        more: z.string().optional().describe('How much more it has than the last backup, such as 1 secret.'),
      }),
    )
    .optional()
    .describe('Older backups that are kept for this loss too, newest first. Their values may be outdated.'),
  until: z
    .string()
    .meta({ format: 'date-time' })
    .optional()
    .describe('For a loss that raises no alarm: until when that backup is kept.'),
});

/** The fields of a report or a status that list losses. */
export const lossListSchema = z.object({
  losses: z.array(lossSchema).optional().describe('What is lost. Each secrets engine is named once.'),
  moreLosses: z.int().min(0).optional().describe('Number of further losses that did not fit.'),
});

/** One thing that the newest backup lacks. */
export type ReportedLoss = z.output<typeof lossSchema>;
/** See {@link lossListSchema}. */
export type LossList = z.output<typeof lossListSchema>;

/** A list with only its first losses, and the number of the others. */
export function firstLosses<T extends LossList>(list: T, count: number): T {
  const { losses = [], moreLosses = 0 } = list;
  if (losses.length <= count) return list;
  return { ...list, losses: losses.slice(0, count), moreLosses: moreLosses + losses.length - count };
}

/** One loss in words, with the backups that have its data. */
export function describeLostData({ what, backup, since, older = [], until }: ReportedLoss): string {
  const made = since === undefined ? '' : ` of ${formatTime(new Date(since))}`;
  const kept = until === undefined ? '' : `, which is kept until ${formatTime(new Date(until))}`;
  const others = older.map(({ backup: id, more }) => `the older ${id} has ${more ? `${more} more` : 'some of it too'}`);
  const besides = others.length === 0 ? '' : ` (${others.join(', ')})`;
  return printable(backup === undefined ? what : `${what}, last in backup ${backup}${made}${kept}${besides}`);
}

/** The losses for a sentence: `a; b; and 3 more`. */
export function lossesInOneLine({ losses = [], moreLosses = 0 }: LossList): string {
  return [...losses.map(describeLostData), ...(moreLosses > 0 ? [`and ${moreLosses} more`] : [])].join('; ');
}

/**
 * The backups with lost data, each once. The last backup of a loss comes before its older ones, whose values may be
 * outdated. `compare` of one with the newest backup names the paths of the engines.
 */
export function backupsWithLostData({ losses = [] }: LossList): string[] {
  const older = new Set(losses.flatMap((loss) => loss.older?.map(({ backup }) => backup) ?? []));
  const last = new Set(losses.flatMap(({ backup }) => backup ?? []));
  return [...last.difference(older), ...older];
}

/** One line for each loss. */
export function describeLosses({ losses = [], moreLosses = 0 }: LossList): Words[] {
  return [
    ...losses.map((loss) => paragraph('  - ', describeLostData(loss))),
    ...(moreLosses > 0 ? [`  - and ${moreLosses} more, which list shows`] : []),
  ];
}
