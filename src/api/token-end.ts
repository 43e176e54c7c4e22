import * as z from 'zod';

/** When the static token of backups expires, in a report and in a status. */
export const tokenEndSchema = z.object({
  time: z.string().meta({ format: 'date-time' }).describe('When it expires.'),
  periodic: z.boolean().optional().describe('True if each backup postpones that by its period.'),
});

/** See {@link tokenEndSchema}. */
export type TokenEnd = Readonly<z.output<typeof tokenEndSchema>>;

/** Milliseconds before the end of a token from which on it is named. */
export const TOKEN_NOTICE_MS = 14 * 86_400_000;
