import * as z from 'zod';
import { listing, printable } from '../base/layout.ts';
import { formatBytes } from '../base/units.ts';
import type { Words } from '../base/words.ts';

/** A row of `list`. One that cannot be used has only what its key shows. */
export const backupRowSchema = z.object({
  id: z.string(),
  key: z.string(),
  finished: z.string(),
  kind: z.string(),
  bytes: z.number().optional(),
  raftIndex: z.number().optional(),
  /** ID of the seal key that signed its checksums. */
  sealKeyId: z.string().optional(),
  /** Remarks for people, such as `latest`, with all reasons for which retention keeps the backup. */
  marks: z.array(z.string()).readonly(),
  /** The remarks that the table shows in place of `marks`, with one such reason. Absent if retention has no rules. */
  notes: z.array(z.string()).readonly().optional(),
});

/** A row of `list`. */
export type BackupRow = Readonly<z.output<typeof backupRowSchema>>;

/**
 * The table that `list` prints, in the executor and the plugin. On a terminal it lacks index and name: the ID is enough
 * to act.
 */
export function backupListing(rows: readonly BackupRow[], isTerminal = false): Words {
  const cells = rows.map(({ id, key, finished, kind, bytes, raftIndex, marks, notes = marks }) => [
    id,
    finished.slice(0, 19).replace('T', ' '),
    kind,
    (bytes === undefined ? '-' : formatBytes(bytes)).padStart(9),
    ...(isTerminal
      ? [notes.join(', ')]
      : [String(raftIndex ?? '-'), [key, ...notes.map((note) => `(${note})`)].join('  ')]),
  ]);
  const header = ['ID', 'FINISHED (UTC)', 'KIND', 'SIZE'.padStart(9), ...(isTerminal ? ['NOTES'] : ['INDEX', 'KEY'])];
  return listing([header, ...cells.map((row) => row.map(printable))], isTerminal);
}
