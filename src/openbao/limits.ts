import { allowedDataMs } from '../api/data-time.ts';
import { Failure } from '../base/failure.ts';
import { formatBytes, formatDuration } from '../base/units.ts';
import { byPlace, flag, joinWords, type Words, words } from '../base/words.ts';

/**
 * How long a backup may block a leader change.
 *
 * While a snapshot is read, its server can neither step down nor seal nor stop, nor become leader when it is elected.
 * The cluster would wait for the reader, so the reader aborts first.
 */
export interface SnapshotLimits {
  /** Milliseconds after which a server that does not confirm its role counts as silent. */
  readonly healthSilence: number;
  /** Milliseconds without progress, whether the server sends nothing or the store accepts nothing. */
  readonly stall: number;
  /** Bytes per second, on average since the first one, that must be reached after `grace`. */
  readonly floorRate: number;
  /** Milliseconds after the first byte from which on `floorRate` counts. */
  readonly grace: number;
  /** Milliseconds that reading may take in all, the server's preparation included. */
  readonly budget: number;
  /** Whether each gigabyte that arrives adds to `budget`. */
  readonly budgetGrows?: boolean;
}

/** Limits that fit most clusters. */
export const DEFAULT_SNAPSHOT_LIMITS: SnapshotLimits = {
  healthSilence: 3_000,
  stall: 30_000,
  floorRate: 100_000,
  grace: 30_000,
  budget: 60 * 60_000,
  budgetGrows: true,
};

/** Progress of a snapshot. Times are milliseconds of one clock. */
export interface SnapshotProgress {
  readonly begun: number;
  /** When the first byte came; undefined before. A big database takes minutes until then, which is no stall. */
  readonly firstByte: number | undefined;
  /** When a byte last came or, while the reader is behind, reached the store. */
  readonly lastByte: number;
  readonly bytes: number;
  /** When servers last confirmed their role. */
  readonly signs: readonly { readonly of: string; readonly at: number }[];
  /** Whether the reader has bytes that it is still working on. */
  readonly readerIsBehind: boolean;
  /** Whether a standby sends it. When that is slow, its leader may not be. */
  readonly isFromStandby: boolean;
}

/**
 * The first limit that is exceeded, as a failure that names its setting.
 * @param now in milliseconds of the clock of `progress`
 */
export function exceededLimit(
  server: string,
  limits: SnapshotLimits,
  progress: SnapshotProgress,
  now: number,
): Failure | undefined {
  const { begun, firstByte, lastByte, bytes, signs, readerIsBehind } = progress;
  const serverIsSlow = progress.isFromStandby ? 'server-failed' : 'yielded';
  const silent = signs.find(({ at }) => now - at > limits.healthSilence);
  if (silent) {
    return abortedRead(
      'no-leader',
      `${silent.of}: no response for ${formatDuration(now - silent.at)} while a snapshot was being read`,
      joinWords([
        'It is probably stepping down, becoming leader, sealing or stopping, and the cluster waits for that. ',
        words`If the server is only slow, raise ${flag('health-silence')}.`,
      ]),
    );
  }
  const budget = budgetAt(bytes, limits);
  if (now - begun > budget) {
    return abortedRead(
      'yielded',
      `${server}: reading its snapshot took longer than ${formatDuration(budget)} ` + `(${formatBytes(bytes)} so far)`,
      joinWords([
        words`Raise ${flag('time-budget')}${byPlace({ kubernetes: ' (spec.backup.timeout)' })} if the cluster can go `,
        'without a leader change for that long.',
      ]),
    );
  }
  if (firstByte === undefined) return undefined;
  if (now - lastByte > limits.stall) {
    const who = readerIsBehind ? 'the store accepted no data' : `${server} sent no data`;
    return abortedRead(
      readerIsBehind ? 'yielded' : serverIsSlow,
      `${who} for ${formatDuration(now - lastByte)} after ${formatBytes(bytes)} of the snapshot`,
      words`Raise ${flag('stall')} if such pauses are normal here.`,
    );
  }
  const rate = bytes / ((now - firstByte) / 1_000);
  if (now - firstByte > limits.grace && rate < limits.floorRate) {
    return abortedRead(
      serverIsSlow,
      `${server}: its snapshot arrived at ${formatBytes(Math.round(rate))}/s, ` +
        `less than ${formatBytes(limits.floorRate)}/s`,
      words`Check whether the server, the network or the store is slow, or lower ${flag('min-rate')}.`,
    );
  }
  return undefined;
}

function budgetAt(bytes: number, { budget, budgetGrows }: SnapshotLimits): number {
  return budgetGrows === true ? budget + allowedDataMs(bytes, 'backup') : budget;
}

/** The reason of an {@link abortedRead}. */
export const ABORTED_READ = 'AbortedRead';

/**
 * The failure of a reader that aborted by itself: `no-leader` when the leadership changes, and `server-failed` when a
 * standby is slow, so that another server can be read; `yielded` when the next try would be as slow.
 */
export function abortedRead(code: 'yielded' | 'no-leader' | 'server-failed', what: string, hint: Words): Failure {
  return new Failure(code, `${what}; aborted so that another member can become leader`, {
    hint,
    reason: ABORTED_READ,
  });
}
