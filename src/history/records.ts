/** The objects in a cluster's folder that store restores, acceptances and breaks. Each is written once. */
import * as z from 'zod';
import { BREAK_KINDS, type Restore } from './history.ts';

const line = z.string().regex(/^\P{Cc}+$/u);
const time = z.iso.datetime().transform((text) => new Date(text));

/** `restore-<time>-<random>.started`, written before the snapshot is sent. */
export const startedSchema = z.object({
  /** Key of the backup, or the path of its file. A copy of an unreadable record has none. */
  restored: line.optional(),
  sha256: z.string().optional(),
  /** The later of the clock and the newest backup's name, so that a clock that is behind does not put it before that backup. */
  time,
  origin: z.string().optional(),
  /** Whether the servers continue the cluster. */
  takesOver: z.boolean().optional(),
  /** If that was not stated: the name of the pre-restore backup that shows it. */
  shownBy: line.optional(),
  /** The addresses that the snapshot is sent to. */
  servers: z.array(line).readonly().optional().catch(undefined),
  /** See {@link Restore.target}. */
  target: z
    .object({ clusterId: z.string().optional(), raftAddress: line.optional(), raftIndex: z.int() })
    .optional()
    .catch(undefined),
  /** Set by `copy`, from the end of the restore or the mark of an earlier release. */
  clusterId: z.string().optional(),
  addresses: z.array(z.string()).readonly().optional(),
  /** Set by `copy`. When this store received it then says nothing. */
  copied: z.boolean().optional(),
});

/** `restore-<time>-<random>.ended`. Without it the restore counts: a server applies a snapshot even if its sender has died. */
export const endedSchema = z.object({
  time,
  applied: z.boolean(),
  /** ID of the cluster afterwards, if the run saw that the old data is gone. */
  clusterId: z.string().optional(),
});

/** `accepted-<backup>.json`. It outlasts the setting, and the resource that had the annotation. */
export const acceptedSchema = z.object({ origin: z.string().optional() });

const breakSchema = z.object({
  kind: z.enum(BREAK_KINDS),
  firstBad: line.optional(),
  keepsAll: z.boolean(),
  engine: z.object({ id: z.string(), hasVanished: z.boolean() }).optional(),
  isOfLasting: z.boolean().optional(),
});

/** `<backup>.keep`: the breaks that this backup is the last good one of. */
export const keepSchema = z.object({ breaks: z.array(breakSchema).min(1) });

/** See {@link startedSchema}. */
export type Started = z.output<typeof startedSchema>;
/** See {@link endedSchema}. */
export type Ended = z.output<typeof endedSchema>;

/** A listed object, with its content unless that is unreadable. */
export interface Stored<Content> {
  readonly key: string;
  readonly received: Date;
  readonly content: Content | undefined;
}

/**
 * The restore that two records show; undefined if it has changed nothing.
 * @param named the time in their names
 */
export function restoreIn(
  named: Date,
  started: Stored<Started>,
  ended: Stored<Ended> | undefined,
): Restore | undefined {
  const { time: begun = named, ...rest } = started.content ?? {};
  const restore = { ...rest, record: started.key, time: begun, received: started.received };
  if (ended === undefined) return restore;
  const { applied = true, time: last = begun, ...confirmed } = ended.content ?? {};
  return applied
    ? { ...restore, ...confirmed, time: last > begun ? last : begun, received: ended.received }
    : undefined;
}
