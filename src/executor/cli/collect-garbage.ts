import { PerformanceObserver } from 'node:perf_hooks';
import process from 'node:process';
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { OnBytes } from '../../base/long-step.ts';

/** Bytes of a stream between two collections. */
const INTERVAL_BYTES = 4 * 2 ** 20;
/** Bytes of buffers that may pile up in V8's old generation. V8 itself would wait for 64 MiB. */
const MAX_PILE_BYTES = 24 * 2 ** 20;
/** The capacity from which the young generation grows no further. It doubles, so it ends at 8 MiB. */
const ENOUGH_YOUNG_BYTES = 6 * 2 ** 20;

/**
 * Makes the progress of streams also free their used buffers. Node allocates one for each read from a socket, and V8
 * lets about 30 MB of them pile up. A collection of the young generation takes about a millisecond. Buffers that have
 * waited for a slower reader, such as a sandbox, are freed only by a full collection.
 */
export function withGarbageCollection(progress: OnBytes, intervalBytes = INTERVAL_BYTES): OnBytes {
  let collect: NodeJS.GCFunction | undefined;
  let last = 0;
  let leastHeld = Infinity;
  return (bytes, total, step) => {
    progress(bytes, total, step);
    // The count starts again with each stream.
    if (Math.abs(bytes - last) < intervalBytes) return;
    last = bytes;
    const held = process.memoryUsage().arrayBuffers;
    const hasPiledUp = held - leastHeld > MAX_PILE_BYTES;
    leastHeld = hasPiledUp ? Infinity : Math.min(leastHeld, held);
    (collect ??= exposeGc())({ type: hasPiledUp ? 'major' : 'minor' });
  };
}

/**
 * Stops the growth of V8's young generation, which would take over 100 MiB while two backups are compared. That waits
 * until it is large enough, and so until most code is loaded: once a flag has changed, V8 rejects all cached bytecode.
 */
export function limitYoungGeneration(): void {
  const observer = new PerformanceObserver(() => {
    const young = getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space');
    // `space_size` is not its capacity: that counts only the pages that have been written to.
    if (young !== undefined && young.space_used_size + young.space_available_size < ENOUGH_YOUNG_BYTES) return;
    setFlagsFromString('--semi-space-growth-factor=1');
    // From 8 MiB on, V8 puts new objects straight into the old generation if their kind has outlived a collection.
    // A stream's objects often do, by chance, and would then hold their buffers until a full collection: 80 MiB more.
    setFlagsFromString('--no-allocation-site-pretenuring');
    observer.disconnect();
  });
  observer.observe({ type: 'gc' });
}

/** Returns V8's `gc` function. Do not call this at startup: once a flag has changed, V8 rejects all cached bytecode. */
function exposeGc(): NodeJS.GCFunction {
  setFlagsFromString('--expose-gc');
  return runInNewContext('gc') as NodeJS.GCFunction;
}
