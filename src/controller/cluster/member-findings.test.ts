import { expect, test } from '@jest/globals';
import { specOf } from '../../api/cluster/resource.ts';
import type { Pod } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { observeMembers } from '../../model/members.ts';
import { namesOf } from '../../model/names.ts';
import { member } from '../testing/member.ts';
import { clusterFindings } from './member-findings.ts';

const names = namesOf({ metadata: { name: 'bao', namespace: 'default', uid: '', generation: 1 } });

/** The only member of a cluster, which is uninitialized, and has a container of a service mesh beside it. */
const blank: Stored<Pod> = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    name: 'bao-0',
    namespace: 'default',
    uid: '1',
    resourceVersion: '1',
    creationTimestamp: '2026-01-01T00:00:00Z',
    labels: { 'app.kubernetes.io/instance': 'bao', 'openbao-initialized': 'false' },
  },
  status: {
    containerStatuses: [
      { name: 'mesh', state: { waiting: { reason: 'ImagePullBackOff', message: 'no such image' } } },
      { name: 'openbao', state: { running: { startedAt: '2026-01-01T00:00:00Z' } } },
    ],
  },
} as unknown as Stored<Pod>;

test.each([
  ['at its start', '2026-01-01T00:00:30Z', true, 'Progressing'],
  ['before its first set-up', '2026-01-01T00:05:00Z', false, 'Progressing'],
  ['later', '2026-01-01T00:05:00Z', true, 'DataMissing'],
])('a cluster whose members have no data %s', (_when, now, isSetUp, reason) => {
  const members = observeMembers(names, [blank], { updateRevision: undefined, now: new Date(now) });
  const findings = clusterFindings(members, specOf({ spec: { replicas: 1 } }), isSetUp);
  expect(findings.find(({ type }) => type === 'Stalled')).toMatchObject({ reason });
  expect(findings[0]?.message).toContain('bao-0: ImagePullBackOff: no such image');
});

test.each([
  [
    'no member leads',
    true,
    {},
    '3 of 3 members are ready; no member is the leader. ' +
      'If this lasts, run kubectl logs bao-0 --namespace=team: a common cause is a full volume ' +
      '("no space left on device")',
  ],
  ['the operator cannot get in', false, {}, '3 of 3 members are ready; the operator has not logged in to OpenBao yet'],
  ['there is no pod', true, { podless: 'no quota' }, '3 of 3 members are ready; no quota'],
])('a cluster that is not ready because %s reports that', (_why, isSetUp, remarks, message) => {
  const members = [0, 1, 2].map((ordinal) => member(ordinal));
  const [ready] = clusterFindings(members, specOf({ spec: { replicas: 3 } }), isSetUp, remarks);
  expect(ready).toMatchObject({ type: 'Ready', status: 'False', reason: 'MembersMissing', message });
});

test.each([
  [{}, 'the Secret with the seal key exists'],
  [{ unseal: { type: 'transit' } }, 'the service of the seal responds'],
])('a cluster with members that stay sealed names them and the fix: %j', (spec, needed) => {
  const sealed = { ready: false, sealed: true, idle: true };
  const members = [member(0), member(1, sealed), member(2, sealed)];
  const [ready] = clusterFindings(members, specOf({ spec }), true);
  expect(ready?.message).toBe(
    '1 of 3 members are ready; bao-1, bao-2: sealed. Members unseal themselves when they start: ' +
      `check that ${needed} and no volume is full, then run kubectl delete pod bao-1 bao-2 --namespace=team`,
  );
});

test('a member that is sealed for a moment at its start is no problem', () => {
  const members = [member(0, { ready: false, sealed: true, idle: false })];
  const [ready] = clusterFindings(members, specOf({ spec: { replicas: 1 } }), true);
  expect(ready?.message).toBe('0 of 1 members are ready');
});

test('a member whose volume belongs to another user is reported with the required owner', () => {
  const message = 'Error initializing storage: open /openbao/data/vault.db: permission denied';
  const waiting = { reason: 'CrashLoopBackOff', message: 'back-off' };
  const lastState = { terminated: { exitCode: 1, message } };
  const status = { containerStatuses: [{ name: 'openbao', state: { waiting }, lastState }] };
  const pod = { ...blank, status } as unknown as Stored<Pod>;
  const [found] = observeMembers(names, [pod], { updateRevision: undefined, now: new Date() });
  expect(found?.problem).toMatch(/^CrashLoopBackOff: .*permission denied\. .*chown -R 100:1000/);
});

test('an error of several lines is reported whole, without the log around it', () => {
  const error = ['error loading configuration: Please remove', 'the line "disable_mlock" = false'];
  const message = ['2026 [INFO] before', ...error, '2026 [INFO] after'].join('\n');
  const server = {
    name: 'openbao',
    state: { waiting: { reason: 'CrashLoopBackOff' } },
    lastState: { terminated: { message } },
  };
  const pod = { ...blank, status: { containerStatuses: [server] } } as unknown as Stored<Pod>;
  const [found] = observeMembers(names, [pod], { updateRevision: undefined, now: new Date() });
  expect(found?.problem).toBe(`CrashLoopBackOff: ${error.join(' ')}`);
});

test.each([
  ['on a lost node', [true, true], '00:06', true],
  ['whose OpenBao does not come up', [false, true], '00:06', true],
  ['that restarts', [false, true], '00:04', false],
  ['of which only a sidecar fails', [true, false], '00:06', false],
])('whether an unready member %s counts as down', (_what, [server, sidecar], time, down) => {
  const containerStatuses = [
    { name: 'openbao', ready: server },
    { name: 'mesh', ready: sidecar },
  ];
  const pod = { ...blank, status: { containerStatuses } } as unknown as Stored<Pod>;
  const now = new Date(`2026-01-01T${time}:00Z`);
  expect(observeMembers(names, [pod], { updateRevision: undefined, now })).toMatchObject([{ down }]);
});

test('a cluster with more members than it is to have is ready', () => {
  const members = [0, 1, 2, 3, 4].map((ordinal) => member(ordinal, { active: ordinal === 0 }));
  const [ready] = clusterFindings(members, specOf({ spec: { replicas: 3 } }), true);
  expect(ready).toMatchObject({ type: 'Ready', status: 'True', message: '5 of 5 members are ready' });
});
