/** The servers of a restore that do not get the leader's data. */
import { byPlace, flag, joinWords, type Words, words } from '../../../base/words.ts';
import { withLogin } from '../../../openbao/login.ts';
import { type Absentees, findAbsentees, MEMBERS_PATH, readAutopilotMembers } from '../../../openbao/membership.ts';
import type { OpenBaoNode } from '../../../openbao/node.ts';
import type { LiveKeysInput } from './live-keys.ts';

/**
 * Finds the servers that do not get the leader's data. It logs in only if a server is in doubt, and a login that fails
 * is left for the restore to report.
 */
export function readAbsentees(input: LiveKeysInput, leader: OpenBaoNode): Promise<Absentees> {
  const { cluster, credentials, signal } = input;
  const members: Parameters<typeof findAbsentees>[2] = async () => {
    const read = withLogin(leader, credentials(), signal, (token) => readAutopilotMembers(leader, token, signal));
    return (await read.catch(() => signal.throwIfAborted()))?.result;
  };
  return findAbsentees(cluster, leader.address, members, signal);
}

/** What the reader calls the setting with the addresses of the servers. */
export const ADDRESSES = byPlace({ kubernetes: 'the addresses', machine: flag('address') });

/** A warning for each server that is no member, or that the restore has to wait for. */
export function absenteeWarnings({ notMembers, awaited, isUnchecked }: Absentees): Words[] {
  const doubt = isUnchecked
    ? joinWords([
        words`. Whether it is still a member was not checked, which needs read on ${MEMBERS_PATH}: if it is none, `,
        words`remove it from ${ADDRESSES}`,
      ])
    : '';
  return [
    ...notMembers.map((address) =>
      joinWords([
        words`${address} is not a member of the cluster: it gets no data, and the restore does not wait for it. `,
        words`Remove it from ${ADDRESSES}`,
      ]),
    ),
    ...awaited.map(({ address, role, description }) =>
      joinWords([
        words`${address}: ${role === 'standby' ? 'is behind the leader' : description}. `,
        words`The restore waits for it${doubt}`,
      ]),
    ),
  ];
}
