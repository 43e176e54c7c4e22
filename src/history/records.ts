/**
 * The formats of the objects in a cluster's folder that record restores, acceptances, breaks and periods. Each object
 * is written once, and never changed.
 */
import * as z from 'zod';
import { keyBelow } from '../archive/keys.ts';
import { BREAK_KINDS, type LossPeriod, type Restore } from './history.ts';

const line = z.string().regex(/^\P{Cc}+$/u);
const time = z.iso.datetime().transform((text) => new Date(text));

/** The record `restore-<time>-<random>.started`, which a restore writes before it sends the snapshot. */
export const startedSchema = z.object({
  /** The key of the restored backup, or the path of its file. The copy of an unreadable record has none. */
  restored: line.optional(),
  sha256: z.string().optional(),
  /**
   * When the restore began: the later of the clock's time and the time in the newest backup's name. So a clock that is
   * behind does not put the restore before that backup.
   */
  time,
  origin: z.string().optional(),
  /** Whether the restored servers continue the cluster. */
  takesOver: z.boolean().optional(),
  /** See {@link Restore.shownBy}. */
  shownBy: line.optional(),
  /** The addresses that the snapshot is sent to. */
  servers: z.array(line).readonly().optional().catch(undefined),
  /** See {@link Restore.target}. */
  target: z
    .object({ clusterId: z.string().optional(), raftAddress: line.optional(), raftIndex: z.int() })
    .optional()
    .catch(undefined),
  /** The cluster ID after the restore. Only `copy` sets this field, and {@link Restore.addresses}. */
  clusterId: z.string().optional(),
  addresses: z.array(z.string()).readonly().optional(),
  /** Whether `copy` wrote the record. The time at which this store received it then says nothing about the restore. */
  copied: z.boolean().optional(),
});

/**
 * The record `restore-<time>-<random>.ended`, which has the result of a restore. A restore without this record counts
 * as applied, because a server applies a snapshot even if the sender has died.
 */
export const endedSchema = z.object({
  time,
  applied: z.boolean(),
  /** The cluster ID after the restore. Set only if the run saw that the old data is gone. */
  clusterId: z.string().optional(),
});

/** The record `restore-<time>-<random>.partial`, which names the engines that a partial restore brings back. */
export const partialSchema = z.object({
  ...startedSchema.pick({ sha256: true, time: true, copied: true }).shape,
  restored: line,
  servers: z.array(line).readonly(),
  raftAddress: line.optional(),
  engines: z.array(line).readonly(),
});

/**
 * The record `accepted-<backup>.json` of an acceptance. It outlasts the setting, and the resource that had the
 * annotation.
 */
export const acceptedSchema = z.object({ origin: z.string().optional() });

/**
 * The record `kept-<backup>-until-<time>-<digest>` of a {@link LossPeriod}. It names backups by their file names. A
 * later end is a further record.
 */
export const periodSchema = z.object({ subject: line, since: line, start: time, ends: line.optional() });

const breakSchema = z.object({
  kind: z.enum(BREAK_KINDS),
  firstBad: line.optional(),
  keepsAll: z.boolean(),
  engine: z.object({ id: z.string(), hasVanished: z.boolean() }).optional(),
  isOfOldVersions: z.boolean().optional(),
});

/** The mark `<backup>.keep`, which lists the breaks whose lost data that backup still has. */
export const keepSchema = z.object({ breaks: z.array(breakSchema).min(1) });

/** The content of a record `.started`. See {@link startedSchema}. */
export type Started = z.output<typeof startedSchema>;
/** The content of a record `.ended`. See {@link endedSchema}. */
export type Ended = z.output<typeof endedSchema>;

/** The content of a record `.partial`. See {@link partialSchema}. */
export type PartialRecord = z.output<typeof partialSchema>;

/** A record or mark that a listing shows. Its `content` is undefined if the object cannot be read. */
export interface StoredRecord<Content> {
  readonly key: string;
  readonly received: Date;
  readonly content: Content | undefined;
}

/**
 * Combines the two records of a restore. Returns undefined if they show that the restore has changed nothing.
 * @param named the time in the names of the records, which is used if their content cannot be read
 */
export function restoreFromRecords(
  named: Date,
  started: StoredRecord<Started>,
  ended: StoredRecord<Ended> | undefined,
): Restore | undefined {
  const { time: begun = named, ...rest } = started.content ?? {};
  const restore = { ...rest, record: started.key, time: begun, received: started.received };
  if (ended === undefined) return restore;
  const { applied = true, time: last = begun, ...confirmed } = ended.content ?? {};
  return applied
    ? { ...restore, ...confirmed, time: last > begun ? last : begun, received: ended.received }
    : undefined;
}

/** Returns a period with the keys that its backups have below a prefix. */
export function periodBelow(prefix: string, period: LossPeriod): LossPeriod {
  const { key, since, ends } = period;
  const moved = (other: string): string => keyBelow(prefix, other);
  return { ...period, key: moved(key), since: since && moved(since), ends: ends && moved(ends) };
}
