import type { RestoreReadContext } from './context.ts';
import { EXTERNAL } from './external.ts';
import { MEMBERS, type RestoredServers } from './members.ts';

/** The servers whose data a restore replaces. */
export function serversOf({ spec }: Pick<RestoreReadContext, 'spec'>): RestoredServers {
  return spec.external === undefined ? MEMBERS : EXTERNAL;
}
