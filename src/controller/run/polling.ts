import type { WatchSource } from '../../kube/controller.ts';
import type { Key } from '../../kube/object.ts';

/**
 * A source for changes that no watch reports.
 * @param interval milliseconds between the end of a round and the start of the next
 * @param round must not reject
 */
export function polling(
  synced: WatchSource['synced'],
  interval: number,
  round: (add: (key: Key) => void, signal: AbortSignal) => Promise<void>,
): WatchSource {
  return {
    synced,
    feed(add) {
      const stopped = new AbortController();
      const timer = setTimeout(() => {
        void round(add, stopped.signal).then(() => {
          if (!stopped.signal.aborted) timer.refresh();
        });
      }, interval);
      return () => {
        stopped.abort();
        clearTimeout(timer);
      };
    },
  };
}
