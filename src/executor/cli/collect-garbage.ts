import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** Bytes of a download between two collections. */
const INTERVAL_BYTES = 4 * 2 ** 20;

/**
 * Returns a function for the progress of downloads, which frees their used buffers. Node allocates one for each read
 * from a socket, and V8 lets about 30 MB of them pile up. A collection of the young generation takes about a
 * millisecond.
 */
export function garbageCollector(): (bytes: number) => void {
  let collect: NodeJS.GCFunction | undefined;
  let last = 0;
  return (bytes) => {
    // The count starts again with each download.
    if (Math.abs(bytes - last) < INTERVAL_BYTES) return;
    last = bytes;
    (collect ??= exposeGc())({ type: 'minor' });
  };
}

/**
 * Stops the growth of V8's young generation, which would take 25 MB during a backup of 5 GB, and 50 MiB for two long
 * listings. Call it after the code is loaded: once a flag has changed, V8 rejects all cached bytecode.
 */
export function limitYoungGeneration(): void {
  setFlagsFromString('--semi-space-growth-factor=1');
}

/** Returns V8's `gc` function. Do not call this at startup: once a flag has changed, V8 rejects all cached bytecode. */
function exposeGc(): NodeJS.GCFunction {
  setFlagsFromString('--expose-gc');
  return runInNewContext('gc') as NodeJS.GCFunction;
}
