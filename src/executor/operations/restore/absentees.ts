/** The servers of a restore that do not get the leader's data. */
import { byPlace, flag, words, type Words } from '../../../base/words.ts';
import { withLogin } from '../../../openbao/login.ts';
import {
  findAbsentees,
  MEMBERS_PATH,
  readAutopilotMembers,
  type Absentees,
} from '../../../openbao/membership.ts';
import type { OpenBaoNode } from '../../../openbao/node.ts';
import type { LiveKeysInput } from './live-keys.ts';

/** Finds them. It logs in only if a server is in doubt, and a login that fails is left for the restore to report. */
export function readAbsentees(input: LiveKeysInput, leader: OpenBaoNode): Promise<Absentees> {
  const { cluster, credentials, logsInOnce, signal } = input;
  const members: Parameters<typeof findAbsentees>[2] = async () => {
    if (logsInOnce) return undefined;
    const read = withLogin(leader, credentials(), signal, (token) =>
      readAutopilotMembers(leader, token, signal),
    );
    return (await read.catch(() => signal.throwIfAborted()))?.result;
  };
  return findAbsentees(cluster, leader.address, members, signal);
}

/** What the reader calls the setting with the addresses of the servers. */
export const ADDRESSES = byPlace({ kubernetes: 'the addresses', machine: flag('address') });

/** A warning for each of them. */
export function absenteeWarnings({ notMembers, awaited, isUnchecked }: Absentees): Words[] {
  const doubt = isUnchecked
    ? words`. Whether it is still a member was not checked, which needs read on ${MEMBERS_PATH}: if it is none, remove it from ${ADDRESSES}`
    : '';
  return [
    ...notMembers.map(
      (address) =>
        words`${address} is not a member of the cluster: it gets no data, and the restore does not wait for it. Remove it from ${ADDRESSES}`,
    ),
    ...awaited.map(
      ({ address, role, description }) =>
        words`${address}: ${role === 'standby' ? 'is behind the leader' : description}. The restore waits for it${doubt}`,
    ),
  ];
}
