import { describe, expect, test } from '@jest/globals';
import { merge } from '../../../api/testing/examples.ts';
import { ConfigMap, Job, PersistentVolumeClaim, Secret, StatefulSet } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { OpenBaoRestores } from '../../../model/restores.ts';
import { dataOfKeys, RETIRED_PREFIX } from '../../../seal-keys/key-file.ts';
import { digestOf, LOADED } from '../../../seal-keys/keys.ts';
import { SET_UP } from '../../model/volumes.ts';
import { reconcileRestore } from '../../restore/reconcile.ts';
import { afterEachWrite, OperatorFixture } from '../../testing/operator-fixture.ts';
import { PLACEHOLDER_MOUNT } from './placeholder.ts';
import { PLACEHOLDER } from './state.ts';
import { BACKUP, change, chooseEmptyStart, find, KEY, searched, serve, SPEC, started } from './testing/searches.ts';
import { CHOSEN_BACKUP, condition, expectWaiting, failure, kinds, reason } from './testing/waiting.ts';

const UNUSED = { ...failure('object-missing'), unused: true };
const INITIALIZE = { initFrom: { ifNone: 'Initialize' } };

/** A cluster whose OpenBaoRestore has reached a phase. */
async function restoring(phase: string): Promise<OperatorFixture> {
  const kube = await started();
  await kube.reconcile('bao');
  const completionTime = kube.operator.now().toISOString();
  const status = { phase, message: 'the cause', key: KEY, audit: { devices: [] }, completionTime };
  kube.put(OpenBaoRestores, { ...kube.get(OpenBaoRestores, 'bao-init'), status } as never);
  return kube;
}

describe('INIT-1: a new cluster waits, and continues by itself', () => {
  test.each([{}, INITIALIZE])('for the seal key, with %j', async (spec) => {
    const kube = await searched(undefined, spec, null);
    expectWaiting(kube, 'SealKeyMissing', 'kubectl openbao seal-key load FILE');
    expect(kube.get(Secret, 'bao-unseal-key')).toBeUndefined();
    expect(kube.get(OpenBaoClusters, 'bao')?.status?.initFrom).toMatchObject({
      backup: KEY,
      sealKeyIds: [BACKUP.sealKeyId],
    });
    kube.putSealKey('bao', 'wrong');
    await find(kube);
    expectWaiting(
      kube,
      'WrongSealKey',
      `needs seal key ${BACKUP.sealKeyId}, but Secret bao-unseal-key has ${digestOf('wrong')}`,
    );
    kube.putSealKey('bao');
    await find(kube);
    expect(kube.get(StatefulSet, 'bao')?.spec?.replicas).toBe(1);
  });

  test('for the key of the root key', async () => {
    expectWaiting(
      await searched({ verified: { ...BACKUP, rootSealKeyId: 'earlier' } }),
      'WrongSealKey',
      'needs seal key earlier,',
    );
  });

  test('for the credentials, and names the missing key too', async () => {
    const kube = new OperatorFixture();
    kube.putCluster('bao', merge(SPEC, { backup: { target: { credentialsSecretRef: { name: 's3' } } } }));
    await kube.reconcile('bao');
    expectWaiting(kube, 'SourceUnusable', 'Secret s3 does not exist');
    expect(condition(kube)?.message).toContain('seal-key load');
    expect(kube.get(Job, 'bao-find')).toBeUndefined();
    kube.put(Secret, { metadata: { name: 's3' }, stringData: { accessKeyId: 'a', secretAccessKey: 'b' } });
    await find(kube);
    expect(reason(kube)).toBe('SealKeyMissing');
  });

  test('for a store that is unreachable, without ending the alert between attempts', async () => {
    const kube = await searched(failure('store-unreachable'));
    kube.later(6);
    await kube.reconcile('bao');
    expect(kube.get(Job, 'bao-find')).toBeUndefined();
    await kube.reconcile('bao');
    expect(condition(kube)).toMatchObject({
      reason: 'SourceUnusable',
      message: expect.stringContaining('store-unreachable'),
    });
    expect(condition(kube, 'Stalled')).toMatchObject({ status: 'True', reason: 'InitBlocked' });
    // The first member starts, since its disk may be a kept one. No client reaches it.
    expect(kinds(kube).filter((name) => /^(Service|CronJob)/.test(name))).toEqual(['Service team/bao-internal']);
    await find(kube);
    expect(reason(kube)).toBe('Restoring');
  });

  test.each(['older.snap', undefined])('for a choice after a later restore of %s', async (restored) => {
    const doubt = { reason: 'Restored', alternative: restored } as const;
    const kube = await searched({ verified: { ...BACKUP, doubt, discarded: { restored } } });
    expectWaiting(kube, 'SourceUnusable', `${CHOSEN_BACKUP}=${restored ?? 'KEY'}`);
    change(kube, { metadata: { annotations: { [CHOSEN_BACKUP]: KEY } } });
    await find(kube);
    expect(reason(kube)).toBe('Restoring');
  });

  test.each([
    [{ product: 'vault' }, 'was made by Vault'],
    [{ sealType: 'shamir', sealKeyId: undefined }, 'needs the shamir seal, but the servers have the static seal'],
  ])('with a backup of %j, and starts no member', async (facts, cause) => {
    expectWaiting(await searched({ verified: { ...BACKUP, ...facts } }), 'SourceUnusable', cause);
  });

  test('with the newest backup of its own version, if a later one has made the latest', async () => {
    const earlierVersions = ['2.7.0', '2.6.2', '2.5.0'].map((version) => ({ version, key: `of-${version}.snap` }));
    const kube = await searched(
      { verified: { ...BACKUP, openbaoVersion: '2.7.1', earlierVersions } },
      { version: '2.6.2' },
    );
    expectWaiting(kube, 'VersionTooOld', 'init-from-cluster-bao=of-2.6.2.snap');
  });

  test('for a version that can read the backup', async () => {
    const newer = { verified: { ...BACKUP, openbaoVersion: '2.7.1' } };
    const kube = await searched(newer, { version: '2.6.2' });
    expectWaiting(kube, 'VersionTooOld', 'Raise it to 2.7.1');
    change(kube, { spec: { version: '2.7.1' } });
    await find(kube, newer);
    expect(kube.get(StatefulSet, 'bao')?.spec?.template.spec?.containers[0]?.image).toContain('2.7.1');
  });
});

describe('INIT-3: a cluster starts empty only if asked to, and only if there never was a backup', () => {
  const COPIES = { ...INITIALIZE, backup: { copies: [{ name: 'offsite', target: { bucket: 'other' } }] } };

  test('by default it waits', async () => {
    expectWaiting(await searched(UNUSED, {}, null), 'NoBackup', 'ifNone: Initialize');
  });

  test('with ifNone Initialize it gets a key and an administrator', async () => {
    const kube = await searched(UNUSED, INITIALIZE, null);
    const read = () => Promise.resolve({ issuer: 'https://issuer', keys: ['key'], kubernetesCa: 'CA' });
    Object.assign(kube.operator, { tokenIssuer: { read } });
    await kube.reconcile('bao');
    expect(condition(kube)).toMatchObject({ status: 'True', reason: 'StartedEmpty' });
    expect(kinds(kube)).toEqual(
      expect.arrayContaining(['Secret team/bao-admin', 'Secret team/bao-unseal-key', 'StatefulSet team/bao']),
    );
  });

  test.each([
    'store-unreachable',
    'store-forbidden',
    'bucket-missing',
    'snapshot-unproven',
    'object-missing',
    'config',
  ])('it waits after %s', async (code) => {
    const kube = await searched(failure(code), INITIALIZE, null);
    expectWaiting(kube, 'SourceUnusable', code);
    expect(kube.get(Secret, 'bao-unseal-key')).toBeUndefined();
  });

  test.each([
    ['a wrong region', {}, false],
    ['several candidates', { ambiguous: true }, true],
  ])('after %s, a choice of the backup is offered only if it can help', async (_cause, more, isOffered) => {
    const kube = await searched({ ...failure('config'), ...more });
    expect(condition(kube)?.message.includes(`${CHOSEN_BACKUP}=KEY`)).toBe(isOffered);
    expect(kube.get(OpenBaoClusters, 'bao')?.status?.initFrom?.awaitsChoice ?? false).toBe(isOffered);
  });

  test.each([
    [{ verified: BACKUP }, `copy offsite has ${KEY}`],
    [failure('store-unreachable'), 'copy offsite: it is store-unreachable'],
  ])('it waits if a copy reports %j', async (report, message) => {
    const kube = await searched(UNUSED, COPIES, null);
    expect(reason(kube)).toBe('Searching');
    await find(kube, report, 'bao-find-1');
    expectWaiting(kube, 'SourceUnusable', message);
  });

  test('it waits if a saved key was loaded, until the user removes that mark', async () => {
    const kube = new OperatorFixture();
    kube.putCluster('bao', merge(SPEC, INITIALIZE));
    kube.put(Secret, merge(kube.putSealKey('bao'), { metadata: { annotations: { [LOADED]: 'now' } } }) as never);
    await find(kube, UNUSED);
    expectWaiting(kube, 'NoBackup', `${LOADED}-`);
    kube.putSealKey('bao');
    await kube.reconcile('bao');
    expect(reason(kube)).toBe('StartedEmpty');
  });

  test('it starts if the copies are unused too', async () => {
    const kube = await searched(UNUSED, COPIES, null);
    await find(kube, UNUSED, 'bao-find-1');
    expect(reason(kube)).toBe('StartedEmpty');
  });
});

describe('a source that has stayed in Git', () => {
  const own = (started: string) => ({ verified: { ...BACKUP, key: 'own.snap', started } });
  const NEWER = own('2026-12-18T04:00:00Z');
  const from = (source: object) => ({ initFrom: { source } });

  test.each([{ namespace: 'old' }, { cluster: 'old' }, { target: { bucket: 'old' } }])(
    '%j does not hide later backups of the cluster, unless the user names its backup',
    async (source) => {
      const kube = await searched(undefined, from(source));
      expect([reason(kube), kube.get(StatefulSet, 'bao')]).toEqual(['Searching', undefined]);
      expect(JSON.stringify(kube.get(Job, 'bao-find-1'))).not.toMatch(/[="]old"/);
      await find(kube, NEWER, 'bao-find-1');
      expectWaiting(kube, 'SourceUnusable', 'own.snap, which is newer');
      change(kube, { metadata: { annotations: { [CHOSEN_BACKUP]: KEY } } });
      await find(kube);
      expect(reason(kube)).toBe('Restoring');
    },
  );

  test.each([
    ['Restoring', UNUSED],
    ['Restoring', own('2026-12-18T02:00:00Z')],
    ['SourceUnusable', failure('store-unreachable')],
  ])('is %s if the own folder reports %j', async (expected, report) => {
    const kube = await searched(undefined, from({ namespace: 'old' }));
    await find(kube, report, 'bao-find-1');
    expect(reason(kube)).toBe(expected);
  });

  const EARLIER = '2026-12-18T03:30:00Z';
  test.each([{ copy: 'offsite' }, { before: EARLIER }, { asOf: EARLIER }, { key: KEY }])(
    '%j does not hide a later backup, and is used if there is none, or its store is lost',
    async (source) => {
      const backup = { copies: [{ name: 'offsite', target: { bucket: 'other' } }] };
      for (const [expected, report] of [
        ['SourceUnusable', NEWER],
        ['SourceUnusable', failure('snapshot-unproven')],
        ['Restoring', { verified: BACKUP }],
        ['Restoring', failure('object-missing')],
        // Without a copy, that store has just been read.
        ['copy' in source ? 'Restoring' : 'SourceUnusable', failure('store-unreachable')],
      ] as const) {
        const kube = await searched(undefined, { backup, ...from(source) });
        expect([reason(kube), kube.get(StatefulSet, 'bao')]).toEqual(['Searching', undefined]);
        expect(JSON.stringify(kube.get(Job, 'bao-find-1'))).not.toMatch(/--before|--as-of|"other"/);
        await find(kube, report, 'bao-find-1');
        if (!('copy' in source)) await find(kube, UNUSED, 'bao-find-2');
        expect(reason(kube)).toBe(expected);
      }
    },
  );

  test('is not used until the same store has been searched for a later backup', async () => {
    const kube = await searched(undefined, from({ before: EARLIER }));
    await find(kube, failure('store-unreachable'), 'bao-find-1');
    expectWaiting(kube, 'SourceUnusable', 'cannot rule out later backups');
    kube.later(6);
    await find(kube, { verified: BACKUP }, 'bao-find-1');
    expect(reason(kube)).toBe('Restoring');
  });

  test.each([
    [failure('store-unreachable'), true],
    [failure('object-missing'), true],
    [UNUSED, false],
    [{ verified: BACKUP }, false],
  ])(
    'INIT-6: after the own folder reports %j, the status keeps whether it is unchecked',
    async (report, isUnchecked) => {
      const copies = [{ name: 'offsite', target: { bucket: 'other' } }];
      const kube = await searched(undefined, { backup: { copies }, ...from({ copy: 'offsite' }) });
      await find(kube, report, 'bao-find-1');
      serve(kube, 'placeholder');
      await kube.reconcile('bao');
      kube.put(OpenBaoRestores, {
        ...kube.get(OpenBaoRestores, 'bao-init'),
        status: { phase: 'Completed' },
      } as never);
      kube.delete(Job, 'bao-find-1');
      serve(kube, 'real');
      for (let pass = 0; pass < 3; pass += 1) await kube.reconcile('bao');
      const { initialized, initFrom } = kube.get(OpenBaoClusters, 'bao')?.status ?? {};
      expect([initialized, reason(kube)]).toEqual([true, 'Restored']);
      expect(initFrom?.unchecked).toBe(isUnchecked ? 's3://backups, folder team/bao' : undefined);
      expect(condition(kube)?.message.includes('may not be the latest data')).toBe(isUnchecked);
    },
  );

  test.each([
    [{}, NEWER, 'SourceUnusable', undefined],
    [{}, { verified: BACKUP }, 'Restoring', undefined],
    [{}, failure('store-unreachable'), 'Restoring', undefined],
    [{}, failure('snapshot-unproven'), 'Restoring', undefined],
    [{}, { verified: { ...BACKUP, discarded: { restored: 'older.snap' } } }, 'SourceUnusable', undefined],
    [{ namespace: 'old' }, NEWER, 'SourceUnusable', undefined],
    [{ namespace: 'old' }, failure('store-unreachable'), 'Restoring', 's3://other, folder team/bao'],
  ])('%j, with backups deleted, and a copy that reports %j, is %s', async (source, report, why, unchecked) => {
    const copies = [{ name: 'offsite', target: { bucket: 'other' } }];
    const kube = await searched(undefined, { backup: { copies }, ...from(source) });
    if ('namespace' in source) await find(kube, UNUSED, 'bao-find-1');
    expect(reason(kube)).toBe('Searching');
    await find(kube, report, 'namespace' in source ? 'bao-find-2' : 'bao-find-1');
    const { initFrom } = kube.get(OpenBaoClusters, 'bao')?.status ?? {};
    expect([reason(kube), initFrom?.unchecked]).toEqual([why, unchecked]);
    if (report === NEWER) expectWaiting(kube, why, 'copy offsite has own.snap, which is newer');
  });

  test('needs no second search if it names the own folder', async () => {
    expect(reason(await searched(undefined, from({ target: SPEC.backup.target })))).toBe('Restoring');
  });

  test.each([{ copy: 'offsite' }, { target: { bucket: 'old' } }])(
    '%j is unused, and the cluster does not start empty beside its own backups',
    async (source) => {
      const backup = { copies: [{ name: 'offsite', target: { bucket: 'other' } }] };
      const kube = await searched(UNUSED, { backup, initFrom: { source, ifNone: 'Initialize' } }, null);
      await find(kube, NEWER, 'bao-find-1');
      expectWaiting(kube, 'SourceUnusable', 'spec.backup.target has own.snap');
    },
  );
});

describe('the restore', () => {
  test('goes into a placeholder without administrator, requests of the user, backups or a Service for clients', async () => {
    const requests = [{ name: 'own', operation: 'update', path: 'sys/mounts/own', secretEngine: { type: 'kv' } }];
    for (const spec of [{}, { selfInit: { requests }, backup: { jwtAuthRole: 'backup' } }]) {
      const kube = await searched(undefined, spec);
      expect(kinds(kube)).toEqual([
        'Secret team/bao-bootstrap',
        'Secret team/bao-unseal-key',
        'Service team/bao-internal',
        'StatefulSet team/bao',
      ]);
      const text = Buffer.from(
        Object.values(kube.get(Secret, 'bao-bootstrap')?.data ?? {}).join(),
        'base64',
      ).toString();
      expect(text).toContain(PLACEHOLDER_MOUNT);
      expect(text).not.toMatch(/sys\/mounts\/own|users\/admin|role\/backup/);
    }
  });

  test('names the backup that was found, in the copy that the source names', async () => {
    const copies = [{ name: 'offsite', target: { bucket: 'other' } }];
    const kube = await searched(undefined, { backup: { copies }, initFrom: { source: { copy: 'offsite' } } });
    await find(kube, failure('store-unreachable'), 'bao-find-1');
    expect(JSON.stringify(kube.get(Job, 'bao-find'))).toContain('"value":"other"');
    serve(kube, 'placeholder');
    await kube.reconcile('bao');
    const spec = { cluster: 'bao', source: { key: KEY, copy: 'offsite' }, preRestoreSnapshot: false };
    expect(kube.get(OpenBaoRestores, 'bao-init')?.spec).toEqual({ ...spec, force: false });
    expect(condition(kube, 'Ready')?.status).toBe('False');
  });

  test('of a backup under a retired key starts the member with that key too', async () => {
    const old = Buffer.alloc(32, 1);
    const current = Buffer.alloc(32, 2);
    const kube = new OperatorFixture();
    kube.putCluster('bao', SPEC);
    const data = dataOfKeys({ key: current, [RETIRED_PREFIX + digestOf(old)]: old });
    kube.put(Secret, { metadata: { name: 'bao-unseal-key' }, data });
    await find(kube, { verified: { ...BACKUP, sealKeyId: digestOf(old) } });
    const bootstrap = Buffer.from(Object.values(kube.get(Secret, 'bao-bootstrap')?.data ?? {}).join(), 'base64');
    for (const text of [bootstrap.toString(), Object.values(kube.get(ConfigMap, 'bao-config')?.data ?? {}).join()])
      expect(text).toContain(`"previous_key_id": "${digestOf(old)}"`);
  });

  test('that has failed is repeated with a new placeholder once the key has changed', async () => {
    const kube = await restoring('Failed');
    await kube.reconcile('bao');
    expect(kube.get(PersistentVolumeClaim, 'data-bao-0')).toBeUndefined();
    await kube.reconcile('bao');
    expect(condition(kube)).toMatchObject({
      reason: 'RestoreFailed',
      message: 'OpenBaoRestore bao-init: the cause',
    });
    expect(kube.get(StatefulSet, 'bao')).toBeUndefined();
    kube.put(Secret, merge(kube.putSealKey('bao'), { metadata: { resourceVersion: '2' } }) as never);
    await kube.reconcile('bao');
    await find(kube);
    await kube.reconcile('bao');
    expect([kube.get(OpenBaoRestores, 'bao-init'), reason(kube)]).toEqual([undefined, 'Restoring']);
  });

  test('is not made if the field is removed first, and the placeholder does not become the cluster', async () => {
    const kube = await started();
    kube.putCluster('bao', { backup: SPEC.backup }, kube.get(OpenBaoClusters, 'bao')?.status);
    await find(kube);
    expect([reason(kube), kube.get(OpenBaoRestores, 'bao-init')]).toEqual(['BackupsFound', undefined]);
    chooseEmptyStart(kube);
    await kube.reconcile('bao');
    expect([kube.get(PersistentVolumeClaim, 'data-bao-0'), kube.get(OpenBaoRestores, 'bao-init')]).toEqual([
      undefined,
      undefined,
    ]);
    await kube.reconcile('bao');
    expect(reason(kube)).toBe('StartedEmpty');
  });

  test('waits for an OpenBaoRestore of the user that has its name', async () => {
    const kube = await started();
    kube.put(OpenBaoRestores, { metadata: { name: 'bao-init' }, spec: { cluster: 'other' } });
    await kube.reconcile('bao');
    expect(condition(kube, 'Stalled')?.message).toContain('OpenBaoRestore bao-init already exists');
  });
});

describe('INIT-2: data is never replaced or deleted', () => {
  async function expectKept(kube: OperatorFixture): Promise<void> {
    kube.writesLeft = Infinity;
    const restore = kube.get(OpenBaoRestores, 'bao-init');
    for (let pass = 0; pass < 3; pass += 1) await kube.reconcile('bao');
    expect(kube.get(OpenBaoRestores, 'bao-init')).toBe(restore);
    const { labels, annotations } = kube.get(PersistentVolumeClaim, 'data-bao-0')?.metadata ?? {};
    expect([labels?.[SET_UP], annotations?.[PLACEHOLDER]]).toEqual(['true', undefined]);
    expect(kube.get(OpenBaoClusters, 'bao')?.status?.initialized).toBe(true);
  }

  test('if the field is added later, even with all volumes lost', async () => {
    const kube = new OperatorFixture();
    kube.putCluster('bao', SPEC, { initialized: true });
    kube.putSealKey('bao');
    await kube.reconcile('bao');
    expect([kube.get(Job, 'bao-find'), condition(kube)]).toEqual([undefined, undefined]);
  });

  test.each([{ [SET_UP]: 'true' }, {}] as Record<string, string>[])(
    'on an old volume with the labels %j',
    async (labels) => {
      const kube = new OperatorFixture();
      kube.putCluster('bao', SPEC);
      kube.putSealKey('bao');
      kube.putVolume('bao', 'bao-0', labels);
      serve(kube, 'real');
      await expectKept(kube);
    },
  );

  test('on an old disk behind a new claim', async () => {
    const kube = await searched();
    serve(kube, 'real');
    await expectKept(kube);
    expect(reason(kube)).toBe('HadData');
  });

  test('on a volume that is being deleted, whose member may still run', async () => {
    const kube = await searched();
    kube.putVolume('bao', 'bao-0', { [SET_UP]: 'true' }, { deletionTimestamp: '2026-12-18T09:59:00Z' });
    const before = kube.all();
    await kube.reconcile('bao');
    expect(kube.all()).toEqual(before);
    expect(condition(kube)?.message).toContain('data-bao-0');
  });

  test.each(['Completed', 'Unknown', 'Failed', 'deleted'])(
    'after a restore that is %s, with the status lost and the login refused',
    async (phase) => {
      const kube = await restoring(phase);
      if (phase === 'deleted') kube.delete(OpenBaoRestores, 'bao-init');
      serve(kube, 'real');
      kube.openbao.request('DELETE', 'sys/auth/openbao-operator');
      kube.putCluster('bao', SPEC);
      await expectKept(kube);
      expect(reason(kube)).toBe('Restored');
    },
  );

  test('if the operator stops after any write that ends the restore', async () => {
    const prepare = async (): Promise<OperatorFixture> => {
      const kube = await restoring('Completed');
      serve(kube, 'real');
      return kube;
    };
    for (const kube of await afterEachWrite(prepare, (each) => each)) await expectKept(kube);
  });

  test('and a placeholder never counts as data, after any write and with the status lost', async () => {
    for (const kube of await afterEachWrite(started, (each) => each)) {
      kube.writesLeft = Infinity;
      kube.putCluster('bao', SPEC);
      await kube.reconcile('bao');
      expect([reason(kube), condition(kube, 'Ready')?.status]).toEqual(['Restoring', 'False']);
      expect(kube.all().filter((name) => /^(OpenBaoRestore|CronJob)/.test(name))).toEqual([
        'OpenBaoRestore team/bao-init',
      ]);
    }
  });

  test.each([
    ['placeholder', 'Restoring'],
    ['real', 'Failed'],
  ] as const)('by the restore itself, which finds %s data and is %s', async (data, phase) => {
    const kube = await restoring('Preparing');
    serve(kube, data);
    await reconcileRestore(kube.operator, 'team/bao-init', new AbortController().signal);
    expect(kube.get(OpenBaoRestores, 'bao-init')?.status?.phase).toBe(phase);
    expect(kube.get(Job, 'bao-init-restore') !== undefined).toBe(data === 'placeholder');
  });
});

test('a cluster without spec.backup starts from initFrom.source.target', async () => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', {
    replicas: 1,
    initFrom: { source: { key: KEY, target: { bucket: 'elsewhere' } } },
  });
  kube.putSealKey('bao');
  await find(kube, { verified: BACKUP });
  expect([reason(kube), kube.get(StatefulSet, 'bao')?.spec?.replicas]).toEqual(['Restoring', 1]);
});
