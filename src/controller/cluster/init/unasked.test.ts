/** A new cluster without `spec.initFrom`, and the version that a rebuild starts with. */
import { describe, expect, test } from '@jest/globals';
import { merge } from '../../../api/testing/examples.ts';
import { Job, PersistentVolumeClaim, Pod, Secret, StatefulSet } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { OpenBaoRestores } from '../../../model/restores.ts';
import { OperatorFixture } from '../../testing/operator-fixture.ts';
import { BACKUP, change, chooseEmptyStart, find, KEY, searched, serve, SPEC } from './testing/searches.ts';
import { CHOSEN_BACKUP, condition, expectWaiting, failure, reason } from './testing/waiting.ts';

const UNASKED = { initFrom: undefined };
const UNUSED = { unused: true };
const imageOf = (kube: OperatorFixture) => kube.get(StatefulSet, 'bao')?.spec?.template.spec?.containers[0]?.image;

async function expectEmptyStart(kube: OperatorFixture): Promise<void> {
  await kube.reconcile('bao');
  await kube.reconcile('bao');
  expect(condition(kube)).toMatchObject({ status: 'True', reason: 'StartedEmpty' });
  expect([kube.get(Secret, 'bao-unseal-key'), kube.get(StatefulSet, 'bao')]).not.toContain(undefined);
}

describe('INIT-13: a new cluster looks into its folder before it makes a key', () => {
  test('and starts if that was never used', async () => {
    await expectEmptyStart(await searched(UNUSED, UNASKED, null));
  });

  test.each([
    { verified: BACKUP },
    failure('store-unreachable'),
    failure('store-forbidden'),
    failure('object-missing'),
  ])('and after %j starts empty only once a person has chosen that', async (report) => {
    const kube = await searched(report, UNASKED, null);
    expectWaiting(kube, 'verified' in report ? 'BackupsFound' : 'SourceUnusable', `${CHOSEN_BACKUP}=none`);
    expect(kube.get(Secret, 'bao-unseal-key')).toBeUndefined();
    chooseEmptyStart(kube);
    await expectEmptyStart(kube);
  });

  test('and restores the backup only once a person has chosen it, although it has the key', async () => {
    const kube = await searched(undefined, UNASKED);
    serve(kube, 'placeholder');
    await kube.reconcile('bao');
    expect(condition(kube)).toMatchObject({
      reason: 'BackupsFound',
      message: expect.stringContaining(`${CHOSEN_BACKUP}=${KEY}`),
    });
    expect(kube.get(OpenBaoRestores, 'bao-init')).toBeUndefined();
    change(kube, { metadata: { annotations: { [CHOSEN_BACKUP]: KEY } } });
    await find(kube);
    expect(kube.get(OpenBaoRestores, 'bao-init')?.spec?.source?.key).toBe(KEY);
  });

  test('and continues by itself once the Secret of the bucket has arrived', async () => {
    const kube = new OperatorFixture();
    const target = { credentialsSecretRef: { name: 's3' } };
    kube.putCluster('bao', merge(SPEC, { ...UNASKED, backup: { target } }));
    await kube.reconcile('bao');
    expectWaiting(kube, 'SourceUnusable', 'Secret s3 does not exist');
    expect(kube.get(OpenBaoClusters, 'bao')?.status?.unusableSecrets).toMatchObject([{ name: 's3', exists: false }]);
    kube.later(5);
    kube.put(Secret, { metadata: { name: 's3' }, stringData: { accessKeyId: 'a', secretAccessKey: 'b' } });
    await find(kube, UNUSED);
    await expectEmptyStart(kube);
  });

  test('and starts with a warning if its credentials may not list, unless it has initFrom', async () => {
    const kube = await searched({ unlistable: true }, UNASKED, null);
    expect(kube.events).toContainEqual(expect.objectContaining({ type: 'Warning', reason: 'StartedEmpty' }));
    await expectEmptyStart(kube);
    const withInitFrom = await searched(undefined, { initFrom: { ifNone: 'Initialize' } });
    const allows = (each: OperatorFixture) => JSON.stringify(each.get(Job, 'bao-find')).includes('--allow-none');
    expect([allows(kube), allows(withInitFrom)]).toEqual([true, false]);
  });

  test('and offers the backup of a copy if the folder is empty', async () => {
    const backup = { copies: [{ name: 'offsite', target: { bucket: 'other' } }] };
    const kube = await searched(UNUSED, { ...UNASKED, backup }, null);
    await find(kube, { verified: BACKUP }, 'bao-find-1');
    expectWaiting(kube, 'SourceUnusable', '{"source":{"copy":"offsite"}}');
  });

  test('but not if it already has a member', async () => {
    const kube = new OperatorFixture();
    kube.putCluster('bao', {});
    await kube.reconcile('bao');
    change(kube, { spec: { backup: SPEC.backup } });
    await kube.reconcile('bao');
    expect([kube.get(Job, 'bao-find'), reason(kube)]).toEqual([undefined, undefined]);
  });
});

describe('INIT-14: a rebuild starts with the minor version of its backup', () => {
  const older = { verified: { ...BACKUP, openbaoVersion: '2.6.6' } };

  test('once its disk is known to be empty', async () => {
    const kube = await searched(older, { version: '2.7.4' });
    expect(imageOf(kube)).toContain(':2.7.4');
    serve(kube, 'placeholder');
    await kube.reconcile('bao');
    expect(kube.get(OpenBaoRestores, 'bao-init')).toBeUndefined();
    kube.delete(Pod, 'bao-0');
    if (kube.get(PersistentVolumeClaim, 'data-bao-0')) kube.delete(PersistentVolumeClaim, 'data-bao-0');
    await kube.reconcile('bao');
    await kube.reconcile('bao');
    expect(imageOf(kube)).toContain(':2.6.6');
    expect(kube.get(OpenBaoClusters, 'bao')?.status?.initFrom?.version).toBe('2.6.6');
  });

  test('but not on a kept disk, which may have been upgraded since', async () => {
    const kube = await searched(older, { version: '2.7.4' });
    serve(kube, 'real');
    await kube.reconcile('bao');
    expect([reason(kube), imageOf(kube)]).toEqual(['HadData', expect.stringContaining(':2.7.4')]);
  });

  test.each([
    ['2.7.0', '2.7.4'],
    ['2.3.1', '2.7.4'],
  ])('a backup of %s goes straight into %s', async (openbaoVersion, version) => {
    const kube = await searched({ verified: { ...BACKUP, openbaoVersion } }, { version });
    serve(kube, 'placeholder');
    await kube.reconcile('bao');
    expect(kube.get(OpenBaoRestores, 'bao-init')).toBeDefined();
  });

  test('a spec that is too old for it is first offered the command that loses nothing', async () => {
    const earlierVersions = [{ version: '2.6.6', key: 'earlier.snap' }];
    const kube = await searched({ verified: { ...BACKUP, earlierVersions } }, { version: '2.6.6' });
    expect(condition(kube)?.message).toMatch(/kubectl patch .*"version":"2\.7\.\d+"[^]*=earlier\.snap/);
  });
});
