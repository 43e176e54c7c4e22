/** Reads what the records and marks of a cluster's folder say about its restores, acceptances, breaks and periods. */
import { posix } from 'node:path';
import type * as z from 'zod';
import { acceptedBackup, endedKey, parsePeriodKey, restoreTime } from '../../archive/keys.ts';
import { forEachConcurrently } from '../../base/concurrently.ts';
import { byKey, folderOf } from '../../base/paths.ts';
import type { ListedBackup } from '../../history/backup.ts';
import {
  type Acceptance,
  type BreakMark,
  type LossPeriod,
  type PartialRestore,
  type Past,
  type Restore,
  timeOfRestore,
} from '../../history/history.ts';
import {
  acceptedSchema,
  endedSchema,
  keepSchema,
  partialSchema,
  periodBelow,
  periodSchema,
  restoreFromRecords,
  startedSchema,
  type StoredRecord,
} from '../../history/records.ts';
import { type Listing, restoredTimes, snapshotKeyOf } from './listing.ts';
import { sidecarKey } from './sidecars.ts';
import { convertRestores, replacedSchema, RESTORE_MARKS, type RestoreMark } from './version-1.ts';

/** Reads the JSON in a small object. Returns undefined if the object is invalid, or cannot be read. */
export type ReadJson = <T>(key: string, schema: z.ZodType<T>) => Promise<T | undefined>;

type Read = <T>(key: string, schema: z.ZodType<T>) => Promise<StoredRecord<T> | undefined>;

/** Reads the restores, acceptances, periods and marks of breaks from the records and sidecars of a listing. */
export async function readPast(listing: Listing, backups: readonly ListedBackup[], json: ReadJson): Promise<Past> {
  const read: Read = async (key, schema) => {
    const received = listing.objects.get(key)?.modified;
    return received && { key, received, content: await json(key, schema) };
  };
  const recorded: Restore[] = [];
  const acceptances: Acceptance[] = [];
  const replaced: RestoreMark[] = [];
  const marks: BreakMark[] = [];
  const partialRestores: PartialRestore[] = [];
  const periods: LossPeriod[] = [];
  await forEachConcurrently(listing.records, async ({ key }) => {
    periods.push(...(await readPeriod(key, read)));
    partialRestores.push(...(await readPartialRestore(key, read)));
    recorded.push(...(await readRestore(key, read)));
    acceptances.push(...(await readAcceptance(key, read)));
  });
  await forEachConcurrently(new Set([...listing.sidecars].map(snapshotKeyOf)), async (key) => {
    for (const kind of RESTORE_MARKS) {
      const mark = await read(sidecarKey({ key, kind }), replacedSchema);
      if (mark !== undefined) replaced.push({ ...mark, beside: key });
    }
    const keep = await read(sidecarKey({ key, kind: 'keep' }), keepSchema);
    if (keep !== undefined) marks.push({ key, ...keep.content, ...(!listing.objects.has(key) && { isOrphan: true }) });
  });
  const known = [...recorded, ...convertRestores(replaced, recorded, backups)];
  const restores = [...known, ...restoresOfMarks(listing, known)].sort(
    (a, b) => timeOfRestore(a) - timeOfRestore(b) || (a.record < b.record ? -1 : 1),
  );
  return { restores, partialRestores, acceptances: acceptances.sort(byKey), marks: marks.sort(byKey), periods };
}

async function readRestore(key: string, read: Read): Promise<Restore[]> {
  const time = key.endsWith('.started') ? restoreTime(key) : undefined;
  const started = time && (await read(key, startedSchema));
  const restore = time && started && restoreFromRecords(time, started, await read(endedKey(key), endedSchema));
  return restore === undefined ? [] : [restore];
}

/** Reads the partial restore in a record, if it is such a record. A record that cannot be read ends no break. */
async function readPartialRestore(record: string, read: Read): Promise<PartialRestore[]> {
  const stored = record.endsWith('.partial') ? await read(record, partialSchema) : undefined;
  return stored?.content === undefined ? [] : [{ ...stored.content, record, received: stored.received }];
}

/** Reads the acceptance in a record, if it is such a record. A record that cannot be read accepts nothing. */
async function readAcceptance(record: string, read: Read): Promise<Acceptance[]> {
  const key = acceptedBackup(record);
  const content = key === undefined ? undefined : (await read(record, acceptedSchema))?.content;
  return key === undefined || content === undefined ? [] : [{ key, origin: content.origin }];
}

/** Reads the period in a record, if it is such a record. Its name alone keeps the backup. */
async function readPeriod(record: string, read: Read): Promise<LossPeriod[]> {
  const named = parsePeriodKey(record);
  if (named === undefined) return [];
  const content = (await read(record, periodSchema))?.content;
  return [content ? periodBelow(folderOf(record), { ...named, ...content }) : named];
}

/** A mark `.restored` counts only if no other restore names its backup, since a move of the bucket changes its time. */
function restoresOfMarks(listing: Listing, known: readonly Restore[]): Restore[] {
  const named = new Set(known.map(({ restored = '' }) => posix.basename(restored)));
  return [...restoredTimes(listing)]
    .filter(([key]) => !named.has(posix.basename(key)))
    .map(([key, received]) => ({
      record: sidecarKey({ key, kind: 'restored' }),
      restored: key,
      received,
      beside: key,
    }));
}
