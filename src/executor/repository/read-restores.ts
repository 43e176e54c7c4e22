import type * as z from 'zod';
import { forEachConcurrently } from '../../base/concurrently.ts';
import { withMarks, type Marks } from '../../history/earlier-marks.ts';
import { timeOfRestore, type Restore } from '../../history/history.ts';
import { endedSchema, restoreIn, startedSchema, type Stored } from '../../history/records.ts';
import type { RestoreRecord } from '../../history/restores.ts';
import { endedKey, restoreTime } from '../../snapshot/keys.ts';
import { snapshotKeyOf, type Listing } from './listing.ts';
import { RECORDS, sidecarKey } from './sidecars.ts';

/** How small objects are read. Each result is undefined if the object is invalid, or cannot be read. */
export interface RecordSource {
  readonly json: <T>(key: string, schema: z.ZodType<T>) => Promise<T | undefined>;
  readonly restoreRecord: (key: string) => Promise<RestoreRecord | undefined>;
}

/** The restores that the records and marks of a listing show, oldest first. */
export async function readRestores(listing: Listing, source: RecordSource): Promise<Restore[]> {
  const recorded: Restore[] = [];
  const marks: Marks[] = [];
  const read = async <T>(key: string, schema: z.ZodType<T>): Promise<Stored<T> | undefined> => {
    const received = listing.objects.get(key)?.modified;
    return received && { key, received, content: await source.json(key, schema) };
  };
  await forEachConcurrently(listing.records, async ({ key, modified }) => {
    const started = key.endsWith('.started') ? await read(key, startedSchema) : undefined;
    const restore =
      started && restoreIn(restoreTime(key) ?? modified, started, await read(endedKey(key), endedSchema));
    if (restore !== undefined) recorded.push(restore);
  });
  await forEachConcurrently(new Set([...listing.sidecars].map(snapshotKeyOf)), async (key) => {
    marks.push(await marksOf(key, listing, source));
  });
  return withMarks(recorded, marks).sort(
    (a, b) => timeOfRestore(a) - timeOfRestore(b) || (a.record < b.record ? -1 : 1),
  );
}

async function marksOf(key: string, { objects }: Listing, source: RecordSource): Promise<Marks> {
  const [replaced] = RECORDS.flatMap((kind) => objects.get(sidecarKey({ key, kind })) ?? []);
  const restored = objects.get(sidecarKey({ key, kind: 'restored' }));
  return {
    key,
    replaced: replaced && {
      key: replaced.key,
      received: replaced.modified,
      content: await source.restoreRecord(key),
    },
    restored: restored && objects.has(key) ? { key: restored.key, received: restored.modified } : undefined,
  };
}
