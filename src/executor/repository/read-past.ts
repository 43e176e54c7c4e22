import type * as z from 'zod';
import { forEachConcurrently } from '../../base/concurrently.ts';
import { byKey } from '../../base/paths.ts';
import type { ListedBackup } from '../../history/backup.ts';
import { replacedSchema, withMarks, type Marks } from '../../history/earlier-releases.ts';
import {
  timeOfRestore,
  type Acceptance,
  type BreakMark,
  type Past,
  type Restore,
} from '../../history/history.ts';
import {
  acceptedSchema,
  endedSchema,
  keepSchema,
  restoreIn,
  startedSchema,
  type Stored,
} from '../../history/records.ts';
import { acceptedBackup, endedKey, restoreTime } from '../../archive/keys.ts';
import { snapshotKeyOf, type Listing } from './listing.ts';
import { RECORDS, sidecarKey } from './sidecars.ts';

/** Reads the JSON in a small object; undefined if that is invalid, or cannot be read. */
export type ReadJson = <T>(key: string, schema: z.ZodType<T>) => Promise<T | undefined>;

type Read = <T>(key: string, schema: z.ZodType<T>) => Promise<Stored<T> | undefined>;

/** What the records and marks of a listing show. */
export async function readPast(
  listing: Listing,
  backups: readonly ListedBackup[],
  json: ReadJson,
): Promise<Past> {
  const read: Read = async (key, schema) => {
    const received = listing.objects.get(key)?.modified;
    return received && { key, received, content: await json(key, schema) };
  };
  const [recorded, acceptances, earlier, marks]: [Restore[], Acceptance[], Marks[], BreakMark[]] = [
    [],
    [],
    [],
    [],
  ];
  await forEachConcurrently(listing.records, async ({ key }) => {
    recorded.push(...(await restoreOf(key, read)));
    acceptances.push(...(await acceptanceOf(key, read)));
  });
  const listed = new Map(backups.map((backup) => [backup.key, backup]));
  await forEachConcurrently(new Set([...listing.sidecars].map(snapshotKeyOf)), async (key) => {
    earlier.push({ ...(await marksOf(key, listing, read)), backup: listed.get(key) });
    const keep = listing.objects.has(key)
      ? await read(sidecarKey({ key, kind: 'keep' }), keepSchema)
      : undefined;
    if (keep !== undefined) marks.push({ key, ...keep.content });
  });
  const restores = withMarks(recorded, earlier).sort(
    (a, b) => timeOfRestore(a) - timeOfRestore(b) || (a.record < b.record ? -1 : 1),
  );
  return { restores, acceptances: acceptances.sort(byKey), marks: marks.sort(byKey) };
}

async function restoreOf(key: string, read: Read): Promise<Restore[]> {
  const time = key.endsWith('.started') ? restoreTime(key) : undefined;
  const started = time && (await read(key, startedSchema));
  const restore = time && started && restoreIn(time, started, await read(endedKey(key), endedSchema));
  return restore === undefined ? [] : [restore];
}

/** One that cannot be read accepts nothing. */
async function acceptanceOf(record: string, read: Read): Promise<Acceptance[]> {
  const key = acceptedBackup(record);
  const content = key === undefined ? undefined : (await read(record, acceptedSchema))?.content;
  return key === undefined || content === undefined ? [] : [{ key, origin: content.origin }];
}

async function marksOf(key: string, { objects }: Listing, read: Read): Promise<Marks> {
  const replaced = await Promise.all(RECORDS.map((kind) => read(sidecarKey({ key, kind }), replacedSchema)));
  const restored = objects.get(sidecarKey({ key, kind: 'restored' }));
  return {
    key,
    replaced: replaced.filter((each) => each !== undefined),
    restored: restored && objects.has(key) ? { key: restored.key, received: restored.modified } : undefined,
  };
}
