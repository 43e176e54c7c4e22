import { expect, test } from '@jest/globals';
import { findAbsentees, isNoMember, type KnownMember } from './membership.ts';
import type { ServerState } from './state.ts';
import { ReplayServer } from './testing/replay-server.ts';
import { waitUntilRestored } from './wait-until-restored.ts';

const url = (host: string): string => `https://${host}:8200`;
const member = (host: string, index = 40): KnownMember => ({ address: `${host}:8201`, last_index: index });
const TWO = [member('a'), member('b')];
const sealed = (address = url('c')): ServerState => ({ address, role: 'sealed', description: '' });
const standby = (appliedIndex: number): ServerState => ({ ...sealed(), role: 'standby', appliedIndex });

test.each<[string, boolean, ServerState, KnownMember[] | undefined]>([
  ['a server that reports its removal', true, { ...sealed(), isRemoved: true }, undefined],
  ['a standby behind every member', true, standby(39), TWO],
  ['the same, if the members are not known', false, standby(39), undefined],
  ['a standby that is as far as a member has reported', false, standby(39), [...TWO, member('c', 39)]],
  ['a standby while a member has reported nothing', false, standby(39), [...TWO, member('c', 0)]],
  ['a standby that has just joined', false, standby(0), [...TWO, member('c')]],
  ['a sealed server, if other addresses name all members', true, sealed(), TWO],
  ['a sealed member', false, sealed(), [...TWO, member('c')]],
  ['a sealed server, if a member has another name', false, sealed(), [...TWO, member('10.0.0.3')]],
  ['a sealed server, if members share a host', false, sealed(), [member('a'), member('a')]],
  ['one of the servers behind a name', false, sealed(`${url('a')} (10.0.0.3)`), TWO],
])('%s: is no member: %s', (_what, expected, state, members) => {
  expect(isNoMember(state, members, ['a', 'b', 'c'].map(url))).toBe(expected);
});

const serverWith = (health: object, leader: object = {}): Promise<ReplayServer> =>
  ReplayServer.start((_method, path) => ({
    body: path === 'sys/health' ? { initialized: true, version: '2.0.1', ...health } : { ha_enabled: true, ...leader },
  }));

test('a restore waits neither for a Vault that was removed nor for a named server, but for a sealed one', async () => {
  await using leader = await serverWith({ cluster_id: 'one' }, { is_self: true, raft_applied_index: 40 });
  await using removed = await serverWith({ sealed: true, removed_from_cluster: true });
  await using behind = await serverWith({ cluster_id: 'one' }, { raft_applied_index: 35 });
  await using shut = await serverWith({ sealed: true, removed_from_cluster: false });
  const signal = AbortSignal.timeout(60_000);
  const accessTo = (...others: ReplayServer[]) => ({
    addresses: [leader, ...others].map(({ address }) => address),
    timeout: 5_000,
  });
  const wait = (other: ReplayServer, notMembers: string[] = []) =>
    waitUntilRestored(accessTo(other), { marker: undefined }, { timeout: 0, waited: 60_000, notMembers, signal });

  expect(await wait(removed)).toMatchObject({ servers: 1 });
  expect(await wait(behind, [behind.address])).toMatchObject({ servers: 1 });
  await expect(wait(behind)).rejects.toMatchObject({ hint: expect.stringContaining('is no member') });
  await expect(wait(shut)).rejects.toThrow('1 of 2 servers are not back');

  const unknown = () => Promise.resolve(undefined);
  expect(await findAbsentees(accessTo(removed, behind), leader.address, unknown, signal)).toMatchObject({
    notMembers: [removed.address],
    awaited: [{ address: behind.address }],
    isUnchecked: true,
  });
  const noLogin = () => Promise.reject(new Error('no server is in doubt'));
  expect(await findAbsentees(accessTo(removed), leader.address, noLogin, signal)).toMatchObject({
    isUnchecked: false,
  });
});
