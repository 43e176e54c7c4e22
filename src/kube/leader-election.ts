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
  /** Called with true when the lease is lost, and with false when this process or another one holds it again. */
  readonly onVacancy?: (isVacant: boolean) => void;
}

/** One period in which this process holds the lease. */
export interface Term {
  /** Aborted when the process is to stop, or the lease is lost. */
  readonly leading: AbortSignal;
  /** Aborted only when the lease is lost. */
  readonly lost: AbortSignal;
  /**
   * Call it right before each write. A process that was paused runs other callbacks before its overdue timers.
   * @throws {Failure} `lease-lost` if another process may hold the lease by now
   */
  readonly requireLease: () => void;
}

/** Milliseconds without a renewal after which others take the lease. */
const DURATION_MS = 15_000;
/** Milliseconds without a renewal after which we stop: well before another process begins. */
const DEADLINE_MS = 10_000;
/** Milliseconds between two tries to take or renew the lease. */
const PERIOD_MS = 2_000;
/** Timeout of one attempt, in milliseconds. */
const ATTEMPT_TIMEOUT_MS = 5_000;

/**
 * Runs `work` whenever this process holds the lease, until `signal` is aborted. After a lost lease it waits for the end
 * of `work`, and then for the lease: a new process would need more of the CPU time that this one has just lacked.
 */
export async function wheneverLeading(
  options: LeaderElectionOptions,
  work: (term: Term) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  for (;;) {
    try {
      await whileLeading(options, work, signal);
      return;
    } catch (error) {
      if (!isLeaseLost(error)) throw error;
      options.log.warn({ err: error }, 'stopped leading; waiting for the lease');
      options.onVacancy?.(true);
      if (signal.aborted) return;
    }
  }
}

function isLeaseLost(error: unknown): boolean {
  return error instanceof Failure && error.code === 'lease-lost';
}

/**
 * Runs `work` for one term. The lease is released after `work` ends, so that a successor need not wait. If `signal` is
 * aborted before the lease is acquired, `work` does not run.
 * @throws {Failure} `lease-lost`
 */
export async function whileLeading(
  options: LeaderElectionOptions,
  work: (term: Term) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const { log, metrics, identity } = options;
  const holder = new LeaseHolder(options);
  while (!(await holder.take())) {
    await sleep(PERIOD_MS * (1 + Math.random() / 5), signal).catch(() => undefined);
    if (signal.aborted) return;
  }
  log.info({ identity }, 'leading');
  options.onVacancy?.(false);
  metrics.leader.set(1);
  const lost = new AbortController();
  const done = new AbortController();
  const keeping = holder.keep(AbortSignal.any([done.signal, lost.signal])).catch((error: unknown) => lost.abort(error));
  const requireLease = (): void => {
    const overdue = holder.whyOverdue();
    if (overdue !== undefined) lost.abort(overdue);
    lost.signal.throwIfAborted();
  };
  try {
    await work({ leading: AbortSignal.any([signal, lost.signal]), lost: lost.signal, requireLease });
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
  /**
   * When the last successful write began, in milliseconds of `performance.now()`. Other processes count from no earlier
   * time.
   */
  #renewed = 0;

  constructor(options: LeaderElectionOptions) {
    this.#options = options;
  }

  /** Takes the lease if it is free. Errors are logged. */
  async take(): Promise<boolean> {
    const { client, lease: ref, identity, log, onVacancy } = this.#options;
    const signal = AbortSignal.timeout(ATTEMPT_TIMEOUT_MS);
    this.#renewed = performance.now();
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
      if (!mayTake(this.#seen, identity, now, DURATION_MS)) {
        onVacancy?.(false);
        return false;
      }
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
    for (;;) {
      await sleep(PERIOD_MS, done).catch(() => undefined);
      if (done.aborted) return;
      const begun = performance.now();
      const left = DEADLINE_MS - (begun - this.#renewed);
      try {
        const signal = AbortSignal.timeout(Math.max(0, Math.min(ATTEMPT_TIMEOUT_MS, Math.ceil(left))));
        await this.#write((spec) => heldBy(identity, spec, new Date(), DURATION_MS), signal);
        this.#renewed = begun;
      } catch (error) {
        if (isLeaseLost(error)) throw error;
        log.warn({ err: error }, 'cannot renew the lease');
        const overdue = this.whyOverdue(error);
        if (overdue !== undefined) throw overdue;
      }
    }
  }

  /** The failure for a lease that was not renewed in time; undefined while it is safe. */
  whyOverdue(cause?: unknown): Failure | undefined {
    if (performance.now() - this.#renewed < DEADLINE_MS) return undefined;
    const why = cause === undefined ? 'this process has had too little CPU time' : messageOf(cause);
    return this.#lost(`not renewed for ${DEADLINE_MS / 1_000} s: ${why}`, cause);
  }

  /** Lets others take the lease at once. If that fails they have to wait until it runs out. */
  async release(): Promise<void> {
    try {
      await this.#write((spec) => released(spec, new Date()), AbortSignal.timeout(ATTEMPT_TIMEOUT_MS));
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
