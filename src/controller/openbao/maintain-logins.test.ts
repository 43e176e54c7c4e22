import { describe, expect, test } from '@jest/globals';
import { wordAdvice } from '../../advice/advice.ts';
import { attentionFor, hintsFor } from '../../advice/attention.ts';
import { adviceSubject } from '../../advice/subject.ts';
import { DEFAULT_AUDIENCE } from '../../api/audience.ts';
import type { ConditionType } from '../../api/reasons.ts';
import { CronJob, Job, Secret } from '../../kube/kinds.ts';
import { OWN_AUTH_PATH } from '../../model/backup-login.ts';
import { jobFromCronJob } from '../../model/job-from-cron-job.ts';
import type { Origin } from '../testing/origin.ts';
import { RunningCluster } from '../testing/running-cluster.ts';
import { backupRequests } from './admin-token.ts';
import { giveAdminToken } from './testing/with-logins.ts';

const CI = { oidc_discovery_url: 'https://ci.example.com', bound_issuer: 'https://ci.example.com' };
const GIVE_TOKEN = expect.stringMatching(/^bao token create .* generic bao-admin-token /) as unknown;
const POLICIES = ['', '-restore', '-recovery', '-rotation', '-emergency', '-backup'].map(
  (name) => `sys/policies/acl/openbao-operator${name}`,
);

/** A cluster whose backups log in with a role. */
class Cluster extends RunningCluster {
  #runs = 0;

  /** @param mount where the data has the role of backups */
  static async with(mount: string, backup: object = {}, origin: Origin = {}): Promise<Cluster> {
    const kube = new Cluster();
    Object.assign(kube.operator.settings, { audience: DEFAULT_AUDIENCE });
    const issuer = await kube.operator.tokenIssuer.read('team', new AbortController().signal);
    const account = { namespace: 'team', account: 'bao-backup-serviceaccount', audience: DEFAULT_AUDIENCE };
    const requests = backupRequests({ backups: { ...account, role: 'backup', authPath: mount }, issuer }, mount);
    const target = { bucket: 'backups', credentialsSecretRef: { name: 'logins' } };
    await kube.start({ backup: { target, ...backup } }, { adminPolicy: 'admin', requests, ...origin });
    await kube.maintain();
    return kube;
  }

  /** Lets the time pass after which the operator checks the logins by itself. */
  async maintain(): Promise<void> {
    this.operator.maintenanceSchedule.advance(this.cluster.metadata, this.operator.now(), 0);
    await this.run(2);
  }

  /** Makes a backup, has the operator reconcile once, and returns the code of its failure. */
  async backUp(): Promise<string | undefined> {
    const cronJob = this.get(CronJob, 'bao-backup');
    const name = `manual-${(this.#runs += 1)}`;
    if (cronJob !== undefined) this.api.create(Job, jobFromCronJob(cronJob, name, { isManual: false }));
    await this.pass(20_000);
    await this.reconcile('bao');
    const { lastFailure, countedJobs } = this.cluster.status?.backup ?? {};
    expect(countedJobs).toContain(this.get(Job, name)?.metadata.uid);
    return lastFailure?.job === name ? lastFailure.code : undefined;
  }

  async giveToken(token = 's.admin'): Promise<void> {
    giveAdminToken(this, token, this.operator.now().toISOString());
    await this.run(4);
  }

  condition(type: ConditionType): string {
    const { status, reason } = this.cluster.status?.conditions?.find((one) => one.type === type) ?? {};
    return `${status} ${reason}`;
  }

  /** What `status` and `doctor` print. */
  advice(of: 'attention' | 'hints' = 'attention') {
    const subject = adviceSubject({
      cluster: this.cluster,
      pods: [],
      restores: [],
      unseen: [],
      now: this.operator.now(),
    });
    return (of === 'hints' ? hintsFor(subject, false) : attentionFor(subject)).map((each) => wordAdvice(each, []));
  }
}

describe('the login of backups', () => {
  test('works again after a token in its place was refused', async () => {
    const kube = await Cluster.with(OWN_AUTH_PATH);
    kube.put(Secret, { metadata: { name: 'token' }, stringData: { token: 'expired' } });
    kube.change({ backup: { tokenSecretRef: { name: 'token' } } });
    await kube.run(3);
    expect(await kube.backUp()).toBe('login-refused');
    expect(kube.condition('BackupReady')).toBe('False LoginRefused');

    kube.change({ backup: { tokenSecretRef: null } });
    await kube.run(4);
    expect(kube.condition('BackupReady')).toBe('True Ready');
  });

  test("is out of the way of a login for CI, in the operator's own auth method", async () => {
    const kube = await Cluster.with(OWN_AUTH_PATH);
    kube.openbao.request('POST', 'sys/auth/jwt', { type: 'jwt' });
    kube.openbao.request('POST', 'auth/jwt/config', CI);
    // The manual has users name the role when they add backups later.
    kube.change({ backup: { jwtAuthRole: 'backup' } });
    await kube.run(2);
    expect(await kube.backUp()).toBeUndefined();
    expect(kube.condition('BackupReady')).toBe('True Ready');
  });

  test.each([
    ['an earlier release', {}],
    ['the contract', { jwtAuthRole: 'backup' }],
  ])('at auth/jwt, as of %s, works until CI takes that over, and is repaired beside it', async (_of, backup) => {
    const kube = await Cluster.with('jwt', backup);
    expect(await kube.backUp()).toBeUndefined();
    kube.openbao.request('POST', 'auth/jwt/config', CI);
    expect(await kube.backUp()).toBe('login-refused');
    expect(kube.condition('BackupLogin')).toBe('False IssuerMismatch');
    expect(kube.advice()).toMatchObject([
      { says: expect.stringContaining('trusts the issuer https://ci.example.com'), commands: [GIVE_TOKEN] },
    ]);
    await kube.giveToken();
    expect(kube.condition('BackupReady')).toBe('True Ready');
    expect(await kube.backUp()).toBeUndefined();
    expect(kube.openbao.read('auth/jwt/config')).toEqual(CI);
    expect(kube.get(Secret, 'bao-admin-token')).toBeUndefined();
  });

  test('with authPath: jwt, the repair begins by removing that field', async () => {
    const kube = await Cluster.with('jwt', { jwtAuthRole: 'backup', authPath: 'jwt' });
    kube.openbao.request('POST', 'auth/jwt/config', CI);
    await kube.maintain();
    expect(kube.advice()).toMatchObject([{ commands: [expect.stringContaining('"authPath":null'), GIVE_TOKEN] }]);
    kube.change({ backup: { authPath: null } });
    await kube.giveToken();
    expect(await kube.backUp()).toBeUndefined();
  });

  test('is checked at once after a refused run, and the commands for a named role are printed', async () => {
    const kube = await Cluster.with('jwt', { jwtAuthRole: 'backup' });
    kube.openbao.request('DELETE', 'sys/auth/jwt');
    expect(await kube.backUp()).toBe('login-refused');
    expect(kube.condition('BackupLogin')).toBe('False RoleMissing');
    expect(kube.advice()[0]?.commands).toEqual(
      [/bao auth enable/, /bao policy write/, /bao write auth\/jwt\/role\/backup/].map((one) =>
        expect.stringMatching(one),
      ),
    );
  });

  test.each([
    ['deleted', 'DELETE', {}],
    ['overwritten', 'POST', { policy: 'path "secret/*" { capabilities = ["read"] }' }],
  ])('whose policy was %s is reported before any run fails, and repaired', async (_what, method, body) => {
    const kube = await Cluster.with(OWN_AUTH_PATH);
    kube.openbao.request(method, 'sys/policies/acl/openbao-operator-backup', body);
    await kube.maintain();
    expect(kube.condition('BackupReady')).toBe('False PolicyMissing');
    expect(kube.advice()).toMatchObject([{ commands: [GIVE_TOKEN] }]);
    await kube.giveToken();
    expect(await kube.backUp()).toBeUndefined();
  });

  describe('that fails for a cause that the operator cannot read', () => {
    async function refused(): Promise<Cluster> {
      const kube = await Cluster.with('jwt', {}, { released: true });
      kube.openbao.request('DELETE', 'sys/policies/acl/openbao-operator-backup');
      expect(await kube.backUp()).toBe('server-forbidden');
      expect(kube.condition('BackupLogin')).toBe('False PolicyMissing');
      await kube.maintain();
      await kube.run(2);
      expect(kube.condition('BackupReady')).toBe('False PolicyMissing');
      return kube;
    }

    test('counts as refused until a Job has logged in', async () => {
      const kube = await refused();
      const policy = 'path "sys/storage/raft/snapshot" { capabilities = ["read"] }';
      kube.openbao.request('POST', 'sys/policies/acl/openbao-operator-backup', { policy });
      await kube.run(4);
      expect(kube.condition('BackupReady')).toBe('True Ready');
    });

    test('is repaired with the token that status asks for', async () => {
      const kube = await refused();
      expect(kube.advice()).toMatchObject([{ commands: [GIVE_TOKEN] }]);
      await kube.giveToken();
      expect(kube.condition('BackupReady')).toBe('True Ready');
      expect(await kube.backUp()).toBeUndefined();
    });
  });

  test('by a static token shows its end from two weeks before', async () => {
    const kube = await new Cluster().start();
    const notesWith = async (options: object): Promise<string[]> => {
      const made = kube.openbao.request('POST', 'auth/token/create', {
        policies: ['openbao-operator-restore'],
        ...options,
      });
      const { auth } = made.body as { readonly auth: { readonly client_token: string } };
      kube.api.patch(Secret, { namespace: 'team', name: 'logins' }, { data: { token: btoa(auth.client_token) } });
      expect(await kube.backUp()).toBeUndefined();
      return kube
        .advice('hints')
        .map(({ says }) => says)
        .filter((says) => says.includes('token'));
    };
    kube.change({ backup: { schedule: '0 3 * * *' } });
    await kube.run(1);
    expect(await notesWith({ ttl: '48h' })).toEqual([expect.stringMatching(/token .* expires at .* Secret logins/)]);
    expect(await notesWith({ ttl: '768h' })).toEqual([]);
    expect(await notesWith({ period: '1h' })).toEqual([expect.stringContaining('before the next one')]);
    expect(await notesWith({ period: '168h' })).toEqual([]);
  });
});

describe('the token of an administrator', () => {
  test('brings back all policies after a purge, which is not reported as a fault of the network', async () => {
    const kube = await Cluster.with('jwt');
    const before = POLICIES.map((path) => kube.openbao.read(path));
    for (const path of POLICIES) kube.openbao.request('DELETE', path);
    await kube.maintain();
    await kube.run(2);
    expect(kube.condition('OperatorAccess')).toBe('False RightsMissing');
    expect(kube.advice()[0]).toMatchObject({ commands: [GIVE_TOKEN] });
    await kube.giveToken();
    expect(kube.condition('OperatorAccess')).toBe('True LoggedIn');
    expect(POLICIES.map((path) => kube.openbao.read(path))).toEqual(before);
    expect(await kube.backUp()).toBeUndefined();
    expect(kube.cluster.status?.backup?.loginPath).toBe('jwt');
  });

  const RECOVERY_ROLE = 'auth/openbao-operator-recovery/role/recovery';

  test.each([
    ['sys/policies/acl/openbao-operator-restore', 'False RightsMissing'],
    ['sys/policies/acl/openbao-operator-recovery', 'False RightsMissing'],
    ['auth/openbao-operator/role/restore', 'False RightsMissing'],
    [RECOVERY_ROLE, 'False RightsMissing'],
    ['sys/policies/acl/openbao-operator-rotation', 'True LoggedIn'],
    ['sys/auth/openbao-operator-recovery', 'True LoggedIn'],
    [`sys/auth/${OWN_AUTH_PATH}`, 'True LoggedIn'],
  ])('brings back %s, without which OperatorAccess is %s', async (path, access) => {
    const kube = await Cluster.with(OWN_AUTH_PATH);
    const all = () =>
      [...POLICIES, RECOVERY_ROLE, 'auth/openbao-operator/role/restore', `auth/${OWN_AUTH_PATH}/role/backup`].map(
        (one) => kube.openbao.read(one),
      );
    const before = all();
    kube.openbao.request('DELETE', path);
    await kube.maintain();
    expect(kube.condition('OperatorAccess')).toBe(access);
    await kube.giveToken();
    await kube.maintain();
    expect(all()).toEqual(before);
    expect(kube.advice()).not.toContainEqual(expect.objectContaining({ commands: [GIVE_TOKEN] }));
  });

  test('that does not work is named beside the fault, and kept', async () => {
    const kube = await Cluster.with(OWN_AUTH_PATH);
    kube.openbao.request('DELETE', `auth/${OWN_AUTH_PATH}/role/backup`);
    await kube.maintain();
    await kube.giveToken('s.expired');
    expect(kube.condition('OperatorAccess')).toBe('True LoggedIn');
    expect(kube.advice()[0]?.says).toMatch(/no role backup.*Secret bao-admin-token: its token cannot/);
    expect(kube.get(Secret, 'bao-admin-token')).toBeDefined();
  });

  test('is left alone while nothing is missing, and if it is older than the fault', async () => {
    const kube = await Cluster.with(OWN_AUTH_PATH);
    await kube.giveToken();
    await kube.maintain();
    await kube.pass(3_600_000);
    kube.openbao.request('DELETE', 'sys/policies/acl/openbao-operator-restore');
    await kube.maintain();
    expect(kube.condition('OperatorAccess')).toBe('False RightsMissing');
    expect(kube.get(Secret, 'bao-admin-token')).toBeDefined();
  });
});

test('in data of an earlier release, the operator tries only once to read its policies', async () => {
  const kube = await Cluster.with('jwt', {}, { released: true });
  const asked: string[] = [];
  kube.openbao.intercept = ({ path }) => void asked.push(path);
  await kube.maintain();
  expect(asked).toContain('auth/jwt/role/backup');
  expect(asked.filter((path) => path.startsWith('sys/policies/'))).toEqual([]);
  expect(kube.condition('OperatorAccess')).toBe('True LoggedIn');
});
