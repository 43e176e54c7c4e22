import { Failure, messageOf } from '../base/failure.ts';
import { sleep } from '../base/time.ts';
import type { Logger } from '../telemetry/log.ts';
import type { Metrics } from '../telemetry/metrics.ts';
import type { KubeClient } from './client.ts';
import { isRefusal } from './failure.ts';
import { Lease } from './kinds.ts';
import { heldBy, type LeaseObservation, type LeaseSpec, mayTake, observeLease, released } from './lease.ts';
import { keyOf, type Ref, type Stored } from './object.ts';

export interface LeaderElectionOptions {
  readonly client: KubeClient;
  readonly lease: Required<Ref>;
  /** Unique to this process, also across restarts: `<pod>_<uuid>`. */
  readonly identity: string;
  readonly log: Logger;
  readonly metrics: Metrics;
}

/** Milliseconds without a renewal after which others take the lease. */
const DURATION_MS = 15_000;
/** Milliseconds without a renewal after which we stop: well before another process begins. */
const DEADLINE_MS = 10_000;
/** Milliseconds between two tries to take or renew it. */
const PERIOD_MS = 2_000;
/** Timeout of one attempt, in milliseconds. */
const ATTEMPT_TIMEOUT = 5_000;

/**
 * Runs `work` only while this process holds the lease. The first signal of `work` is aborted with `signal` or when the
 * lease is lost; the second only when it is lost. The lease is released after `work` ends, so that a successor need not
 * wait. If `signal` is aborted before the lease is acquired, `work` does not run.
 * @throws {Failure} `lease-lost`: the process should end, and be started again
 */
export async function whileLeading(
  options: LeaderElectionOptions,
  work: (signal: AbortSignal, lost: AbortSignal) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const { log, metrics, identity } = options;
  const holder = new LeaseHolder(options);
  while (!(await holder.take())) {
    await sleep(PERIOD_MS * (1 + Math.random() / 5), signal).catch(() => undefined);
    if (signal.aborted) return;
  }
  log.info({ identity }, 'leading');
  metrics.leader.set(1);
  const lost = new AbortController();
  const done = new AbortController();
  const keeping = holder.keep(done.signal).catch((error: unknown) => lost.abort(error));
  try {
    await work(AbortSignal.any([signal, lost.signal]), lost.signal);
  } finally {
    done.abort();
    await keeping;
    metrics.leader.set(0);
    if (!lost.signal.aborted) await holder.release();
  }
  lost.signal.throwIfAborted();
}

/** Acquires, renews and releases the lease for one process. */
class LeaseHolder {
  readonly #options: LeaderElectionOptions;
  #seen: LeaseObservation | undefined;
  /** The lease as last written. */
  #lease: Stored<Lease> | undefined;

  constructor(options: LeaderElectionOptions) {
    this.#options = options;
  }

  /** Takes the lease if it is free. Errors are logged. */
  async take(): Promise<boolean> {
    const { client, lease: ref, identity, log } = this.#options;
    const signal = AbortSignal.timeout(ATTEMPT_TIMEOUT);
    const acquired = (spec: LeaseSpec): LeaseSpec => heldBy(identity, spec, new Date(), DURATION_MS);
    try {
      const lease = await client.get(Lease, ref, signal);
      if (lease === undefined) {
        this.#lease = await client.create(Lease, { metadata: ref, spec: acquired({}) }, signal);
        return true;
      }
      const spec = lease.spec ?? {};
      const now = performance.now();
      this.#seen = observeLease(spec, this.#seen, now);
      if (!mayTake(this.#seen, identity, now, DURATION_MS)) return false;
      this.#lease = await client.replace(Lease, { ...lease, spec: acquired(spec) }, signal);
      return true;
    } catch (error) {
      // Another process was quicker.
      if (!isRefusal(error, 'Conflict', 'AlreadyExists')) log.warn({ err: error }, 'cannot take the lease');
      return false;
    }
  }

  /** Renews the lease until `done`. Rejects as soon as it is lost, or may be. */
  async keep(done: AbortSignal): Promise<void> {
    const { identity, log } = this.#options;
    let renewed = performance.now();
    for (;;) {
      await sleep(PERIOD_MS, done).catch(() => undefined);
      if (done.aborted) return;
      const begun = performance.now();
      const left = DEADLINE_MS - (begun - renewed);
      try {
        const signal = AbortSignal.timeout(Math.max(0, Math.min(ATTEMPT_TIMEOUT, Math.ceil(left))));
        await this.#write((spec) => heldBy(identity, spec, new Date(), DURATION_MS), signal);
        renewed = begun;
      } catch (error) {
        if (error instanceof Failure && error.code === 'lease-lost') throw error;
        log.warn({ err: error }, 'cannot renew the lease');
        if (performance.now() - renewed >= DEADLINE_MS)
          throw this.#lost(`not renewed for ${DEADLINE_MS / 1_000} s: ${messageOf(error)}`, error);
      }
    }
  }

  /** Lets others take the lease at once. If that fails they have to wait until it runs out. */
  async release(): Promise<void> {
    try {
      await this.#write((spec) => released(spec, new Date()), AbortSignal.timeout(ATTEMPT_TIMEOUT));
    } catch (error) {
      this.#options.log.warn({ err: error }, 'cannot release the lease');
    }
  }

  /**
   * Updates the lease while we hold it, even if our cached version is stale: the response to our last write may have
   * been lost.
   */
  async #write(change: (spec: LeaseSpec) => LeaseSpec, signal: AbortSignal): Promise<void> {
    const { client, lease: ref, identity } = this.#options;
    const put = async (lease: Stored<Lease>): Promise<void> => {
      this.#lease = await client.replace(Lease, { ...lease, spec: change(lease.spec ?? {}) }, signal);
    };
    try {
      if (this.#lease !== undefined) await put(this.#lease);
    } catch (error) {
      if (!isRefusal(error, 'Conflict')) throw error;
      const lease = await client.get(Lease, ref, signal);
      const holder = lease?.spec?.holderIdentity;
      if (lease === undefined || holder !== identity)
        throw this.#lost(holder === undefined ? 'it was released' : `${holder} holds it now`, error);
      await put(lease);
    }
  }

  #lost(why: string, cause: unknown): Failure {
    return new Failure('lease-lost', `lease ${keyOf(this.#options.lease)}: ${why}`, { cause });
  }
}
