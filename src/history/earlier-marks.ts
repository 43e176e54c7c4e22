/** What the marks of 0.2.0 say about restores. Those executors may still run beside later ones, and write no records. */
import { posix } from 'node:path';
import { parseObjectKey } from '../snapshot/keys.ts';
import type { Restore } from './history.ts';
import type { Stored } from './records.ts';
import type { RestoreRecord } from './restores.ts';

/** The marks beside one backup. */
export interface Marks {
  readonly key: string;
  /** `.replaced` and its like: a restore followed this backup. */
  readonly replaced?: Stored<RestoreRecord> | undefined;
  /** `.restored`: this backup was restored. It has no content but its time. */
  readonly restored?: Omit<Stored<never>, 'content'> | undefined;
}

/** The restores of the records, and those that only marks show. */
export function withMarks(recorded: readonly Restore[], marks: readonly Marks[]): Restore[] {
  const replaced = marks
    .flatMap(restoreAfter)
    .filter(
      (one) =>
        !recorded.some((other) => isOfSameBackup(one, other) && Number(other.time) >= Number(one.time)),
    );
  const known = [...recorded, ...replaced];
  // A move of the bucket changes the time of a mark, so it counts only where nothing else names its backup.
  const restored = marks
    .flatMap(({ key, restored: mark }) =>
      mark ? { record: mark.key, restored: key, received: mark.received, beside: key } : [],
    )
    .filter((one) => !known.some((other) => isOfSameBackup(one, other)));
  return [...known, ...restored];
}

function restoreAfter({ key, replaced }: Marks): Restore[] {
  if (replaced === undefined) return [];
  const { content, received } = replaced;
  const times = [parseObjectKey(key)?.time.getTime() ?? 0, Date.parse(content?.time ?? '') || 0];
  return [
    {
      record: replaced.key,
      restored: content?.key,
      time: new Date(Math.max(...times)),
      received,
      beside: key,
    },
  ];
}

function isOfSameBackup({ restored: one }: Restore, { restored: other }: Restore): boolean {
  return one !== undefined && other !== undefined && posix.basename(one) === posix.basename(other);
}
