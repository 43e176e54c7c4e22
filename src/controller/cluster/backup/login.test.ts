import { describe, expect, test } from '@jest/globals';
import { attentionFor } from '../../../advice/attention.ts';
import { adviceSubject } from '../../../advice/subject.ts';
import { findCondition } from '../../../api/condition.ts';
import { TOKEN_NOT_REVIEWED } from '../../../api/report.ts';
import { CronJob, Job, Secret } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { jobFromCronJob } from '../../../model/job-from-cron-job.ts';
import { endJob } from '../../testing/end-job.ts';
import { OperatorFixture } from '../../testing/operator-fixture.ts';
import { RunningCluster } from '../../testing/running-cluster.ts';

function stateOf(kube: OperatorFixture, type: 'BackupLogin' | 'BackupReady' = 'BackupLogin'): string | undefined {
  const found = findCondition(kube.get(OpenBaoClusters, 'bao')?.status?.conditions, type);
  return found && `${found.status} ${found.reason}`;
}

describe('a role that fits', () => {
  async function withRole(): Promise<RunningCluster> {
    const kube = await new RunningCluster().start();
    kube.openbao.request('POST', 'sys/auth/jwt', { type: 'jwt' });
    kube.openbao.request('POST', 'auth/jwt/role/backup', { token_policies: ['openbao-operator-restore'] });
    kube.change({ backup: { tokenSecretRef: null, jwtAuthRole: 'backup' } });
    await kube.run(3);
    expect([stateOf(kube), stateOf(kube, 'BackupReady')]).toEqual(['True RoleFits', 'True Ready']);
    return kube;
  }

  test.each([
    ['s.backups', 'True LoggedIn', 'True Ready'],
    ['s.unknown', 'False LoginRefused', 'False LoginRefused'],
  ])('says nothing about the token %s that replaces it, which is tried', async (token, login, ready) => {
    const kube = await withRole();
    kube.put(Secret, { metadata: { name: 'token' }, stringData: { token } });
    kube.change({ backup: { tokenSecretRef: { name: 'token' }, jwtAuthRole: null } });
    await kube.reconcile('bao');
    expect(stateOf(kube)).toBe('Unknown NotAsked');
    await kube.run(2);
    expect([stateOf(kube), stateOf(kube, 'BackupReady')]).toEqual([login, ready]);
  });

  test('still fits while the cluster is paused, and goes with spec.backup', async () => {
    const kube = await withRole();
    kube.change({ paused: true });
    await kube.run(2);
    expect([stateOf(kube), stateOf(kube, 'BackupReady')]).toEqual(['True RoleFits', 'True Ready']);
    kube.change({ backup: null });
    await kube.run(1);
    expect(stateOf(kube)).toBeUndefined();
  });

  test('says nothing about another role that cannot be checked', async () => {
    const kube = await withRole();
    kube.openbao.request('DELETE', 'sys/auth/openbao-operator');
    kube.change({ backup: { jwtAuthRole: 'other' } });
    await kube.run(2);
    expect([stateOf(kube), stateOf(kube, 'BackupReady')]).toEqual(['Unknown NotAsked', 'Unknown NotAsked']);
  });
});

describe('a login at external servers', () => {
  const LISTED = { version: 1, inventory: { count: 0 } };
  const refused = (failure: object = {}) => ({
    ...LISTED,
    failedAt: 'server',
    failure: { code: 'login-refused', exitCode: 13, message: 'permission denied', ...failure },
  });

  async function tried(report: object = LISTED): Promise<OperatorFixture> {
    const kube = new OperatorFixture();
    const external = { addresses: ['https://bao-0.bao-internal.team.svc:8200'] };
    const backup = { authPath: 'kubernetes', jwtAuthRole: 'backup', target: { bucket: 'backups' } };
    kube.putCluster('bao', { tls: undefined, external, backup });
    kube.openbao.serve(['bao-0'], { foreign: true });
    await check(kube, report);
    return kube;
  }

  async function check(kube: OperatorFixture, report: object): Promise<void> {
    // The first reconcile deletes the previous Job.
    await kube.reconcile('bao');
    await kube.reconcile('bao');
    expect(kube.get(Job, 'bao-inventory')).not.toHaveProperty('status.conditions');
    endJob(kube, 'bao-inventory', report);
    await kube.reconcile('bao');
  }

  test('is tried again when they have another cluster ID', async () => {
    const kube = await tried();
    expect(stateOf(kube)).toBe('True LoggedIn');
    kube.openbao.stop('bao-0');
    kube.openbao.serve(['bao-0'], { foreign: true });
    await kube.reconcile('bao');
    expect(stateOf(kube)).toBe('Unknown NotAsked');
    await check(kube, refused());
    expect(stateOf(kube)).toBe('False LoginRefused');
  });

  test('is unknown while they are empty, and stays true while they are sealed', async () => {
    const kube = await tried();
    const report = (initialized: boolean): Promise<unknown> => {
      kube.openbao.intercept = () => ({ status: 200, body: { initialized, sealed: true, version: '2.6.2' } });
      return kube.reconcile('bao');
    };
    await report(true);
    expect(stateOf(kube)).toBe('True LoggedIn');
    await report(false);
    expect([stateOf(kube), stateOf(kube, 'BackupReady')]).toEqual(['Unknown NotAsked', 'Unknown NotAsked']);
  });

  test('that may not review tokens names that right, and no command for the role', async () => {
    const kube = await tried(refused({ reason: TOKEN_NOT_REVIEWED, hint: 'Give it system:auth-delegator.' }));
    expect(stateOf(kube, 'BackupReady')).toBe('False LoginRefused');
    const cluster = kube.get(OpenBaoClusters, 'bao');
    if (cluster === undefined) throw new Error('there is no cluster');
    expect(attentionFor(adviceSubject({ cluster, pods: [], restores: [], unseen: [], now: kube.now() }))).toMatchObject(
      [{ says: expect.stringContaining('system:auth-delegator'), actions: [] }],
    );
  });

  test('is not proven by a backup that began with an earlier login', async () => {
    const kube = await tried();
    const cronJob = kube.get(CronJob, 'bao-backup');
    if (cronJob === undefined) throw new Error('there is no CronJob');
    kube.put(Job, jobFromCronJob(cronJob, 'earlier', { isManual: false }));
    kube.api.patch(OpenBaoClusters, { namespace: 'team', name: 'bao' }, { spec: { backup: { jwtAuthRole: 'other' } } });
    await check(kube, refused());
    endJob(kube, 'earlier', LISTED);
    await kube.reconcile('bao');
    expect(stateOf(kube)).toBe('False LoginRefused');
  });
});
