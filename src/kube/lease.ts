import type { Lease } from './kinds.ts';

/** What a lease says: who holds it, since when, and when that was last renewed. */
export type LeaseSpec = NonNullable<Lease['spec']>;

/** A lease and when we first saw it like this, on our own clock: clocks of other machines prove nothing. */
export interface Sighting {
  readonly spec: LeaseSpec;
  readonly since: number;
}

/** `now` as a sighting: an older one is kept as long as nothing in the lease changed. */
export function sight(spec: LeaseSpec, before: Sighting | undefined, now: number): Sighting {
  const same = before !== undefined && JSON.stringify(before.spec) === JSON.stringify(spec);
  return same ? before : { spec, since: now };
}

/** Whether `me` may write itself into a lease: it has no holder, is already ours, or was not renewed for `duration` ms. */
export function mayTake({ spec, since }: Sighting, me: string, now: number, duration: number): boolean {
  return !spec.holderIdentity || spec.holderIdentity === me || now - since >= duration;
}

/** The lease with `me` as its holder, renewed at `at`. */
export function heldBy(me: string, spec: LeaseSpec, at: Date, duration: number): LeaseSpec {
  const goesOn = spec.holderIdentity === me;
  return {
    holderIdentity: me,
    leaseDurationSeconds: duration / 1_000,
    acquireTime: goesOn ? spec.acquireTime : microTime(at),
    renewTime: microTime(at),
    leaseTransitions: (spec.leaseTransitions ?? 0) + (goesOn ? 0 : 1),
  };
}

/** The lease released: any process may take it immediately. */
export function released(spec: LeaseSpec, at: Date): LeaseSpec {
  return { leaseTransitions: spec.leaseTransitions, leaseDurationSeconds: 1, renewTime: microTime(at) };
}

/** A time as leases and events want it: with six decimals, or the API server refuses it. */
export function microTime(at: Date): string {
  return at.toISOString().replace('Z', '000Z');
}
