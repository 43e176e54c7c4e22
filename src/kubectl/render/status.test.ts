import { describe, expect, test } from '@jest/globals';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { breakCommand, WIDTH } from '../../base/layout.ts';
import { Secret } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { type Overview, overviewOf } from '../diagnosis/overview.ts';
import { type ClusterState, readClusterStates } from '../state/cluster-state.ts';
import { apiWith, changedCluster, RECORDED, stateOf } from '../testing/states.ts';
import { describeClusters } from './cluster-table.ts';
import { describeCluster } from './status.ts';

const operatorNamespace = 'openbao-system';
const FROM_MEMBER = 'kubectl openbao seal-key load --for=prod';
const FROM_FILE = 'kubectl openbao seal-key load FILE --for=prod';

function shown(name: string, more?: Partial<ClusterState>): string {
  const given = stateOf(name, more);
  return String(describeCluster(overviewOf(given), given.now));
}

test('a healthy cluster', () => {
  expect(shown('prod')).toMatch(
    new RegExp(
      [
        '^prod in the namespace prod: healthy',
        '',
        'Members   3 of 3 ready, OpenBao 2.4.0, leader prod-0',
        'Seal      static, unsealed',
        'Backups   latest \\d+ min ago: verified, manual, 26.2 kB, ID [a-z]{8}',
        '          prod/prod/\\S+.snap',
        '          next in \\d h \\(2026-12-21 03:00 UTC\\)',
        '          1 stored \\(26.2 kB\\) in s3://openbao-backups at https://stores.svc',
        'Rehearsal no restore has been rehearsed yet$',
      ].join('\n'),
    ),
  );
});

describe.each([
  ['stuck', 'stuck-0: not ready, ImagePullBackOff', 'stuck-0: ImagePullBackOff', 'kubectl describe pod stuck-0'],
  [
    'secretless',
    'Backups   no verified backup yet',
    'the Secret bucket does not exist',
    'kubectl create secret generic bucket --from-literal=accessKeyId=… \\',
  ],
  [
    'sealed',
    'Seal      static; sealed: sealed-0',
    'sealed-0: sealed.',
    'kubectl get secret sealed-unseal-key && kubectl delete pod sealed-0',
  ],
  ['late', 'one is due since 9 h', 'a backup was due at', 'kubectl openbao backup late --wait'],
  ['upgrade', 'to 2.4.2: 0 of 3 members run it', 'upgrade-1 does not get ready', 'kubectl describe pod upgrade-1'],
])('%s', (name, state, problem, command) => {
  test('is shown with what is wrong, and the command for it', () => {
    const text = shown(name);
    expect(text).toContain(`${name} in the namespace prod: needs attention`);
    expect(text).toContain(state);
    const [, first = ''] = text.split('What needs attention');
    expect(first.replace(/\s+/g, ' ')).toContain(problem);
    expect(first).toContain(`\n     ${command}\n`.trimEnd());
  });

  test('names each problem once, in lines that fit a terminal', () => {
    const { attention } = overviewOf(stateOf(name));
    expect(attention).toHaveLength(name === 'upgrade' ? 2 : 1);
    const isText = (line: string): boolean => !line.trim().includes(' ') || line.length <= WIDTH;
    expect(shown(name).split('\n').every(isText)).toBe(true);
  });
});

test('a first backup is not suggested while there is no leader', () => {
  const { cluster, ...given } = stateOf('stuck');
  const condition = { type: 'BackupHealthy', status: 'Unknown', reason: 'NoBackupYet', message: 'no backup' };
  const lastTransitionTime = '2026-12-18T09:00:00Z';
  const conditions = [...(cluster.status?.conditions ?? []), { ...condition, lastTransitionTime }];
  const spec = { ...(cluster.spec as object), backup: { schedule: '0 3 * * *' } };
  const asked = { ...cluster, spec, status: { ...cluster.status, conditions } } as typeof cluster;
  const { attention } = overviewOf({ ...given, cluster: asked });
  expect(attention.map(({ says }) => says.split(':')[0])).toEqual(['stuck-0']);
});

/** The healthy cluster with rehearsals, other conditions, and the result of its last rehearsal. */
function withConditions(conditions: readonly object[], rehearsal?: object, more: object = {}): Partial<ClusterState> {
  const { cluster } = stateOf('prod');
  const { backup, ...spec } = cluster.spec as { readonly backup: object };
  const status = {
    ...cluster.status,
    conditions: conditions.map((one) => ({ lastTransitionTime: '2026-12-18T09:00:00Z', ...one })),
    backup: { ...cluster.status?.backup, rehearsal, ...more },
  };
  return {
    cluster: {
      ...cluster,
      spec: { ...spec, backup: { ...backup, rehearsal: {} } },
      status,
    } as typeof cluster,
  };
}

test('a first backup is not suggested while Kubernetes creates no member', () => {
  const given = withConditions([
    { type: 'Ready', status: 'False', reason: 'MembersMissing', message: 'exceeded quota' },
    { type: 'BackupHealthy', status: 'Unknown', reason: 'NoBackupYet', message: 'no backup' },
  ]);
  expect(overviewOf(stateOf('prod', { ...given, pods: [] })).attention).toMatchObject([{ says: 'exceeded quota' }]);
});

const UNHEALTHY = { type: 'BackupHealthy', status: 'False', message: 'why' };
const UNRESTORABLE = { type: 'BackupRestorable', status: 'False', message: 'why' };

test.each([
  ['RehearsalFailed', UNRESTORABLE, /^kubectl create job --from=cronjob\/prod-rehearsal /],
  ['BackupDamaged', UNRESTORABLE, /^kubectl openbao backup prod --wait\n.*prod-rehearsal/],
  ['PodStuck', UNRESTORABLE, /^kubectl describe jobs,pods .*component=rehearsal$/],
  ['SealKeyMissing', UNRESTORABLE, /^kubectl openbao seal-key load --for=prod$/],
  ['BackupMissing', UNHEALTHY, /^kubectl openbao backup prod --wait/],
  ['TooOld', UNHEALTHY, /^kubectl openbao backup prod --wait/],
  ['Expired', { ...UNHEALTHY, type: 'CertificatesValid' }, /^kubectl describe openbaocluster prod$/],
])('REH-4: a cluster is not healthy with the reason %s', (reason, condition, command) => {
  const { state, attention } = overviewOf(stateOf('prod', withConditions([{ ...condition, reason }])));
  expect(state).toBe('needs attention');
  expect(attention.flatMap(({ commands }) => commands).join('\n')).toMatch(command);
});

const commandsIn = (name: string, more: Partial<ClusterState>): string[] =>
  overviewOf(stateOf(name, more)).attention.flatMap(({ commands }) => commands);

test('held retention offers compare before accepting the loss', () => {
  const held = { type: 'RetentionHeld', status: 'True', reason: 'EntriesLost', message: 'lost' };
  const retentionHeld = { reason: 'EntriesLost', message: 'lost', backup: 'a b/new', lastGood: 'a b/good' };
  expect(commandsIn('prod', withConditions([held], undefined, { retentionHeld }))).toEqual([
    "kubectl openbao compare 'a b/good' 'a b/new' prod",
    "kubectl annotate --overwrite openbaocluster prod 'openbao.org/accepted-backup=a b/new'",
  ]);
});

test('the backups of a predecessor need a decision', () => {
  const found = { type: 'PredecessorBackups', status: 'True', reason: 'Undecided', message: 'found' };
  expect(commandsIn('prod', withConditions([found], undefined, { predecessor: { backup: 'old' } }))).toEqual([
    'kubectl openbao restore prod --backup=old --wait',
    'kubectl annotate --overwrite openbaocluster prod ' +
      'openbao.org/accepted-backup=prod/prod/20261220T181218.290Z-manual-84fa2b11.snap',
  ]);
});

test('the lines of a message that quotes a server are no commands', () => {
  const ready = { type: 'Ready', status: 'False', reason: 'NoLeader', message: 'x\necho \u001b[2J' };
  expect(commandsIn('prod', withConditions([ready]))).toEqual(['kubectl describe openbaocluster prod']);
  expect(shown('prod', withConditions([ready]))).not.toContain('\u001b');
});

test('a deleted seal key is noticed before the operator reports it, and one that may not be read is named', async () => {
  const { cluster, pods, now } = stateOf('prod');
  const kube = apiWith(pods);
  const read = async (): Promise<Overview> => {
    const access = { client: kube.client, typed: [] };
    const states = await readClusterStates(access, [cluster], { namespace: 'prod', operatorNamespace, now });
    return states.map(overviewOf)[0] as Overview;
  };
  expect(await read()).toMatchObject({
    state: 'needs attention',
    unchecked: [],
  });
  kube.forbid(Secret, 'get');
  const blind = await read();
  expect(blind).toMatchObject({ state: 'healthy', unchecked: ['sealKey'] });
  for (const text of [String(describeCluster(blind, now)), String(describeClusters([blind, blind], now))])
    expect(text).toMatch(/^Unchecked:? the seal key: you may not read its Secret$/m);
});

test.each([
  [{ exists: false }, [FROM_MEMBER]],
  [{ exists: true, missingKeys: ['key'] }, [FROM_MEMBER]],
  [{ exists: true }, [FROM_MEMBER, FROM_FILE]],
])('a stall by the seal key is recognized by the field %j, whatever its message', (secret, commands) => {
  const stalled = {
    type: 'Stalled',
    status: 'True',
    reason: 'NeedsAttention',
    message: 'why',
    lastTransitionTime: '',
  } as const;
  const unusableSecrets = [{ field: 'spec.unseal', name: 'prod-unseal-key', ...secret }];
  const cluster = changedCluster({ conditions: [stalled], unusableSecrets });
  const { attention } = overviewOf(stateOf('prod', { cluster, sealKeys: 'forbidden' }));
  expect(attention).toEqual([{ says: 'why', commands }]);
});

test('a member that is labelled uninitialized may also have data, and no restart is suggested', () => {
  const pods = stateOf('sealed').pods.map((pod) => {
    const labels = { ...pod.metadata.labels, 'openbao-initialized': 'false' };
    return { ...pod, metadata: { ...pod.metadata, labels } };
  });
  const text = shown('sealed', { pods });
  expect(text).toMatch(
    / sealed-0: empty or cannot unseal\nSeal +static; empty or cannot unseal: sealed-0\n[^]*1\. sealed-0: is empty/,
  );
  expect(text).not.toMatch(/: sealed\b(?!-)|sealed: |delete pod/);
  expect(overviewOf(stateOf('sealed', { pods })).members).toMatchObject([{ initialized: false }]);
});

describe('restores', () => {
  const { now } = stateOf('prod');
  const withRestores = (...statuses: object[]): Partial<ClusterState> => ({
    restores: statuses.map((status, index) => ({
      metadata: {
        name: `r${index}`,
        creationTimestamp: new Date(now.getTime() - 9_000 + index * 1_000).toISOString(),
      },
      spec: { cluster: 'prod' },
      status: { message: 'the cause', ...status },
    })) as never,
  });

  test('one of an earlier cluster with this name is not shown', () => {
    const created = Date.parse(stateOf('prod').cluster.metadata.creationTimestamp);
    const completionTime = new Date(created - 1_000).toISOString();
    expect(shown('prod', withRestores({ phase: 'Completed', completionTime }))).not.toContain('r0');
  });

  test('a failed one is shown with its cause, and leaves the cluster healthy', () => {
    expect(shown('prod', withRestores({ phase: 'Failed' }))).toMatch(
      /: healthy\n[^]*Restore +r0: Failed\n +the cause$/,
    );
  });

  test.each([
    [[{ phase: 'Unknown' }], 1],
    [[{ phase: 'Unknown' }, { phase: 'Failed' }], 1],
    [[{ phase: 'Unknown' }, { phase: 'Completed' }], 0],
    [[{ phase: 'Settling' }], 0],
    [[{ phase: 'Settling', waitingForUser: true }], 1],
  ])('%j needs attention %i time(s)', (statuses, count) => {
    expect(commandsIn('prod', withRestores(...statuses))).toEqual(
      Array(count).fill('kubectl describe openbaorestore r0'),
    );
  });

  test('one that waits for the volume of an audit device leads to the spec', () => {
    const audit = { devices: [{ path: 'file', digest: '0' }] };
    const waiting = withRestores({ phase: 'Pending', waitingForUser: true, audit });
    expect(commandsIn('prod', waiting)).toEqual(['kubectl edit openbaocluster prod']);
  });
});

test('nothing is restarted or deleted without the seal key, or without a quorum', () => {
  const { cluster } = stateOf('sealed');
  const lost = { type: 'Stalled', status: 'True', reason: 'QuorumLost', message: 'sealed-1 has the data' };
  const noQuorum = { ...cluster, status: { ...cluster.status, conditions: [lost] } } as typeof cluster;
  const conditions = [{ ...lost, reason: 'NeedsAttention' }];
  const stalled = { ...cluster, status: { ...cluster.status, conditions } } as typeof cluster;
  for (const more of [{ cluster: noQuorum }, { cluster: stalled }, { sealKeys: { state: 'missing' } }] as const) {
    expect(commandsIn('sealed', more)).not.toHaveLength(0);
    expect(commandsIn('sealed', more).join()).not.toContain('delete');
  }
});

test.each([
  [['prod-2'], 'replace its volume'],
  [['prod-1', 'prod-2'], 'Keep its volume'],
])('with a corrupt database in %j the advice is: %s', (corrupt, advice) => {
  const lastState = { terminated: { message: 'Error: failed to open bolt file: invalid database' } };
  const containerStatuses = [{ name: 'openbao', state: { waiting: { reason: 'CrashLoopBackOff' } }, lastState }];
  const pods = stateOf('prod').pods.map((pod) =>
    corrupt.includes(pod.metadata.name) ? { ...pod, status: { containerStatuses } } : pod,
  ) as ClusterState['pods'];
  expect(overviewOf(stateOf('prod', { pods })).attention[0]?.says).toContain(advice);
});

test('the expiry of certificates and what a rehearsal did not try are shown', () => {
  const { cluster } = stateOf('prod', withConditions([], { time: '2026-12-20T18:00:00Z', notTried: ['plugins'] }));
  const status = { ...cluster.status, certificateExpiry: '2027-01-20T00:00:00Z' };
  expect(shown('prod', { cluster: { ...cluster, status } })).toMatch(
    /expire in 30 d \(2027-01-20\)[^]*not tried: plugins/,
  );
});

test('the last rehearsal is shown, and a failure since then', () => {
  expect(shown('prod', withConditions([]))).toContain('Rehearsal no restore has been rehearsed yet');
  const time = stateOf('prod').now.toISOString();
  const rehearsal = {
    time,
    level: 4,
    message: 'was restored',
    lastFailure: { time, code: 'rehearsal-failed' },
  };
  expect(shown('prod', withConditions([], rehearsal))).toMatch(
    /\nRehearsal last run failed .* ago \(rehearsal-failed\)\n +level 4 of 4, .* ago: was restored$/,
  );
});

test('commands lead to the selected cluster', () => {
  const typed = ['--context=east', '--namespace=prod'];
  expect(shown('stuck', { typed })).toContain('kubectl describe pod stuck-0 --context=east --namespace=prod');
});

test('several clusters are a table, with the command for details', () => {
  const overviews = Object.keys(RECORDED).map((name): Overview => overviewOf(stateOf(name)));
  const text = String(describeClusters(overviews, stateOf('prod').now));
  expect(text).toMatch(/^NAMESPACE +NAME +READY +VERSION +BACKUP +STATE\n/);
  expect(text).toMatch(/prod +prod +3\/3 +2\.4\.0 +\d+ min +healthy\n/);
  expect(text).toContain('What to do: kubectl openbao status stuck --namespace=prod');
});

test('on a terminal, clusters with long names fit 80 columns; in a pipe they stay a table', () => {
  const { now } = stateOf('prod');
  const short = overviewOf(stateOf('prod'));
  const long = { ...short, namespace: 'n'.repeat(63), name: 'c'.repeat(40) };
  const shownOn = (isTerminal: boolean, ...overviews: Overview[]): string =>
    String(describeClusters(overviews, now, [], isTerminal));
  expect(shownOn(true, short, short)).toBe(shownOn(false, short, short));
  expect(shownOn(false, short, long)).toMatch(/^n{63} +c{40} +3\/3 +2\.4\.0 +\d+ min +healthy$/m);
  const text = shownOn(true, short, long);
  expect(text).toMatch(/c{40} in the namespace\nn{63}\n {2}healthy; ready: 3\/3, version: 2\.4\.0, backup: \d+ min/);
  expect(text.split('\n').filter(({ length }) => length > 80)).toEqual([]);
});

test('commands lead to the namespace of each cluster where those of all are shown', async () => {
  const { cluster, pods } = stateOf('stuck');
  const kube = apiWith(pods);
  kube.put(Secret, { metadata: { name: 'stuck-unseal-key' }, data: { key: 'a2V5' } });
  const access = {
    client: kube.client,
    typed: ['--context=east', '--namespace=other'],
  };
  const scope = { namespace: undefined, operatorNamespace, now: stateOf('stuck').now };
  const states = await readClusterStates(access, [cluster], scope);
  const [command] = states.flatMap((given) => overviewOf(given).attention.flatMap(({ commands }) => commands));
  expect(command).toBe('kubectl describe pod stuck-0 --context=east --namespace=prod');
  const overviews = ['prod', 'stuck'].map((name) => overviewOf(stateOf(name)));
  expect(String(describeClusters(overviews, stateOf('prod').now, access.typed))).toContain(
    'What to do: kubectl openbao status stuck --context=east --namespace=prod',
  );
});

test.each([
  [
    [{ exists: true, missingKeys: ['secretAccessKey'] }],
    `kubectl patch secret bucket --patch '{"stringData":{"secretAccessKey":"…"}}'`,
  ],
  [[{ exists: true }], 'kubectl edit secret bucket'],
  [
    [{ exists: false, field: 'spec.backup.tokenSecretRef' }],
    'kubectl create secret generic bucket --from-literal=token=… ' +
      '--dry-run=client --output=yaml | kubectl apply --filename=-',
  ],
  [[], 'kubectl describe openbaocluster secretless'],
])('the command for an unusable Secret comes from the fields %j', (secrets, command) => {
  const { cluster } = stateOf('secretless');
  const unusableSecrets = secrets.map((one) => ({
    field: 'spec.backup.target.credentialsSecretRef',
    name: 'bucket',
    ...one,
  }));
  expect(commandsIn('secretless', { cluster: { ...cluster, status: { ...cluster.status, unusableSecrets } } })).toEqual(
    [command],
  );
});

test('kinds that may not be listed are named, and not treated as missing', () => {
  const blind = shown('prod', { pods: [], unseen: ['pods'] });
  expect(blind).toContain('you may not list pods');
  expect(blind).not.toMatch(/0 of 3|no leader|no member/);
  expect(shown('prod', { unseen: ['openbaorestores'] })).toContain('you may not list openbaorestores');
});

test('external servers are shown with their state, and with the commands for a refused login', () => {
  const { cluster } = stateOf('prod');
  const login = { authPath: 'kubernetes', jwtAuthRole: 'backup' };
  const commands = [
    `echo 'path "sys/storage/raft/snapshot" { capabilities = ["read"] }' | bao policy write backup -`,
    'bao write auth/kubernetes/role/backup audience=a bound_service_account_names=prod-backup-serviceaccount ' +
      'bound_service_account_namespaces=prod token_policies=backup',
  ];
  const message = ['OpenBao refuses the login of backups. Create it:', ...commands, 'echo quoted'].join('\n');
  const lastTransitionTime = '2026-12-18T09:00:00Z';
  const external = {
    ...cluster,
    spec: {
      ...(cluster.spec as object),
      backup: login,
      external: { addresses: ['http://openbao-internal:8200'] },
    },
    status: {
      members: '3/3',
      version: '2.6.2',
      leader: 'http://openbao-internal:8200 (10.0.0.7)',
      backup: { loginAudience: 'a', loginProblem: 'OpenBao refuses the login of backups. Create it' },
      observedGeneration: 1,
      conditions: [
        { type: 'Ready', status: 'True', reason: 'Serving', message: '', lastTransitionTime },
        { type: 'BackupReady', status: 'False', reason: 'LoginRefused', message, lastTransitionTime },
      ],
    },
  } as Stored<OpenBaoCluster>;
  const text = shown('prod', { cluster: external });
  expect(text.replace(/\s+/g, ' ')).toContain(
    'Servers 3/3 unsealed, version 2.6.2, ' +
      'leader http://openbao-internal:8200 (10.0.0.7) run by others at http://openbao-internal:8200',
  );
  for (const command of commands) expect(text).toContain(`\n${breakCommand(command, '     ')}`);
  expect(text).not.toContain('echo quoted');
  const ofOlderOperator = { ...external, status: { ...external.status, backup: {} } };
  expect(overviewOf(stateOf('prod', { cluster: ofOlderOperator })).attention).toContainEqual({
    says: message,
    commands: [],
  });
  expect(text).not.toContain('Seal');
});

test('with another key in the Secret, the key is loaded from a member or from a file', () => {
  const commands = commandsIn('prod', { sealKeys: { state: 'present', ids: ['0ther000'] } });
  expect(commands).toEqual([FROM_MEMBER, FROM_FILE]);
});

test('OLD-3: the status shows the seal keys that the backups need', () => {
  const sealKeys = [{ id: '0ddba115', count: 1, until: '2026-03-01T03:00:00Z' }];
  const cluster = changedCluster({ backup: { sealKeys, moreSealKeys: 2 } });
  expect(shown('prod', { cluster })).toContain('seal keys needed: 0ddba115 (1 backup, latest 2026-03-01), 2 more');
});
