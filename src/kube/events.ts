import { randomUUID } from 'node:crypto';
import type { CoreV1Event } from '@kubernetes/client-node';
import type { EventReason } from '../api/events.ts';
import type { Logger } from '../telemetry/log.ts';
import type { KubeClient } from './client.ts';
import { KubeEvent } from './kinds.ts';
import { microTime } from './lease.ts';
import type { Kind, KubeManifest, KubeObject, Ref, Stored, Wire } from './object.ts';

/** Events by their older API: the role `view` of Kubernetes has no right to the newer one. */
export const CoreEvent: Kind<Wire<CoreV1Event>> = {
  apiVersion: 'v1',
  kind: 'Event',
  plural: 'events',
  namespaced: true,
};

/** What `kubectl describe` shows about an object. */
export interface EventDetails {
  /** Warning for what needs attention. */
  readonly type: 'Normal' | 'Warning';
  /** Machine-readable reason: `BackupFailed`. */
  readonly reason: EventReason;
  /** What was being done, as one word: `Backup`. */
  readonly action: string;
  /** Human-readable message; truncated if too long. */
  readonly note: string;
}

export interface EventRecorderOptions {
  readonly client: KubeClient;
  /** The controller that reports it: `openbao.org/operator`. */
  readonly controller: string;
  /** The reporting instance: the pod name. */
  readonly instance: string;
  readonly log: Logger;
}

/** An event that was recorded and may happen again. Times are milliseconds of `performance.now()`. */
interface Series {
  readonly about: string;
  readonly ref: Ref;
  readonly begun: number;
  count: number;
  lastWritten: number;
  /** The last write, which never rejects. */
  written: Promise<void>;
}

/** Milliseconds for which a repeated event is counted instead of recorded again. */
const WINDOW_MS = 600_000;
/** Milliseconds between two writes of a count. */
const PAUSE_MS = 30_000;
/** Maximum bytes of a note. The API server allows 1,024, and a split character can grow by a few bytes. */
export const MAX_NOTE_BYTES = 1_020;
/** Different events of one object within {@link WINDOW_MS}; more are dropped. */
const MAX_EVENTS_PER_OBJECT = 25;

/** The name and namespace of a new event. Events of cluster-scoped objects go into the namespace `default`. */
function newRef({ metadata: { name, namespace = 'default' } }: Stored<KubeObject>): Ref {
  return { namespace, name: `${name.slice(0, 200)}.${randomUUID()}` };
}

/** Writes events, and aggregates repeated ones. */
export class EventRecorder {
  readonly #options: EventRecorderOptions;
  readonly #series = new Map<string, Series>();

  constructor(options: EventRecorderOptions) {
    this.#options = options;
  }

  /** Records what happened to `object`. It never fails or blocks its caller. */
  record(object: Stored<KubeObject>, details: EventDetails): void {
    const now = performance.now();
    for (const [key, { begun }] of this.#series) if (now - begun > WINDOW_MS) this.#series.delete(key);
    const about = object.metadata.uid;
    const key = JSON.stringify([about, details]);
    const known = this.#series.get(key);
    if (known !== undefined) this.#repeat(known, now);
    else if ([...this.#series.values()].filter((series) => series.about === about).length < MAX_EVENTS_PER_OBJECT) {
      const ref = newRef(object);
      const written = this.#write(this.#options.client.create(KubeEvent, this.#event(ref, object, details)));
      this.#series.set(key, { about, ref, begun: now, count: 1, lastWritten: now, written });
    }
  }

  /** Writes an event that must not be lost: it is neither aggregated nor dropped, and a failure is thrown. */
  async write(object: Stored<KubeObject>, details: EventDetails, signal: AbortSignal): Promise<void> {
    await this.#options.client.create(KubeEvent, this.#event(newRef(object), object, details), signal);
  }

  /** Resolves when each event is written, or has failed to be. */
  async flush(): Promise<void> {
    await Promise.all([...this.#series.values()].map(({ written }) => written));
  }

  #event(ref: Ref, { apiVersion, kind, metadata }: Stored<KubeObject>, what: EventDetails): KubeManifest<KubeEvent> {
    const { name, namespace, uid, resourceVersion } = metadata;
    return {
      metadata: ref,
      eventTime: microTime(new Date()),
      regarding: { apiVersion, kind, name, namespace, uid, resourceVersion },
      reportingController: this.#options.controller,
      reportingInstance: this.#options.instance,
      ...what,
      note: Buffer.from(what.note).subarray(0, MAX_NOTE_BYTES).toString(),
    };
  }

  /** Increments the count of an event, and writes it unless it was written recently. */
  #repeat(series: Series, now: number): void {
    series.count += 1;
    if (now - series.lastWritten < PAUSE_MS) return;
    series.lastWritten = now;
    const patch = { series: { count: series.count, lastObservedTime: microTime(new Date()) } };
    const { client } = this.#options;
    series.written = series.written.then(() => this.#write(client.patch(KubeEvent, series.ref, patch)));
  }

  async #write(write: Promise<unknown>): Promise<void> {
    try {
      await write;
    } catch (error) {
      this.#options.log.warn({ err: error }, 'cannot write an event');
    }
  }
}
