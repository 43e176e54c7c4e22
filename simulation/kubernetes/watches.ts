import { Readable } from 'node:stream';
import type { ObjectSelection } from '../../src/kube/client.ts';
import type { Clock } from '../../src/kube/clock.ts';
import type { ApiServer, Change } from './api-server.ts';
import { isSelected } from './selectors.ts';

/** A watch can begin at most this many writes ago. */
const HISTORY = 500;
const EXPIRED = {
  type: 'ERROR',
  object: { code: 410, reason: 'Expired', message: 'too old resource version' },
};

/** The clock of a client, and how to learn that it has gone without closing its connections. */
export type Client = Clock & { readonly onEnd?: (cleanUp: () => void) => void };

/** Streams the changes of an API server, late if a test or history wants that. */
export class Watches {
  /** Milliseconds by which the events of a kind are late, so that caches lag behind. */
  readonly lag = new Map<string, number>();
  readonly #api: ApiServer;
  readonly #history: Change[] = [];
  /** The oldest version at which a watch can begin. */
  #oldest = 0;

  constructor(api: ApiServer) {
    this.#api = api;
    api.onChange((change) => {
      if (this.#history.push(change) > HISTORY) this.#oldest = this.#history.shift()?.version ?? 0;
    });
  }

  /** Forgets all changes so far, as an API server does that restarts. Open watches continue. */
  compact(): void {
    this.#history.length = 0;
    this.#oldest = this.#api.version;
  }

  /**
   * The events after a version, one to a line, until the stream is destroyed. If the version is too old, there is only
   * an error.
   */
  open(kind: string, selection: ObjectSelection, since: number, client: Client): Readable {
    if (since < this.#oldest) return Readable.from([`${JSON.stringify(EXPIRED)}\n`]);
    const stream = new Readable({ encoding: 'utf8', read: () => undefined });
    let lastDue = 0;
    const send = (change: Change): void => {
      const event = change.kind === kind ? eventOf(change, selection) : undefined;
      if (event === undefined) return;
      // Events keep their order when the lag ends.
      lastDue = Math.max(lastDue, client.now() + (this.lag.get(kind) ?? 0));
      client.after(lastDue - client.now(), () => stream.push(`${JSON.stringify(event)}\n`));
    };
    for (const change of this.#history) if (change.version > since) send(change);
    const stop = this.#api.onChange(send);
    client.onEnd?.(stop);
    return stream.once('close', stop);
  }
}

/** The event that a watch reports for a change, if any. An object that leaves the selection is reported as deleted. */
function eventOf({ before, now, version }: Change, selection: ObjectSelection): object | undefined {
  const wasSelected = before !== undefined && isSelected(before, selection);
  if (now !== undefined && isSelected(now, selection)) return { type: wasSelected ? 'MODIFIED' : 'ADDED', object: now };
  if (!wasSelected) return undefined;
  return {
    type: 'DELETED',
    object: { ...before, metadata: { ...before.metadata, resourceVersion: String(version) } },
  };
}
