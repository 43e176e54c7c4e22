import { describe, expect, test } from '@jest/globals';
import { API_VERSION } from '../../api/cluster/resource.ts';
import { merge, SMALLEST } from '../../api/testing/examples.ts';
import { TARGET } from '../../health/target.ts';
import { CronJob, Job, Pod, Secret } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { type Component, labelsOf } from '../../model/names.ts';
import { OpenBaoRestores } from '../../model/restores.ts';
import { SUSPENDED_BY_OPERATOR } from '../manifests/backup-cron-job.ts';
import { endJob } from '../testing/end-job.ts';
import { afterEachWrite, OperatorFixture } from '../testing/operator-fixture.ts';

const BACKUP = {
  rehearsal: { afterBackups: 1, schedule: '0 5 * * 0' },
  target: { credentialsSecretRef: { name: 's3' } },
};
const MANAGED = merge(SMALLEST.spec, { replicas: 1, backup: BACKUP });
const EXTERNAL = {
  tls: undefined,
  external: { addresses: ['https://bao-0.internal:8200'], caSecretRef: { name: 'tls' } },
  backup: merge(SMALLEST.spec, { backup: BACKUP }).backup,
};

const MADE = {
  key: 'team/bao/20261218T093000.000Z-scheduled-0a1b2c3d.snap',
  kind: 'scheduled',
  bytes: 1,
  sha256: 'ab',
  started: '2026-12-18T09:30:00Z',
  finished: '2026-12-18T09:30:05Z',
  provenBy: 'crc32',
};
const REHEARSED = {
  key: MADE.key,
  made: MADE.started,
  finished: '2026-12-18T09:45:00Z',
  level: 4,
  seconds: 9,
};

const changeSpec = (spec: object) => (kube: OperatorFixture) =>
  kube.put(OpenBaoClusters, merge(kube.get(OpenBaoClusters, 'bao'), { spec }) as never);

function startRestore(kube: OperatorFixture): void {
  const restore = { apiVersion: API_VERSION, kind: 'OpenBaoRestore', metadata: { name: 'undo' } };
  kube.put(OpenBaoRestores, {
    ...restore,
    spec: { cluster: 'bao' },
    status: { phase: 'Preparing' },
  });
}

interface Scenario {
  readonly mode: string;
  readonly spec: object;
  /** Puts a cluster that has been running into the mode. */
  readonly enter?: (kube: OperatorFixture) => unknown;
  /** Whether backups may run. */
  readonly resumes: boolean;
  /** Whether a rehearsal that is due starts. */
  readonly rehearses: boolean;
}

const SCENARIOS: Scenario[] = [
  { mode: 'running', spec: MANAGED, resumes: true, rehearses: true },
  { mode: 'paused', spec: MANAGED, enter: changeSpec({ paused: true }), resumes: true, rehearses: false },
  {
    mode: 'stalled',
    spec: MANAGED,
    enter: (kube) => kube.delete(Secret, 'tls'),
    resumes: true,
    rehearses: true,
  },
  { mode: 'restoring', spec: MANAGED, enter: startRestore, resumes: false, rehearses: false },
  { mode: 'external', spec: EXTERNAL, resumes: true, rehearses: true },
  {
    mode: 'external and paused',
    spec: EXTERNAL,
    enter: changeSpec({ paused: true }),
    resumes: true,
    rehearses: false,
  },
  { mode: 'external and restoring', spec: EXTERNAL, enter: startRestore, resumes: false, rehearses: true },
];

/** A cluster in the mode of a scenario, without any run but its first listing. */
async function clusterIn({ spec, enter }: Scenario): Promise<OperatorFixture> {
  const kube = new OperatorFixture();
  kube.putSealKey('bao');
  kube.put(Secret, { metadata: { name: 's3' }, stringData: { accessKeyId: 'a', secretAccessKey: 'b' } });
  kube.putCluster('bao', spec, { initialized: true });
  kube.putVolume('bao', 'bao-0');
  kube.openbao.serve(['bao-0']);
  await kube.reconcile('bao');
  kube.putMember('bao', 'bao-0', { ready: true, labels: { 'openbao-active': 'true' } });
  await kube.reconcile('bao');
  enter?.(kube);
  return kube;
}

function putJob(kube: OperatorFixture, name: string, component: Component, more: object = {}): void {
  const ownerReferences = [{ apiVersion: API_VERSION, kind: 'OpenBaoCluster', name: 'bao', uid: 'cluster-bao' }];
  const annotations = { [TARGET]: kube.get(Job, 'bao-inventory')?.metadata.annotations?.[TARGET] };
  const metadata = { name, labels: labelsOf('bao', component), annotations, ownerReferences };
  kube.put(Job, merge({ metadata, spec: { template: {} } }, more) as never);
}

/** A backup that has ended, while a sidecar keeps its pod running. */
function endBackup(kube: OperatorFixture): void {
  putJob(kube, 'backup', 'backup');
  endJob(kube, 'backup', { backup: MADE, inventory: { count: 1, bytes: 1 } });
  const pod = kube.get(Pod, 'backup-pod');
  const containerStatuses = [...(pod?.status?.containerStatuses ?? []), { name: 'proxy', state: { running: {} } }];
  kube.put(Pod, { ...pod, status: { phase: 'Running', containerStatuses } } as never);
}

/** A failed backup and a rehearsal that have ended, and a backup that the operator has suspended. */
function endOthers(kube: OperatorFixture): void {
  putJob(kube, 'failed', 'backup');
  endJob(kube, 'failed', { failure: { code: 'store-login', exitCode: 21, message: 'refused' } });
  putJob(kube, 'rehearsal', 'rehearsal');
  endJob(kube, 'rehearsal', { rehearsal: REHEARSED });
  putJob(kube, 'waiting', 'backup', {
    metadata: { annotations: { [SUSPENDED_BY_OPERATOR]: 'true' } },
    spec: { suspend: true },
  });
}

const statusOf = (kube: OperatorFixture) => kube.get(OpenBaoClusters, 'bao')?.status;

function stateOf(kube: OperatorFixture) {
  return {
    backup: statusOf(kube)?.backup,
    conditions: statusOf(kube)?.conditions?.map(({ type, status, reason }) => `${type}=${status}: ${reason}`),
    events: kube.events.map(({ reason }) => reason).sort(),
    rehearsals: kube.all().filter((name) => name.startsWith('Job team/bao-rehearsal-')).length,
    isWaiting: kube.get(Job, 'waiting')?.spec?.suspend,
    suspendsNewBackups: kube.get(CronJob, 'bao-backup')?.spec.jobTemplate.spec?.suspend,
    hasSidecar: kube.get(Pod, 'backup-pod') !== undefined,
  };
}

/**
 * Interrupts a reconcile after each write, then reconciles twice more. All must end in the same state, which is
 * returned.
 */
async function recoverAfterEachWrite(scenario: Scenario, endRuns: (kube: OperatorFixture) => void) {
  const prepare = async (): Promise<OperatorFixture> => {
    const kube = await clusterIn(scenario);
    endRuns(kube);
    return kube;
  };
  const interrupted = await afterEachWrite(prepare, (kube) => kube);
  expect(interrupted.length).toBeGreaterThan(2);
  const states = [];
  for (const kube of interrupted) {
    // No event without the status that it belongs to.
    expect(kube.events.length > 0).toBe(statusOf(kube)?.backup?.lastAttemptTime !== undefined);
    kube.writesLeft = Infinity;
    await kube.reconcile('bao');
    await kube.reconcile('bao');
    states.push(stateOf(kube));
  }
  for (const state of states) expect(state).toEqual(states.at(-1));
  return states.at(-1);
}

describe.each(SCENARIOS)('a cluster that is $mode', (scenario) => {
  test('keeps the report of a backup and starts at most one rehearsal, wherever a reconcile is interrupted', async () => {
    expect(await recoverAfterEachWrite(scenario, endBackup)).toMatchObject({
      backup: { lastSuccess: { key: MADE.key }, rehearsal: { backupsSince: 1 } },
      conditions: expect.arrayContaining(['BackupHealthy=True: Proven']),
      events: ['BackupSucceeded'],
      rehearsals: Number(scenario.rehearses),
      hasSidecar: false,
    });
  });

  test('counts each run and records its event once, wherever a reconcile is interrupted', async () => {
    expect(await recoverAfterEachWrite(scenario, endOthers)).toMatchObject({
      backup: { consecutiveFailures: 1, rehearsal: { level: 4 } },
      conditions: expect.arrayContaining(['BackupHealthy=False: LastRunFailed', 'BackupRestorable=True: Opened']),
      events: ['BackupFailed', 'RehearsalSucceeded'],
      isWaiting: !scenario.resumes,
      suspendsNewBackups: !scenario.resumes,
    });
  });

  test('reads each Secret once, and writes nothing if nothing has changed', async () => {
    const kube = await clusterIn(scenario);
    await kube.reconcile('bao');
    const { client } = kube.operator;
    const get = client.get.bind(client);
    const names = [] as string[];
    client.get = (kind, ref, signal) => {
      if (kind === Secret) names.push(ref.name);
      return get(kind, ref, signal);
    };
    kube.writesLeft = 0;
    await kube.reconcile('bao');
    expect(kube.writesLeft).toBe(0);
    expect(names).toContain('s3');
    expect(names).toEqual([...new Set(names)]);
  });
});
