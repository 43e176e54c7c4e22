/** What all runs of many writes have in common. */
import type { Failure } from '../../base/failure.ts';
import { asFailure, type FailureCode } from '../../base/failure.ts';
import { joinWords, type Words, words } from '../../base/words.ts';
import { NOT_AS_SENT, NOT_CHECKED } from './checked-write.ts';

const OF_ONE_WRITE: ReadonlySet<FailureCode> = new Set(['server-failed', 'server-forbidden', 'config']);

/** Progress is reported for each tenth, but for no fewer writes than this. */
const MIN_PROGRESS_STEP = 50;

/** What became of the writes of a plan. */
export interface Writes<T> {
  /** The writes that were read back, and are as the backup has them. */
  readonly written: Set<T>;
  readonly failed: Map<T, Failure>;
  /** Why the remaining writes were not tried. */
  stopped?: Failure;
}

/**
 * Returns a function that makes one write, records its end, and reports progress. It rejects only after a failure that
 * the next write would meet too.
 */
export function recorderFor<T>(
  { written, failed }: Writes<T>,
  total: number,
  log: (line: string) => void,
): (subject: T, write: () => Promise<'written' | 'kept'>) => Promise<void> {
  const step = Math.max(MIN_PROGRESS_STEP, Math.ceil(total / 10));
  return async (subject, write) => {
    try {
      if ((await write()) === 'written' && written.add(subject).size % step === 0)
        log(`${written.size} of ${total} written`);
    } catch (error) {
      const failure = asFailure(error);
      failed.set(subject, failure);
      if (!OF_ONE_WRITE.has(failure.code)) throw failure;
    }
  };
}

/** What is known of a write that does not count. */
export type Unwritten = 'not written' | 'not checked' | 'not back as in the backup';

/** Sorts the writes that do not count by what is known of them. */
export function groupUnwritten<T>(wanted: readonly T[], { written, failed }: Writes<T>): Map<Unwritten, T[]> {
  return Map.groupBy(
    wanted.filter((each) => !written.has(each)),
    (each): Unwritten => {
      const reason = failed.get(each)?.reason;
      if (reason === NOT_CHECKED) return 'not checked';
      return reason === NOT_AS_SENT ? 'not back as in the backup' : 'not written';
    },
  );
}

/** The field of a report for writes that could not be read back. They count as left too. */
export function reportUnchecked({ failed }: Writes<unknown>): { readonly notChecked?: number } {
  const { length } = [...failed.values()].filter(({ reason }) => reason === NOT_CHECKED);
  return length === 0 ? {} : { notChecked: length };
}

/**
 * The failure of a run in which a write has failed; undefined if none has.
 * @param count words a number of subjects
 */
export function failureOfWrites<T>(
  path: string,
  wanted: readonly T[],
  writes: Writes<T>,
  count: (some: readonly T[]) => string,
): Failure | undefined {
  const cause = writes.stopped ?? writes.failed.values().next().value;
  if (cause === undefined) return undefined;
  const left = Array.from(groupUnwritten(wanted, writes), ([label, some]) => `${count(some)} ${label}`).join(', ');
  const message = left === '' ? cause.words : words`${path}: ${left}: ${cause.words}`;
  return cause.with({ message, cause, hint: adviceOn(cause) });
}

/** The hint for a failed write. A second run is advised only where it can end differently. */
function adviceOn({ code, httpStatus = 500, hintWords }: Failure): Words | undefined {
  if (!OF_ONE_WRITE.has(code)) return joinWords([hintWords ?? [], 'The same command writes what is left.'].flat(), ' ');
  if (hintWords !== undefined) return hintWords;
  return httpStatus < 500
    ? 'OpenBao refuses this request, and will refuse it again until that cause is removed.'
    : "OpenBao's log may have the cause. Once that is removed, the same command writes what is left.";
}
