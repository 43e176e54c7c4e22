import { expect, test } from '@jest/globals';
import type { ClusterStatus } from '../../api/cluster/status.ts';
import type { Condition } from '../../api/condition.ts';
import type { ConditionType, Reason } from '../../api/reasons.ts';
import { Secret } from '../../kube/kinds.ts';
import { describeCluster } from '../render/status.ts';
import { type ClusterState, readClusterState } from '../state/cluster-state.ts';
import { apiWith, changedCluster, stateOf } from '../testing/states.ts';
import { type Overview, overviewOf } from './overview.ts';

const { now, pods } = stateOf('prod');
const ago = (minutes: number): string => new Date(now.getTime() - minutes * 60_000).toISOString();

function condition<Type extends ConditionType>(
  type: Type,
  status: Condition['status'],
  reason: Reason<Type>,
): Condition {
  return { type, status, reason, message: `why ${reason}`, lastTransitionTime: ago(5) } as Condition;
}

const READY = condition('Ready', 'True', 'Serving');

/** The healthy cluster with other conditions, seen from another namespace. */
function day(status: ClusterStatus, more: Partial<ClusterState> = {}, backup: object = {}): Overview {
  const cluster = changedCluster(status);
  const spec = cluster.spec as { readonly backup: object };
  const changed = { ...cluster, spec: { ...spec, backup: { ...spec.backup, ...backup } } };
  return overviewOf(stateOf('prod', { cluster: changed, typed: ['--namespace=prod'], ...more }));
}

/** The commands without `kubectl` and the namespace, which each has to have. */
function commandsOf(advice: Overview['attention']): (string | undefined)[] {
  return advice.flatMap(({ commands }) => commands.map((one) => /^kubectl (.*) --namespace=prod$/.exec(one)?.[1]));
}

test.each([
  [condition('Stalled', 'True', 'QuorumLost'), ['openbao rescue prod']],
  [condition('BackupHealthy', 'False', 'Late'), ['openbao doctor prod', 'openbao backup prod --wait']],
  [condition('BackupHealthy', 'False', 'BackupMissing'), ['openbao backup prod --wait', 'openbao doctor prod']],
  [condition('BackupHealthy', 'False', 'SealKeyMissing'), ['openbao seal-key load --for=prod']],
])('KEYFILE-5: status prints the command for $reason', (cause, commands) => {
  expect(commandsOf(day({ conditions: [cause] }).attention)).toEqual(commands);
});

test('RESCUE-6: status keeps an old disk before it deletes the claim, and deletes no claim whose disk is unknown', () => {
  const oldVolumes = [{ member: 'prod-0', volume: 'old' }, { member: 'prod-2' }];
  const { attention } = day({ conditions: [condition('Stalled', 'True', 'OldVolume')], oldVolumes });
  expect(attention.flatMap(({ commands }) => commands)).toEqual([
    `kubectl patch pv old --patch '{"metadata":{"annotations":{"openbao.org/set-aside":"true"}},` +
      `"spec":{"persistentVolumeReclaimPolicy":"Retain"}}' --namespace=prod && ` +
      'kubectl delete pvc/data-prod-0 pod/prod-0 --namespace=prod',
  ]);
});

test('a member outside the Raft cluster keeps its disk, which may have the later writes', () => {
  const { attention } = day({ conditions: [condition('Stalled', 'True', 'NotJoined')], outsiders: ['prod-2'] });
  expect(attention.flatMap(({ commands }) => commands)).toEqual([
    expect.stringMatching(/^kubectl patch pv .*data-prod-2 .*Retain.* && kubectl delete pvc\/data-prod-2 pod\/prod-2/),
  ]);
});

test('a disk with other data leaves the choice to a person, and both commands keep all disks', () => {
  const oldVolumes = [{ member: 'prod-1', volume: 'old' }];
  const { attention } = day({ conditions: [condition('Stalled', 'True', 'OtherData')], oldVolumes });
  expect(attention.flatMap(({ commands }) => commands)).toEqual([
    expect.stringMatching(
      /^kubectl patch pv \$\(kubectl get pvc data-prod-0 .*Retain.* && kubectl delete pvc\/data-prod-0 pod\/prod-0/,
    ),
    expect.stringMatching(/^kubectl patch pv old .*Retain.* && kubectl delete pvc\/data-prod-1 pod\/prod-1/),
  ]);
});

test('KEYFILE-5: without a member that serves, the seal key has to come from a file', () => {
  const { attention } = day({}, { pods: [], sealKeys: { state: 'missing' } });
  expect(commandsOf(attention)).toEqual(['openbao seal-key load FILE --for=prod']);
});

const WAITING = [condition('Ready', 'False', 'AwaitingRestore')];

test.each([
  ['SealKeyMissing', 'openbao seal-key load FILE --for=prod'],
  ['WrongSealKey', 'openbao seal-key load FILE --for=prod'],
  ['RestoreFailed', 'describe openbaorestore prod-init'],
  ['NoBackup', 'describe openbaocluster prod'],
] as const)('KEYFILE-5: a cluster whose initFrom is blocked by %s has one problem', (reason, command) => {
  const conditions = [
    ...WAITING,
    condition('Initialized', 'False', reason),
    condition('Stalled', 'True', 'InitBlocked'),
  ];
  const { attention } = day({ conditions }, { pods: [] });
  expect([attention.map(({ says }) => says), commandsOf(attention)]).toEqual([[`why ${reason}`], [command]]);
});

test('a cluster that waits for a choice has the command for it', () => {
  const annotation = `openbao.org/init-from-${stateOf('prod').cluster.metadata.uid}`;
  const init = { ...condition('Initialized', 'False', 'SourceInUse'), message: `${annotation}=a.snap` };
  const { attention } = day(
    { conditions: [...WAITING, init], initFrom: { awaitsChoice: true, cause: 'in use' } },
    { pods: [] },
  );
  expect(commandsOf(attention)).toEqual([
    'openbao list prod',
    `annotate openbaocluster prod --overwrite ${annotation}=KEY`,
  ]);
});

test('a wait without a choice shows its message whole, whatever commands that has', () => {
  const message = `To choose: openbao.org/init-from-${stateOf('prod').cluster.metadata.uid}=KEY\nmore`;
  const init = { ...condition('Initialized', 'False', 'SourceUnusable'), message };
  const { attention } = day({ conditions: [...WAITING, init], initFrom: {} }, { pods: [] });
  expect([attention[0]?.says, commandsOf(attention)]).toEqual([message, ['describe openbaocluster prod']]);
});

test.each([
  [
    'refused. Create it',
    /^refused\. Create it\. Run these commands in the shell of `kubectl openbao login prod --namespace=prod`/,
  ],
  [undefined, /^refused\. Create it:\nbao write x\. Run these/],
])(
  'a refused login with the loginProblem %j is described by that, or else by the whole message',
  (loginProblem, says) => {
    const refused = {
      ...condition('BackupReady', 'False', 'PolicyMissing'),
      message: 'refused. Create it:\nbao write x',
    };
    expect(day({ conditions: [READY, refused], backup: { loginAudience: 'a', loginProblem } }).attention).toEqual([
      { says: expect.stringMatching(says), commands: [expect.stringContaining('bao policy write backup')] },
    ]);
  },
);

test('a cluster that is being restored needs no attention', () => {
  const { state, hints } = day({ conditions: [...WAITING, condition('Initialized', 'False', 'Restoring')] });
  expect([state, commandsOf(hints)]).toEqual(['not ready yet', [expect.stringMatching(/^wait --for=/)]]);
});

test('KEYFILE-5: a cluster that came back empty with a new key loads the old key before the restore', () => {
  const backup = {
    predecessor: { count: 8, backup: 'old', time: ago(60) },
    sealKeys: [{ id: '0ddba115', count: 8, until: ago(60) }],
  };
  const status = { conditions: [condition('PredecessorBackups', 'True', 'Undecided')], backup };
  const own = changedCluster({}).status?.backup?.lastSuccess?.sealKeyId ?? '';
  const firstWith = (ids: string[]) =>
    commandsOf(day(status, { sealKeys: { state: 'present', ids } }).attention).slice(0, -1);
  const restore = 'openbao restore prod --backup=old --wait';
  expect(firstWith([own])).toEqual(['openbao seal-key load FILE --for=prod', restore]);
  expect(firstWith([own, '0ddba115'])).toEqual([restore]);
});

test('KEYFILE-5: an emptied bucket is filled again, and no command replaces the live data', () => {
  const conditions = [READY, condition('BackupsIntact', 'False', 'Vanished')];
  const lossAt = (time: string) => day({ conditions, backup: { lastLoss: { time, count: 3, asOf: 'T' } } });
  const list = 'openbao list prod --as-of=T';
  expect(commandsOf(lossAt(ago(0)).attention)).toEqual(['openbao backup prod --wait', list]);
  expect(commandsOf(lossAt(ago(600)).attention)).toEqual([list]);
});

test('KEYFILE-5: a store that is gone leads to the copy, and no command replaces the live data', () => {
  const conditions = [READY, condition('BackupReady', 'False', 'TargetNotUsable')];
  const failing = (code: string) =>
    day({ conditions, backup: { targetFailure: { code, message: 'no' } } }, {}, { copies: [{ name: 'offsite' }] })
      .attention;
  expect(commandsOf(failing('store-unreachable'))).toEqual(['openbao doctor prod', 'openbao list prod --copy=offsite']);
  expect(failing('bucket-missing')[0]?.says).toMatch(
    /another bucket\. Only if the data is lost too, use restore --copy=offsite\.$/,
  );
  expect(commandsOf(failing('store-login'))).toEqual(['openbao doctor prod']);
});

const CORRUPT = {
  containerStatuses: [
    {
      name: 'openbao',
      state: { waiting: { reason: 'CrashLoopBackOff' } },
      lastState: { terminated: { message: 'failed to open bolt file: invalid database' } },
    },
  ],
};
const STRANDED = {
  conditions: [
    {
      type: 'PodScheduled' as const,
      status: 'False',
      reason: 'Unschedulable',
      message: '1 node(s) had volume node affinity conflict.',
    },
  ],
};

test.each([CORRUPT, STRANDED])(
  'KEYFILE-5: a lost volume is replaced only while a majority has the data (%#)',
  (status) => {
    const deletions = (given: ClusterState['pods'], ...lost: string[]) => {
      const changed = given.map((pod) => (lost.includes(pod.metadata.name) ? { ...pod, status } : pod));
      const { attention } = day({}, { pods: changed as ClusterState['pods'] });
      return commandsOf(attention).filter((command) => command?.startsWith('delete'));
    };
    expect(deletions(pods, 'prod-2')).toEqual(['delete pvc data-prod-2 --wait=false']);
    expect(deletions(pods, 'prod-1', 'prod-2')).toEqual([]);
  },
);

test.each([
  ['Reencrypting', 2, 'healthy', ['openbao seal-key rotate prod']],
  ['Reencrypting', 20, 'needs attention', ['openbao seal-key rotate prod']],
  ['Failed', 20, 'healthy', ['openbao logs --from=backups prod']],
  ['Completed', 20, 'healthy', []],
] as const)('KEYFILE-5: a rotation in the phase %s after %i minutes is %s', (phase, minutes, state, commands) => {
  const overview = day({
    sealKeyRotation: { phase, from: 'a', to: 'b', started: ago(minutes), message: 'm' },
  });
  expect([overview.state, commandsOf([...overview.attention, ...overview.hints])]).toEqual([state, commands]);
});

test.each([
  [[], ['openbao seal-key load FILE --for=prod']],
  [['old'], []],
])('with the retired keys %j, older backups that need another are a hint', (retired, commands) => {
  const current = stateOf('prod').cluster.status?.backup?.lastSuccess?.sealKeyId ?? '';
  const ids = [current, ...retired];
  const sealKeys = ['old', current].map((id) => ({ id, count: 1, until: ago(5) }));
  const overview = day({ backup: { sealKeys } }, { sealKeys: { state: 'present', ids } });
  expect(commandsOf(overview.hints)).toEqual(commands);
});

test('a paused cluster is a hint, since a requested rotation does not show in its status', () => {
  const { cluster } = stateOf('prod');
  const overview = day({}, { cluster: { ...cluster, spec: { ...(cluster.spec as object), paused: true } } });
  expect([overview.state, commandsOf(overview.hints)]).toEqual([
    'healthy',
    [`patch openbaocluster prod --type=merge --patch='{"spec":{"paused":false}}'`],
  ]);
});

test('KEYFILE-5: suspended backups and a missing administrator are hints, and no alarm', () => {
  const overview = day({ awaitsFirstLogin: true }, { lacksAdminSecret: true }, { suspend: true });
  expect([overview.state, commandsOf(overview.hints)]).toEqual([
    'healthy',
    [
      `patch openbaocluster prod --type=merge --patch='{"spec":{"backup":{"suspend":false}}}'`,
      'openbao login --emergency prod',
    ],
  ]);
  const text = String(describeCluster(overview, now));
  expect(text).toMatch(/\nNote +The Secret prod-admin does not exist[^]*\n +kubectl openbao login --emergency prod/);
  expect(text).not.toContain('disasters.md');
  const conditions = [condition('EmergencyLoginReady', 'False', 'SwitchedOff')];
  expect(day({ conditions, awaitsFirstLogin: true }, { lacksAdminSecret: true }).hints).toEqual([]);
});

test('the Secret of the administrator is not missed once it was deleted as advised', () => {
  expect(day({}, { lacksAdminSecret: true }).hints).toEqual([]);
});

/** What status prints when one pod that is not ready has these fields. */
function withBrokenPod(metadata: object, conditions: object[]): string {
  const broken = pods.findIndex((pod) => pod.metadata.labels?.['openbao-active'] !== 'true');
  const changed = pods.map((pod, index) =>
    index === broken
      ? {
          ...pod,
          metadata: { ...pod.metadata, ...metadata },
          spec: { nodeName: 'n1' },
          status: { ...pod.status, conditions },
        }
      : pod,
  );
  return String(describeCluster(day({}, { pods: changed as never }), now)).replace(/\s+/g, ' ');
}

test('a member that a finalizer holds is Terminating, and not sealed', () => {
  const labels = { ...pods[0]?.metadata.labels, 'openbao-sealed': 'true' };
  const text = withBrokenPod({ deletionTimestamp: ago(1), labels }, [
    {
      type: 'Ready',
      status: 'False',
      reason: 'PodCompleted',
      message: 'why PodCompleted',
      lastTransitionTime: ago(5),
    },
  ]);
  expect(text).toMatch(/prod-\d: Terminating, and should be gone by now.*finalizers/);
  expect(text).not.toMatch(/\bsealed|delete pod/);
});

const ON_SILENT_NODE = [
  { type: 'Ready', status: 'False' },
  { type: 'ContainersReady', status: 'True' },
];

test('a member on a silent node is reported with that node, and is not deleted: it may still run', () => {
  const text = withBrokenPod({}, ON_SILENT_NODE);
  expect(text).toMatch(/: node n1 does not respond.*network fault.*kubectl get node n1/);
  expect(text).not.toContain('delete pod');
});

test('a member that is Terminating on a silent node may be deleted once the node is known to be off', () => {
  expect(withBrokenPod({ deletionTimestamp: ago(1) }, ON_SILENT_NODE)).toMatch(
    /: Terminating, node n1 does not respond.*know that the node is off.*delete pod prod-\d --force/,
  );
});

test('a member that waits for its drained node keeps its volume', () => {
  const message =
    "0/3 nodes are available: 1 node(s) were unschedulable, 2 node(s) didn't match PersistentVolume's node affinity.";
  const text = withBrokenPod({}, [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }]);
  expect(text).toContain('once that node is uncordoned');
  expect(text).not.toContain('delete pvc');
});

test('the cause of a young problem is shown, although it needs no attention yet', () => {
  const message = '0 of 3 members are ready; Kubernetes cannot create pod prod-0: exceeded quota';
  const ready = {
    ...condition('Ready', 'False', 'MembersMissing'),
    message,
    lastTransitionTime: now.toISOString(),
  };
  expect(day({ conditions: [ready] })).toMatchObject({ state: 'not ready yet', hints: [{ says: message }] });
});

test.each([
  [1, 'hints'],
  [20, 'attention'],
] as const)('a volume that has not grown for %i minutes is among the %s', (minutes, list) => {
  const lastTransitionTime = new Date(now.getTime() - minutes * 60_000).toISOString();
  const overview = day({
    conditions: [{ ...condition('Reconciling', 'True', 'VolumeGrowing'), lastTransitionTime }],
  });
  expect([...overview.hints, ...overview.attention]).toEqual(overview[list]);
  expect(commandsOf(overview[list])).toEqual([expect.stringMatching(/^describe pvc /)]);
});

test.each([
  ['NotPrepared', 'False'],
  ['NotSwitchedOff', 'Unknown'],
] as const)('an emergency login that is %s gets a note', (reason, status) => {
  const { hints } = day({ conditions: [condition('EmergencyLoginReady', status, reason)] });
  expect(hints).toEqual([{ says: expect.stringMatching(/^Emergency login: /), commands: [] }]);
});

test.each([
  [undefined, true, true],
  [undefined, false, false],
  [{ requests: [{}] }, true, false],
])(
  'the Secret of the administrator is missed only if it should and does not exist (%#)',
  async (selfInit, mayRead, lacks) => {
    const kube = apiWith(pods);
    if (!mayRead) kube.forbid(Secret, 'get');
    const cluster = { ...changedCluster({}), spec: { selfInit } };
    const state = await readClusterState({ client: kube.client, typed: [] }, cluster, {
      operatorNamespace: 'o',
      now,
    });
    expect(state.lacksAdminSecret).toBe(lacks);
  },
);

test('a cluster without a leader is not healthy, even while its condition is', () => {
  const standbys = pods.filter(({ metadata }) => metadata.labels?.['openbao-active'] !== 'true');
  const stateWith = (more: Partial<ClusterState>) => day({ conditions: [READY] }, more).state;
  expect([{}, { pods: standbys }, { pods: [] }, { pods: [], unseen: ['pods'] }].map(stateWith)).toEqual([
    'healthy',
    'not ready yet',
    'not ready yet',
    'healthy',
  ]);
});

/** A cluster that `spec.initFrom` has started some minutes ago. */
function afterInit(
  reason: Reason<'Initialized'>,
  initFrom: object,
  found: ClusterStatus['initFrom'],
  minutes = 5,
): Overview {
  const init = { ...condition('Initialized', 'True', reason), lastTransitionTime: ago(minutes) };
  const cluster = changedCluster({ conditions: [READY, init], initFrom: found });
  return overviewOf(stateOf('prod', { cluster: { ...cluster, spec: { ...(cluster.spec as object), initFrom } } }));
}

test('INIT-6: data that may not be the latest needs attention until its source is removed, and is noted for a month', () => {
  const found = { backup: 'old.snap', unchecked: 's3://own' };
  const doubt = [{ says: expect.stringMatching(/may not be the latest.*old\.snap.*s3:\/\/own/) }];
  const fromCopy = { source: { copy: 'offsite' } };
  expect(afterInit('Restored', fromCopy, found, 99_999)).toMatchObject({ attention: doubt, hints: [] });
  expect(afterInit('Restored', { source: {} }, found)).toMatchObject({ state: 'healthy', hints: doubt });
  expect(afterInit('Restored', {}, found, 99_999).hints).toEqual([]);
  expect(afterInit('Restored', fromCopy, { backup: 'old.snap' })).toMatchObject({ attention: [], hints: [] });
});

test('INIT-3: an empty start needs attention until ifNone is removed', () => {
  const startedWith = (ifNone: string) => afterInit('StartedEmpty', { ifNone }, { location: 's3://own' });
  expect(startedWith('Initialize').state).not.toBe('healthy');
  expect(startedWith('Initialize').attention).toMatchObject([
    { says: expect.stringMatching(/started EMPTY.*s3:\/\/own.*names of namespace/) },
  ]);
  expect(startedWith('Fail')).toMatchObject({ state: 'healthy', attention: [], hints: [] });
});

test('status advises removing ifNone once a cluster has backups', () => {
  const { state, hints } = afterInit('Restored', { ifNone: 'Initialize' }, { backup: 'old.snap' });
  expect([state, hints]).toEqual([
    'healthy',
    [
      {
        says: expect.stringContaining('Remove ifNone'),
        commands: [expect.stringContaining('{"initFrom":{"ifNone":null}}')],
      },
    ],
  ]);
  expect(afterInit('StartedEmpty', { ifNone: 'Initialize' }, { location: 's3://own' }).hints).toEqual([]);
});

test('status advises a backup after the restore of another one than the latest', () => {
  const key = 'prod/prod/20200102T030000.000Z-scheduled-0123abcd.snap';
  const { backup } = stateOf('prod').cluster.status ?? {};
  const recent = [{ key, kind: 'scheduled' as const, time: ago(9), bytes: 1 }];
  const after = (restored: string) => {
    const status = { phase: 'Completed', key: restored, startTime: ago(1) };
    const restores = [{ metadata: { name: 'undo' }, spec: { cluster: 'prod' }, status } as never];
    return commandsOf(day({ backup: { ...backup, recent } }, { restores }).hints);
  };
  expect([after('older.snap'), after(key)]).toEqual([['openbao backup prod --wait'], []]);
});

test('status shows the restore that runs, else the next one, else the one that ended last', () => {
  const restore = (name: string, created: number, status: object, annotations = {}) =>
    ({
      metadata: { name, creationTimestamp: ago(created), annotations },
      spec: { cluster: 'prod' },
      status,
    }) as never;
  const restores = [
    restore('runs', 0.5, { phase: 'Restoring' }),
    restore('next', 0.8, { phase: 'Pending' }),
    restore('waits', 0.4, { phase: 'Pending' }),
    restore('ended-last', 0.9, { phase: 'Completed', completionTime: ago(0) }),
    restore('init', 0.3, { phase: 'Completed', completionTime: ago(0.1) }),
    restore('of-another', 0.2, { phase: 'Restoring' }, { 'openbao.org/cluster-uid': 'earlier' }),
  ];
  const shown = restores.map((_, from) => day({}, { restores: restores.slice(from) }).restore?.name);
  expect(shown).toEqual(['runs', 'next', 'waits', 'ended-last', 'init', undefined]);
});

test('a cluster without initFrom needs no hint, since it would not come back empty', () => {
  const { cluster } = stateOf('prod');
  const spec = { ...(cluster.spec as object), initFrom: undefined };
  const { state, hints } = day({}, { cluster: { ...cluster, spec } });
  expect([state, commandsOf(hints)]).toEqual(['healthy', []]);
});

test('a member whose node is gone gives up its audit volume first, whose disk is kept', () => {
  const cluster = changedCluster({});
  const given = pods.map((pod) => (pod.metadata.name === 'prod-2' ? { ...pod, status: STRANDED } : pod));
  const { attention } = day(
    {},
    {
      cluster: { ...cluster, spec: { ...(cluster.spec as object), auditStorage: {} } },
      pods: given,
    },
  );
  expect(commandsOf(attention).filter((command) => command?.includes('delete pvc'))).toEqual([
    expect.stringMatching(/^patch pv .*audit-prod-2.*Retain.* && kubectl delete pvc audit-prod-2 --wait=false$/),
    'delete pvc data-prod-2 --wait=false',
  ]);
});
