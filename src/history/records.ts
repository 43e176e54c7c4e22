/** The two objects that each restore leaves in the cluster's folder. Both are written once. */
import * as z from 'zod';
import type { Restore } from './history.ts';

const time = z.iso.datetime().transform((text) => new Date(text));

/** `restore-<time>-<random>.started`, written before the snapshot is sent. */
export const startedSchema = z.object({
  /** Key of the backup, or the path of its file. A copy of an unreadable record has none. */
  restored: z
    .string()
    .regex(/^\P{Cc}+$/u)
    .optional(),
  sha256: z.string().optional(),
  /** The later of the clock and the newest backup's name, so that a clock that is behind does not put it before that backup. */
  time,
  origin: z.string().optional(),
  /** Set by `copy`. When this store received it then says nothing. */
  copied: z.boolean().optional(),
});

/** `restore-<time>-<random>.ended`. Without it the restore counts: a server applies a snapshot even if its sender has died. */
export const endedSchema = z.object({ time, applied: z.boolean() });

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
  if (ended?.content?.applied === false) return undefined;
  const { time: begun = named, ...rest } = started.content ?? {};
  const { content: { time: last } = { time: begun }, received = started.received } = ended ?? {};
  return { ...rest, record: started.key, time: last > begun ? last : begun, received };
}
