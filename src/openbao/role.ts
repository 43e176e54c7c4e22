import type { Leadership } from './node.ts';

/** The role that a request needs. The server confirms it on the same connection. */
export interface ServerRole {
  readonly name: 'leader' | 'standby';
  readonly fits: (leadership: Leadership) => boolean;
}

/** The active server. */
export const LEADER: ServerRole = { name: 'leader', fits: ({ isSelf }) => isSelf };

/** A standby of a cluster that has an active server. */
export const STANDBY: ServerRole = {
  name: 'standby',
  fits: ({ isSelf, leaderAddress }) => !isSelf && leaderAddress !== '',
};

/** A standby that follows the given leader and has all that the leader had at that time. */
export function caughtUpWith(leader: Leadership): ServerRole {
  return {
    name: 'standby',
    fits: (leadership) =>
      STANDBY.fits(leadership) &&
      leadership.leaderAddress === leader.leaderAddress &&
      leadership.appliedIndex >= leader.appliedIndex,
  };
}

/** A standby, whether or not it has a leader. */
export const SURVIVOR: ServerRole = { name: 'standby', fits: ({ isSelf }) => !isSelf };
