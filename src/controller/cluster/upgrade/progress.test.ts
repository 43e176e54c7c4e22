import { describe, expect, test } from '@jest/globals';
import { member } from '../../testing/member.ts';
import { phase, type UpgradeStatus } from './phases.ts';
import { describeUpgrade, type UpgradeFacts } from './progress.ts';

const WANTED = 'openbao/openbao:2.4.1';
const now = new Date('2026-12-18T12:00:00Z');
const minutesAgo = (minutes: number): Date => new Date(now.getTime() - minutes * 60_000);
const renewed = (ordinal: number, more = {}) => member(ordinal, { version: '2.4.1', current: true, ...more });
const status: UpgradeStatus = {
  phase: 'Snapshot',
  from: '2.4.0',
  to: '2.4.1',
  started: '2026-12-18T11:00:00Z',
};

const progressOf = (members: UpgradeFacts['members'], more: Partial<UpgradeFacts> = {}) =>
  describeUpgrade({
    wanted: WANTED,
    members,
    replicas: 3,
    now,
    generation: 7,
    phase: undefined,
    wait: undefined,
    isStuck: false,
    snapshot: undefined,
    before: { version: '2.4.0', upgrade: status },
    ...more,
  });

test('it is complete when all members are ready with the new version, and stays in the status', () => {
  const all = [0, 1, 2].map((ordinal) => renewed(ordinal));
  const { findings, status: after } = progressOf(all, { snapshot: 'a.snap' });
  expect(findings).toMatchObject([{ type: 'Upgraded', status: 'True', reason: 'UpToDate' }]);
  expect(after).toEqual({ ...status, phase: 'Complete', snapshot: 'a.snap', finished: now.toISOString() });
  expect(progressOf(all, { before: { upgrade: after } }).status).toBe(after);
});

test('members that are restarted for something else are no upgrade', () => {
  const members = [0, 1, 2].map((ordinal) => member(ordinal, { version: '2.4.1', ready: ordinal > 0 }));
  const { findings, status: none } = progressOf(members, { before: { version: '2.4.1' } });
  expect(findings).toMatchObject([{ type: 'Upgraded', status: 'True' }]);
  expect(none).toBeUndefined();
});

describe('a new member that does not get ready', () => {
  const members = (since: Date, problem?: string) => [
    member(0, { active: true }),
    renewed(1, { ready: false, since, problem }),
    member(2),
  ];

  test('is waited for', () => {
    expect(progressOf(members(minutesAgo(1))).findings).toMatchObject([{ status: 'False', reason: 'Replacing' }]);
  });

  test.each(['ImagePullBackOff: no such tag', 'RunContainerError: exec: "bao": executable file not found in $PATH'])(
    'is reported at once when Kubernetes knows why, with the rollback: %s',
    (problem) => {
      const { findings } = progressOf(members(minutesAgo(1), problem));
      expect(findings).toMatchObject([{ reason: 'MemberStuck' }]);
      expect(findings[0]?.message).toContain(`bao-1 is not becoming ready: ${problem}`);
      expect(findings[0]?.message).toMatch(/set spec.version back to 2\.4\.0/);
    },
  );

  test('stalls after some minutes', () => {
    expect(progressOf(members(minutesAgo(6))).findings).toMatchObject([
      { type: 'Upgraded', reason: 'MemberStuck' },
      { type: 'Stalled', status: 'True', reason: 'MemberStuck' },
    ]);
  });
});

test('one that was reverted leaves no status', () => {
  const all = [0, 1, 2].map((ordinal) => member(ordinal, { current: true, active: ordinal === 0 }));
  expect(progressOf(all, { wanted: 'openbao/openbao:2.4.0' }).status).toBeUndefined();
});

test('another target is another upgrade, and the earlier snapshot still counts', () => {
  const members = [member(0, { active: true }), renewed(1), member(2)];
  const before = { upgrade: { ...status, snapshot: 'a.snap' } };
  const { status: after } = progressOf(members, { wanted: 'openbao/openbao:2.4.2', before });
  expect(after).toMatchObject({ from: '2.4.0', to: '2.4.2', snapshot: 'a.snap', started: now.toISOString() });
});

test('new members that are abandoned are reported, with the generation of the spec', () => {
  const members = [0, 1, 2].map((ordinal) => member(ordinal, { current: true }));
  const { findings, status: after } = progressOf(members, { phase: phase('givenUp', 'no node fits') });
  expect(findings).toMatchObject([{ reason: 'RolledBack' }, { type: 'Stalled', status: 'True' }]);
  expect(findings[0]?.message).toMatch(/no node fits.*still serving.*change the spec to retry/);
  expect(after).toMatchObject({ phase: 'RolledBack', failure: { generation: 7 } });
  const again = phase('rolledBack', after?.failure?.message ?? '');
  expect(progressOf(members, { phase: again, before: { upgrade: after } }).status).toBe(after);
  // The next try begins without it.
  const next = progressOf(members, { phase: phase('joining', 'no node fits'), before: { upgrade: after } });
  expect(next.status).not.toHaveProperty('failure');
});
