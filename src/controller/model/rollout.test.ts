import { expect, test } from '@jest/globals';
import type { Condition } from '../../api/condition.ts';
import type { Member } from '../../model/members.ts';
import { member } from '../testing/member.ts';
import { delaysBackups } from './rollout.ts';

const NOW = new Date('2026-07-01T12:00:00Z');
const ago = (minutes: number): Date => new Date(NOW.getTime() - minutes * 60_000);

function since(type: 'Reconciling' | 'Stalled', minutes: number): Condition[] {
  const lastTransitionTime = ago(minutes).toISOString();
  return [{ type, status: 'True', reason: 'MemberStuck', message: '', lastTransitionTime }];
}

const well = [0, 1, 2].map((ordinal) => member(ordinal, { current: true }));
const led = [member(0, { current: true, active: true }), ...well.slice(1)];
const old = [0, 1, 2].map((ordinal) => member(ordinal));
const withLast = (members: readonly Member[], minutes: number): Member[] => [
  ...members.slice(0, 2),
  member(2, { current: true, ready: false, since: ago(minutes) }),
];

test.each<[string, readonly Member[], Condition[], boolean]>([
  ['all are as they should be', well, [], false],
  ['all are about to be replaced', old, [], true],
  ['one has been away for a minute, and none leads', withLast(well, 1), since('Reconciling', 1), true],
  ['one has just failed, and another leads', withLast(led, 0), [], false],
  ['one was evicted and has no pod yet', led.slice(0, 2), [], false],
  ['one is down while others are to be replaced', withLast(old, 0), [], true],
  ['one is about to be removed', [...led, member(3, { current: true })], [], true],
  ['the node of one was lost an hour ago', withLast(well, 60), since('Reconciling', 60), false],
  ['one gets no pod for an hour', well.slice(1), since('Reconciling', 60), false],
  ['a new one comes up, long after the first', withLast(old, 1), since('Reconciling', 60), true],
  ['a new one does not come up', withLast(old, 6), since('Reconciling', 10), false],
  ['the same was reported a moment ago', withLast(old, 6), since('Stalled', 0), false],
])('whether backups wait when %s', (_when, members, conditions, expected) => {
  const rollout = { members, set: undefined, replicas: 3, conditions, now: NOW };
  expect(delaysBackups(rollout)).toBe(expected);
});
