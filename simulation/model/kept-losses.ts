import { DAY, HOUR } from '../world/world.ts';
import type { Snapshot } from './backups.ts';

/**
 * Milliseconds by which a program's deadline may be earlier than the model's: a backup is dated before its snapshot, or
 * by a clock that is behind.
 */
const SLACK_MS = 4 * HOUR;
/** For how many days the last backup before a loss stays without `keepLostFor`. */
const USUAL_DAYS = 30;
/** A snapshot with less than this share of the entries before it has lost more than half, however they are counted. */
const WHOLE_CLUSTER = 0.4;
/** The storage entries of one secret: its metadata, and one version. */
const ENTRIES_OF_SECRET = 2;

/** Which secrets of lost engines need no alarm, and for how long their last copy stays. */
export class KeptLosses {
  /** The shortest `keepLostFor` so far, in days. What it has covered need not be reported when the setting changes. */
  #days: number | undefined;
  /** When the first snapshot without each lost secret was taken, and whether it shows a break of the whole cluster. */
  readonly #missed = new Map<string, { readonly time: number; readonly isWhole: boolean }>();

  /** The lost secrets that an alarm has reported. */
  #reported = new Set<string>();
  /** The lost secrets that a person has left out, by restoring their engine from an older backup before any alarm. */
  readonly #leftOut = new Set<string>();

  /** Notes an alarm while these secrets are lost. */
  noteAlarm(lost: ReadonlySet<string>): void {
    this.#reported = new Set(lost);
  }

  /** Notes a partial restore of the engine of these lost secrets, which has not brought them back. */
  noteLeftOut(secrets: readonly string[]): void {
    for (const secret of secrets) if (!this.#reported.has(secret)) this.#leftOut.add(secret);
  }

  /** Notes the present setting. */
  noteSetting(days: number | undefined): void {
    if (days !== undefined) this.#days = Math.min(days, this.#days ?? days);
  }

  /**
   * Notes a snapshot of production.
   * @param previous the snapshot of the backup before it
   */
  noteSnapshot(lost: ReadonlySet<string>, { taken, entries }: Snapshot, previous: Snapshot | undefined): void {
    for (const secret of this.#missed.keys()) if (!lost.has(secret)) this.#missed.delete(secret);
    for (const secret of this.#leftOut.difference(lost)) this.#leftOut.delete(secret);
    // The run of an earlier snapshot without them may have failed.
    const fresh = [...lost].filter((secret) => !this.#missed.has(secret) || previous?.secrets.has(secret));
    const gone = fresh.filter((secret) => previous?.secrets.has(secret)).length * ENTRIES_OF_SECRET;
    const isWhole = entries < WHOLE_CLUSTER * Math.min(entries + gone, previous?.entries ?? 0);
    for (const secret of fresh) this.#missed.set(secret, { time: taken, isWhole });
  }

  /** Whether the loss of a secret may go without an alarm. */
  covers(secret: string): boolean {
    return this.#leftOut.has(secret) || (this.#days !== undefined && this.#missed.get(secret)?.isWhole !== true);
  }

  /** Whether the period for which a backup stays is over by `now`. Both times are in milliseconds since the epoch. */
  isPeriodOver(start: number, now: number): boolean {
    return now + SLACK_MS >= start + Math.min(this.#days ?? USUAL_DAYS, USUAL_DAYS) * DAY;
  }

  /** Whether retention may delete the last copy of a lost secret by `now`, in milliseconds since the epoch. */
  hasExpired(secret: string, now: number): boolean {
    const { time = Infinity } = this.#missed.get(secret) ?? {};
    return this.covers(secret) && this.isPeriodOver(time, now);
  }
}
