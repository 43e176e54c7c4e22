import type { Lease } from './kinds.ts';

/** The holder of a lease, and when it was acquired and renewed. */
export type LeaseSpec = NonNullable<Lease['spec']>;

/**
 * A lease and when we first saw it in this state, in milliseconds of our own clock, since those of other machines may
 * differ.
 */
export interface LeaseObservation {
  readonly spec: LeaseSpec;
  readonly since: number;
}

/** Records an observation of the lease at `now` (ms), and keeps the earlier one while the lease is unchanged. */
export function observeLease(spec: LeaseSpec, before: LeaseObservation | undefined, now: number): LeaseObservation {
  const same = before !== undefined && JSON.stringify(before.spec) === JSON.stringify(spec);
  return same ? before : { spec, since: now };
}

/** Whether `me` may take a lease: it has no holder, is already ours, or was not renewed for `duration` ms. */
export function mayTake({ spec, since }: LeaseObservation, me: string, now: number, duration: number): boolean {
  return !spec.holderIdentity || spec.holderIdentity === me || now - since >= duration;
}

/** The lease with `me` as its holder, renewed at `at` for `duration` milliseconds. */
export function heldBy(me: string, spec: LeaseSpec, at: Date, duration: number): LeaseSpec {
  const isRenewal = spec.holderIdentity === me;
  return {
    holderIdentity: me,
    leaseDurationSeconds: duration / 1_000,
    acquireTime: isRenewal ? spec.acquireTime : microTime(at),
    renewTime: microTime(at),
    leaseTransitions: (spec.leaseTransitions ?? 0) + (isRenewal ? 0 : 1),
  };
}

/** The lease released: any process may take it immediately. */
export function released(spec: LeaseSpec, at: Date): LeaseSpec {
  return { leaseTransitions: spec.leaseTransitions, leaseDurationSeconds: 1, renewTime: microTime(at) };
}

/** Formats a MicroTime: the API server requires six decimals in leases and events. */
export function microTime(at: Date): string {
  return at.toISOString().replace('Z', '000Z');
}
