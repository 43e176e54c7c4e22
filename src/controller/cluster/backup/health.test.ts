import { describe, expect, test } from '@jest/globals';
import { merge, SMALLEST } from '../../../api/testing/examples.ts';
import type { BackupStatus } from '../../../health/history.ts';
import { LIST_BACKUPS } from '../../../health/losses.ts';
import { TARGET, targetUrl } from '../../../health/target.ts';
import { CronJob, Job, KubeEvent, Pod, Secret } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { type Component, labelsOf } from '../../../model/names.ts';
import { PATHS } from '../../../model/server-pod.ts';
import { digestOf } from '../../../seal-keys/keys.ts';
import { contextOf } from '../../model/context.ts';
import { endJob } from '../../testing/end-job.ts';
import { OperatorFixture } from '../../testing/operator-fixture.ts';

const KEY = digestOf(Buffer.from('key'));

/** The backup of an hour, as the executor reports it. */
const made = (hour: number, more: object = {}) => ({
  key: `team/bao/20261218T0${hour}0000.000Z-scheduled-0a1b2c3d.snap`,
  kind: 'scheduled',
  bytes: 1,
  started: `2026-12-18T0${hour}:00:00Z`,
  finished: `2026-12-18T0${hour}:00:05Z`,
  sha256: 'ab',
  provenBy: 'crc32',
  sealKeyId: KEY,
  origin: 'cluster-bao',
  ...more,
});

/** A report of a bucket with the backups of these hours, newest first. */
const bucket = (hours: readonly number[], inventory: object = {}) => ({
  inventory: { count: hours.length, bytes: hours.length, ...inventory },
  recent: hours.map((hour) => made(hour)),
});

/** A cluster with rehearsals that serves, and a clock that moves. */
class Fixture {
  readonly kube = new OperatorFixture();
  readonly events: string[] = [];
  #now = this.kube.operator.now();
  #jobs = 0;

  /** One whose bucket has the backups of 3, 2 and 1 o'clock. */
  static async start(latest: object = {}): Promise<Fixture> {
    const fixture = new Fixture();
    const { kube, events } = fixture;
    const record = (_object: unknown, { reason }: { readonly reason: string }) => events.push(reason);
    Object.assign(kube.operator, { events: { record }, now: () => fixture.#now });
    kube.putSealKey('bao');
    kube.putCluster('bao', merge(SMALLEST.spec, { backup: { rehearsal: {} } }), { initialized: true });
    for (const ordinal of [0, 1, 2]) kube.putVolume('bao', `bao-${ordinal}`);
    await kube.reconcile('bao');
    for (const ordinal of [0, 1, 2]) kube.putMember('bao', `bao-${ordinal}`, { ready: true });
    await fixture.run('backup', { backup: made(3, latest), ...bucket([3, 2, 1]) });
    kube.delete(Job, 'bao-inventory');
    return fixture;
  }

  get status(): BackupStatus {
    return this.kube.get(OpenBaoClusters, 'bao')?.status?.backup ?? {};
  }

  condition(wanted: string): string {
    const { conditions = [] } = this.kube.get(OpenBaoClusters, 'bao')?.status ?? {};
    const { status = '', reason = '', message = '' } = conditions.find(({ type }) => type === wanted) ?? {};
    return `${status} ${reason}: ${message}`;
  }

  /** Reconciles after some minutes. */
  async after(minutes: number): Promise<void> {
    const { kube } = this;
    this.#now = new Date(this.#now.getTime() + minutes * 60_000);
    const { metadata } = kube.get(OpenBaoClusters, 'bao') ?? {};
    if (metadata !== undefined) kube.operator.maintenanceSchedule.record(metadata, this.#now, 3_600_000);
    await kube.reconcile('bao');
  }

  async change(patch: object): Promise<void> {
    this.kube.put(OpenBaoClusters, merge(this.kube.get(OpenBaoClusters, 'bao'), patch) as never);
    await this.after(0);
  }

  /** Starts a Job now, as a CronJob does. */
  begin(component: Component): string {
    const name = `job-${(this.#jobs += 1)}`;
    const cluster = this.kube.get(OpenBaoClusters, 'bao') as never;
    const { backup } = contextOf(this.kube.operator, cluster, new AbortController().signal).spec;
    const time = this.#now.toISOString();
    const metadata = {
      name,
      labels: labelsOf('bao', component),
      creationTimestamp: time,
      annotations: { [TARGET]: backup ? targetUrl(backup.target) : '' },
      ownerReferences: [{ apiVersion: 'v1', kind: 'OpenBaoCluster', name: 'bao', uid: 'cluster-bao' }],
    };
    this.kube.put(Job, { metadata, spec: { template: {} }, status: { startTime: time } });
    return name;
  }

  async run(component: Component, report: object | string): Promise<void> {
    endJob(this.kube, this.begin(component), report);
    await this.after(1);
  }

  /** Waits for the next listing, and ends it with a report. */
  async list(report: object | string, meanwhile?: () => Promise<void>, minutes = 66): Promise<void> {
    await this.after(minutes);
    const job = this.kube.get(Job, 'bao-inventory');
    expect(job?.spec?.template.spec?.containers[0]?.args).toEqual(['list']);
    const metadata = {
      ...job?.metadata,
      uid: `listing-${(this.#jobs += 1)}`,
      creationTimestamp: this.#now.toISOString(),
    };
    this.kube.put(Job, { ...job, metadata } as never);
    await meanwhile?.();
    endJob(this.kube, 'bao-inventory', report);
    await this.after(1);
    this.kube.delete(Job, 'bao-inventory');
  }
}

const rehearsed = (hour: number, more: object = {}) => ({
  rehearsal: {
    key: made(hour).key,
    made: made(hour).started,
    finished: '2026-12-18T10:00:00Z',
    level: 4,
    seconds: 9,
    ...more,
  },
});

describe.each([
  ['running', {}],
  ['paused', { paused: true }],
  ['stalled', { tls: { secretRef: { name: 'typo' } } }],
])('a %s cluster', (_mode, spec) => {
  test.each<[string, object, (kube: OperatorFixture) => unknown, RegExp]>([
    ['is deleted', {}, (kube) => kube.delete(Secret, 'bao-unseal-key'), /has none.*Restart no member/],
    ['is replaced', {}, (kube) => kube.putSealKey('bao', 'other'), /needs seal key.*Restart no member/],
    ['of the root key is gone', { rootSealKeyId: 'old' }, () => undefined, /needs seal key old.*previous_key/],
  ])('REH-4: is not healthy if the seal key %s', async (_what, latest, lose, message) => {
    const bao = await Fixture.start(latest);
    await bao.change({ spec });
    lose(bao.kube);
    await bao.after(1);
    expect(bao.condition('BackupHealthy')).toMatch(/^False SealKeyMissing/);
    expect(bao.condition('BackupHealthy')).toMatch(message);
    expect(bao.condition('BackupRestorable')).toBe(bao.condition('BackupHealthy'));
  });
});

test('the status names the Secrets that are unusable, until they are fixed', async () => {
  const bao = await Fixture.start();
  const unusable = async () => {
    await bao.after(1);
    return bao.kube.get(OpenBaoClusters, 'bao')?.status?.unusableSecrets;
  };
  const sealKey = { field: 'spec.unseal', name: 'bao-unseal-key' };
  bao.kube.delete(Secret, sealKey.name);
  expect(await unusable()).toEqual([{ ...sealKey, exists: false, missingKeys: ['key'] }]);
  bao.kube.putSealKey('bao', 'other');
  expect(await unusable()).toEqual([{ ...sealKey, exists: true }]);
  bao.kube.putSealKey('bao');
  expect(await unusable()).toBeUndefined();
  bao.kube.put(Secret, { metadata: { name: 's3' }, stringData: { accessKeyId: 'id' } });
  await bao.change({ spec: { backup: { target: { credentialsSecretRef: { name: 's3' } } } } });
  const field = 'spec.backup.target.credentialsSecretRef';
  expect(await unusable()).toEqual([{ field, name: 's3', exists: true, missingKeys: ['secretAccessKey'] }]);
});

describe('a listing starts at once, and only once,', () => {
  const failed = (code: string) => (bao: Fixture) =>
    bao.run('restore', { failure: { code, exitCode: 25, message: 'no' } });
  const requested = (minutes: number) => (bao: Fixture) => {
    const time = new Date(bao.kube.operator.now().getTime() + minutes * 60_000).toISOString();
    return bao.change({ metadata: { annotations: { [LIST_BACKUPS]: time } } });
  };

  const restarted = async (bao: Fixture) => {
    await bao.after(1);
    Object.assign(bao.kube.operator, { started: bao.kube.operator.now() });
    expect(await bao.kube.reconcile('bao')).toBeLessThanOrEqual(3 * 60_000);
    await bao.after(3);
  };

  test.each([
    ['the operator has started again', restarted],
    ['a restore finds no backup', failed('object-missing')],
    ['a restore finds no bucket', failed('bucket-missing')],
    ['the annotation requests it', requested(0)],
  ])('when %s', async (_what, find) => {
    const bao = await Fixture.start();
    await find(bao);
    expect(bao.kube.get(Job, 'bao-inventory')).toBeDefined();
    await bao.list(bucket([]), undefined, 0);
    expect(bao.condition('BackupHealthy')).toMatch(/^False BackupMissing/);
    await bao.after(1);
    expect(bao.kube.get(Job, 'bao-inventory')).toBeUndefined();
  });

  test.each([
    ['a restore fails for another reason', failed('login-refused')],
    ['the annotation has a time in the future', requested(60)],
  ])('but not when %s', async (_what, find) => {
    const bao = await Fixture.start();
    await find(bao);
    expect(bao.kube.get(Job, 'bao-inventory')).toBeUndefined();
  });
});

describe('the bucket', () => {
  test('is listed once in 65 minutes, and an empty one is red until the backups are back', async () => {
    const bao = await Fixture.start();
    await bao.after(60);
    expect(bao.kube.get(Job, 'bao-inventory')).toBeUndefined();
    await bao.list(bucket([]));
    expect(bao.condition('BackupHealthy')).toMatch(`False BackupMissing: ${made(3).key} is gone`);
    expect(bao.status).toMatchObject({ count: 0, recent: [], lastLoss: { count: 3 } });
    expect(bao.status.lastSuccess).toBeUndefined();
    expect(bao.events).toContain('BackupsVanished');
    await bao.after(60);
    expect(bao.kube.get(Job, 'bao-inventory')).toBeUndefined();
    await bao.list(bucket([3, 2, 1]));
    expect(bao.condition('BackupHealthy')).toMatch(/^True Proven/);
  });

  test.each([
    ['an old backup is pruned', bucket([3, 2]), /^True Proven/, 3],
    ['the latest is deleted', bucket([2, 1]), /^False BackupMissing/, 2],
    ['the latest has lost its manifest', bucket([2, 1], { unusable: made(3).key }), /^False BackupDamaged/, 2],
    ['a newer one has replaced it', bucket([4]), /^True Proven/, 4],
  ])('is judged by its latest backup when %s', async (_what, report, health, latest) => {
    const bao = await Fixture.start();
    await bao.list(report);
    expect(bao.condition('BackupHealthy')).toMatch(health);
    expect(bao.status.lastSuccess?.key).toBe(made(latest).key);
    expect(bao.events).toContain('BackupsVanished');
  });

  test.each([
    ['bucket-missing', /^False BackupMissing/],
    ['store-unreachable', /^True Proven/],
  ])('that fails with %s is not ready', async (code, health) => {
    const bao = await Fixture.start();
    await bao.list({ failure: { code, exitCode: 20, message: 'no' } });
    expect(bao.condition('BackupReady')).toMatch(/^False TargetNotUsable/);
    expect(bao.condition('BackupHealthy')).toMatch(health);
  });

  test('KEY-2: is intact after a prune elsewhere, and not after another deletion', async () => {
    const bao = await Fixture.start();
    await bao.list(bucket([3, 2, 1], { pruned: 0 }));
    await bao.list(bucket([3], { pruned: 2 }));
    await bao.run('backup', { backup: made(4), ...bucket([4, 3], { pruned: 2, deleted: 0 }) });
    expect(bao.events).not.toContain('BackupsVanished');
    expect(bao.status.lastLoss).toBeUndefined();
    await bao.list(bucket([4], { pruned: 2, versioned: true }));
    expect(bao.condition('BackupsIntact')).toMatch(/^False Vanished: 1 backup.*\nkubectl openbao restore .* --as-of=/);
  });

  test('is not listed again with credentials that may not', async () => {
    const bao = await Fixture.start();
    await bao.list({ failure: { code: 'store-forbidden', exitCode: 22, message: 'no' } });
    await bao.after(200);
    expect(bao.kube.get(Job, 'bao-inventory')).toBeUndefined();
    expect(bao.condition('BackupHealthy')).toMatch(/^True Proven/);
  });

  test('is not judged by a listing that a backup has overtaken', async () => {
    const bao = await Fixture.start();
    await bao.list(bucket([3, 2, 1]), () => bao.run('backup', { backup: made(4), ...bucket([4, 3, 2, 1]) }));
    expect(bao.condition('BackupHealthy')).toMatch(`True Proven: latest verified backup: ${made(4).key}`);
    expect(bao.events).not.toContain('BackupsVanished');
  });

  test.each([
    [{ deleted: 0 }, true],
    [{ deleted: 3 }, false],
    [{}, false],
  ])('with one backup left after a run that reports %j has lost some: %s', async (inventory, isLoss) => {
    const bao = await Fixture.start();
    await bao.run('backup', { backup: made(4), ...bucket([4], inventory) });
    expect(bao.events.includes('BackupsVanished')).toBe(isLoss);
    expect(bao.condition('BackupHealthy')).toMatch(/^True Proven/);
  });
});

describe.each([
  ['truncated', JSON.stringify(bucket([4])).slice(20), /truncated its report.*sidecar injection/],
  ['missing', '', /left no report.*Run it again/],
])('a report that is %s', (_what, text, message) => {
  test('is no healthy backup, until the next one is reported', async () => {
    const bao = await Fixture.start();
    bao.events.length = 0;
    await bao.run('backup', text);
    expect(bao.condition('BackupHealthy')).toMatch(/^False LastRunFailed/);
    expect(bao.condition('BackupHealthy')).toMatch(message);
    expect(bao.events).toEqual(['BackupFailed']);
    await bao.run('backup', { backup: made(5), ...bucket([5, 4, 3, 2, 1]) });
    expect(bao.condition('BackupHealthy')).toMatch(/^True Proven/);
  });

  test('is no listing', async () => {
    const bao = await Fixture.start();
    const { listedTime } = bao.status;
    await bao.list(text);
    expect(bao.condition('BackupReady')).toMatch(/^False TargetNotUsable: cannot list/);
    expect(bao.condition('BackupReady')).toMatch(message);
    expect(bao.status.listedTime).toBe(listedTime);
  });

  test('is no successful rehearsal', async () => {
    const bao = await Fixture.start();
    await bao.run('rehearsal', rehearsed(3));
    await bao.run('rehearsal', text);
    expect(bao.condition('BackupRestorable')).toMatch(/^False RehearsalFailed/);
  });
});

test.each<[string, (bao: Fixture) => unknown]>([
  ['is missing', (bao) => bao.kube.delete(CronJob, 'bao-backup')],
  ['has another schedule than', (bao) => bao.change({ spec: { backup: { schedule: '7 * * * *' } } })],
  ['has another target than', (bao) => bao.change({ spec: { backup: { target: { pathPrefix: 'moved' } } } })],
  ['has another login than', (bao) => bao.change({ spec: { backup: { jwtAuthRole: 'other' } } })],
  ['has another login than', (bao) => bao.change({ spec: { backup: { authPath: 'other' } } })],
  ['has another retention than', (bao) => bao.change({ spec: { backup: { retention: { maxCount: 999 } } } })],
])('backups of a paused cluster are not ready if the CronJob %s (%#)', async (problem, change) => {
  const bao = await Fixture.start();
  await bao.change({ spec: { paused: true } });
  expect(bao.condition('BackupReady')).not.toMatch(/^False/);
  await change(bao);
  await bao.after(1);
  expect(bao.condition('BackupReady')).toMatch(`False NotApplied: CronJob bao-backup ${problem}`);
  await bao.change({ spec: { paused: false } });
  expect(bao.condition('BackupReady')).not.toMatch(/^False/);
});

test('a previous seal key counts only if the Secret has it, also in a paused cluster', async () => {
  const bao = await Fixture.start({ rootSealKeyId: 'old' });
  const config = { previous_key_id: 'old', previous_key: `file://${PATHS.unseal}/previous` };
  await bao.change({ spec: { paused: true, unseal: { config } } });
  expect(bao.condition('BackupHealthy')).toMatch(/^False SealKeyMissing.*needs seal key old/);
  bao.kube.put(Secret, { metadata: { name: 'bao-unseal-key' }, stringData: { key: 'key', previous: 'old' } });
  await bao.after(1);
  expect(bao.condition('BackupHealthy')).toMatch(/^True Proven/);
});

describe('a rehearsal', () => {
  const failure = { code: 'snapshot-unproven', exitCode: 30, message: 'is cut off' };

  test.each([
    ['names', rehearsed(2, { damaged: [made(3).key] })],
    ['only fails at', {}],
  ])('that %s a damaged backup ends its being verified, also after a listing', async (_what, report) => {
    const bao = await Fixture.start();
    await bao.run('rehearsal', { ...report, failure });
    await bao.list(bucket([3, 2, 1]));
    expect(bao.condition('BackupHealthy')).toMatch(`False BackupDamaged: ${made(3).key}`);
    expect(bao.status.lastSuccess?.key).toBe(made(2).key);
    await bao.run('backup', { backup: made(4), ...bucket([4, 3, 2, 1]) });
    expect(bao.condition('BackupHealthy')).toMatch(/^True Proven/);
    expect(bao.status.recent?.map(({ key }) => key)).not.toContain(made(3).key);
  });

  test('that finds no backup corrects the history, by a listing if its report has no inventory', async () => {
    const none = { failure: { code: 'object-missing', exitCode: 25, message: 'there is no backup' } };
    const bao = await Fixture.start();
    const unlisted = await Fixture.start();
    await bao.run('rehearsal', { ...none, inventory: { count: 0, bytes: 0 } });
    expect(bao.condition('BackupHealthy')).toMatch(/^False BackupMissing/);
    await unlisted.run('rehearsal', none);
    expect(unlisted.kube.get(Job, 'bao-inventory')).toBeDefined();
  });

  test('names what it did not try', async () => {
    const bao = await Fixture.start();
    await bao.run('rehearsal', rehearsed(3, { notTried: ['audit devices'] }));
    expect(bao.condition('BackupRestorable')).toMatch(/^True Opened.*Not tried: audit devices$/);
  });

  test.each([true, false])('whose pod was ended to yield has not failed (suspended: %s)', async (suspend) => {
    const bao = await Fixture.start();
    const name = bao.begin('rehearsal');
    const job = bao.kube.get(Job, name);
    endJob(bao.kube, name, { failure: { code: 'interrupted', exitCode: 143, message: 'SIGTERM' } });
    bao.kube.put(Job, merge(job, { spec: { suspend } }) as never);
    const metadata = { deletionTimestamp: job?.status?.startTime };
    bao.kube.put(Pod, merge(bao.kube.get(Pod, `${name}-pod`), { metadata }) as never);
    await bao.after(0);
    expect(bao.condition('BackupRestorable')).toMatch(/^Unknown NotRehearsed/);
  });
});

test('a quota that refuses the pod of a backup is quoted, and backups are not ready', async () => {
  const bao = await Fixture.start();
  const name = bao.begin('backup');
  const rehearsal = bao.begin('rehearsal');
  const note = `Error creating: pods "${name}-x1" is forbidden: failed quota: q: must specify limits.cpu`;
  const metadata = { name: 'event', creationTimestamp: bao.kube.operator.now().toISOString() };
  const regarding = { kind: 'Job', name, uid: bao.kube.get(Job, name)?.metadata.uid };
  bao.kube.put(KubeEvent, { metadata, note, reason: 'FailedCreate', regarding });
  await bao.after(3);
  await bao.after(0);
  const why = `Job ${name} has not started: its pod is forbidden: failed quota: q: must specify limits.cpu`;
  expect(bao.condition('BackupReady')).toBe(`False PodStuck: ${why}`);
  expect(bao.condition('BackupRestorable')).toBe(
    `False PodStuck: Job ${rehearsal} is suspended to make room for a backup. ${why}`,
  );
});

test.each([
  ['accepted', (key: string) => ({ metadata: { annotations: { 'openbao.org/accepted-backup': key } } })],
  ['restored', () => ({ status: { clusterId: '99999999-0000' } })],
])('the backups of a predecessor are pointed out until one is %s', async (_how, decide) => {
  const bao = await Fixture.start();
  const newest = made(0).key.replace('0a1b2c3d', '99999999');
  const predecessor = { count: 8, newest, finished: made(0).finished };
  for (const hour of [4, 5]) await bao.run('backup', { backup: made(hour), ...bucket([hour], { predecessor }) });
  await bao.list(bucket([5]));
  expect(bao.condition('PredecessorBackups')).toMatch(
    /^True Undecided.*8 backup.*\n.*gives up:\n- .*\n.*openbao restore bao .*\nOr, to keep.*\n.*annotate/,
  );
  expect(bao.events.filter((reason) => reason === 'PredecessorFound')).toHaveLength(1);
  // It may be left over from a hold of the lost cluster.
  await bao.change({ metadata: { annotations: { 'openbao.org/accepted-backup': newest } } });
  expect(bao.condition('PredecessorBackups')).toMatch(`accepted-backup=${made(5).key}`);
  await bao.change(decide(made(5).key));
  expect(bao.condition('PredecessorBackups')).toMatch(/^False Settled/);
});

test('of several predecessors none is suggested, and the restore of any one settles them', async () => {
  const bao = await Fixture.start();
  await bao.change({ status: { clusterId: '0a1b2c3d-0000' } });
  const newest = made(0).key.replace('0a1b2c3d', '99999999');
  const predecessor = { count: 8, newest, finished: made(0).finished, clusters: 2 };
  await bao.run('backup', { backup: made(4, { kind: 'pre-restore' }), ...bucket([4], { predecessor }) });
  expect(bao.condition('PredecessorBackups')).toMatch(
    /^True .*several.*\n.*gives up:\n- .*\n.*restore bao --wait --namespace=\w+\n/,
  );
  await bao.change({ status: { clusterId: '88888888-0000' } });
  expect(bao.condition('PredecessorBackups')).toMatch(/^False Settled/);
});

describe('a cluster that has no backup yet', () => {
  const recent = [made(2, { origin: 'deleted' }), made(1, { origin: undefined })];
  const listed = async (clusterId: string, inventory: object = {}): Promise<string> => {
    const bao = await Fixture.start();
    await bao.change({ status: { clusterId }, spec: { backup: { target: { pathPrefix: 'old' } } } });
    await bao.list({ ...bucket([2, 1], inventory), recent });
    return bao.condition('PredecessorBackups');
  };

  test('points out its predecessor before the first backup', async () => {
    expect(await listed('99999999-0000')).toMatch(
      new RegExp(`^True Undecided.*2 backup.*\n.*restore bao --backup=${made(2).key} --wait .*\nOr.*\n.*backup bao`),
    );
  });

  test('has no predecessor if it has the same data', async () => {
    expect(await listed('0a1b2c3d-0000')).not.toMatch(/^True/);
  });

  test('suggests no key if it has two predecessors', async () => {
    const newest = made(0).key.replace('0a1b2c3d', '88888888');
    const predecessor = { count: 1, newest, finished: made(0).finished };
    expect(await listed('99999999-0000', { predecessor })).toMatch(/restore bao --wait --namespace=\w+\n/);
  });
});
