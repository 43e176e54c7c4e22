import * as crypto from 'node:crypto';
import type { Random } from '../../src/base/testing/oracle.ts';
import type { SimulatedClock } from '../machine/clock.ts';
import { uuid } from '../machine/identifiers.ts';
import type { SimulatedProcess } from '../machine/process.ts';

/** The sources of time and randomness of the process that an instance runs as. */
export type Sources = () => {
  readonly process: SimulatedProcess;
  readonly clock: SimulatedClock;
  readonly random: Random;
};

/** What `setTimeout` and `setInterval` return. */
class Timeout {
  #cancel = (): void => undefined;
  readonly #start: () => () => void;

  constructor(start: () => () => void) {
    this.#start = start;
    this.refresh();
  }

  refresh(): this {
    this.#cancel();
    this.#cancel = this.#start();
    return this;
  }

  close(): void {
    this.#cancel();
  }

  unref(): this {
    return this;
  }
}

/** The globals by which JavaScript reads a clock, waits, or draws a number. */
export function timeGlobals(sources: Sources): Record<string, unknown> {
  const after = (milliseconds: number, run: () => void): (() => void) => sources().process.after(milliseconds, run);
  const setTimeout = (run: (...args: unknown[]) => void, milliseconds = 1, ...args: unknown[]): Timeout =>
    new Timeout(() => after(milliseconds, () => run(...args)));
  const clear = (timer: Timeout | undefined): void => timer?.close();
  const now = (): number => sources().process.now();
  return {
    setTimeout,
    setImmediate: (run: () => void) => setTimeout(run, 0),
    setInterval(run: () => void, milliseconds: number) {
      const timer: Timeout = setTimeout(() => {
        timer.refresh();
        run();
      }, milliseconds);
      return timer;
    },
    clearTimeout: clear,
    clearInterval: clear,
    Date: new Proxy(Date, {
      construct: (real, args) => Reflect.construct(real, args.length === 0 ? [now()] : args) as Date,
      get: (real, name) => (name === 'now' ? now : (Reflect.get(real, name) as unknown)),
    }),
    performance: { now: () => sources().clock.now() - sources().process.started },
    AbortSignal: Object.assign(Object.create(AbortSignal) as object, {
      any: anySignal,
      timeout(milliseconds: number) {
        const controller = new AbortController();
        after(milliseconds, () => controller.abort(TIMED_OUT));
        return controller.signal;
      },
    }),
    Math: Object.assign(Object.create(Math) as object, { random: () => sources().random.float() }),
    Intl: SHARED_FORMATS,
    crypto: orderedWebCrypto(sources),
    // Without it, the library for certificates takes Web Crypto from the real global object.
    self: {},
  };
}

const FOLLOWERS = new WeakMap<AbortSignal, AbortController[]>();

/**
 * Takes the place of `AbortSignal.any`. Node's own keeps each signal with a listener alive until it is aborted. Those
 * of a killed process never are, and would keep its world.
 */
function anySignal(sources: readonly AbortSignal[]): AbortSignal {
  const controller = new AbortController();
  for (const source of sources) {
    if (source.aborted) controller.abort(source.reason);
    else followersOf(source).push(controller);
  }
  return controller.signal;
}

function followersOf(source: AbortSignal): AbortController[] {
  const known = FOLLOWERS.get(source);
  if (known !== undefined) return known;
  const followers: AbortController[] = [];
  FOLLOWERS.set(source, followers);
  source.addEventListener('abort', () => followers.forEach((follower) => follower.abort(source.reason)));
  return followers;
}

const FORMATS = new Map<string, Intl.DateTimeFormat>();
/**
 * `Intl` with a cache of date formats. Each reconcile checks time zones, and creating their formats would be a tenth of
 * its work.
 */
const SHARED_FORMATS = Object.assign(Object.create(Intl) as object, {
  DateTimeFormat: new Proxy(Intl.DateTimeFormat, {
    construct(real, args) {
      const key = JSON.stringify(args);
      const format = FORMATS.get(key) ?? (Reflect.construct(real, args) as Intl.DateTimeFormat);
      FORMATS.set(key, format);
      return format;
    },
  }),
});

const TIMED_OUT = new DOMException('The operation was aborted due to timeout', 'TimeoutError');

/** The modules of Node by which a program reads a clock, waits, or draws a number. */
export function timeModules(sources: Sources): Record<string, unknown> {
  return {
    'timers/promises': {
      setTimeout: (milliseconds: number, value: unknown, { signal }: { signal?: AbortSignal } = {}) =>
        new Promise((resolve, reject) => {
          signal?.throwIfAborted();
          const abort = (): void => {
            cancel();
            reject(signal?.reason as Error);
          };
          const cancel = sources().process.after(milliseconds, () => {
            signal?.removeEventListener('abort', abort);
            resolve(value);
          });
          signal?.addEventListener('abort', abort, { once: true });
        }),
    },
    // Key pairs and signatures stay random: OpenSSL takes no seed, and no decision depends on their bytes.
    crypto: {
      ...crypto,
      randomBytes: (length: number) => sources().random.bytes(length),
      randomUUID: () => uuid(sources().random),
      randomInt: (first: number, second?: number) =>
        sources().random.int(second === undefined ? 0 : first, (second ?? first) - 1),
      webcrypto: orderedWebCrypto(sources),
    },
  };
}

/** Web Crypto with seeded random values. The clock waits for its work, which is done in the thread pool. */
function orderedWebCrypto(sources: Sources): object {
  const { subtle } = crypto.webcrypto;
  const ordered =
    (name: string | symbol) =>
    (...args: unknown[]): Promise<unknown> =>
      sources().clock.inOrder(
        Reflect.apply(Reflect.get(subtle, name) as () => Promise<unknown>, subtle, args) as Promise<unknown>,
      );
  return {
    subtle: new Proxy({}, { get: (_target, name) => ordered(name) }),
    getRandomValues(array: Uint8Array) {
      array.set(sources().random.bytes(array.length));
      return array;
    },
  };
}
