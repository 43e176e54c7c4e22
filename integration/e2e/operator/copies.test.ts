import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { IMAGES } from '../../../emulators/images.ts';
import { run } from '../../../scripts/run.ts';
import { desired } from '../../../src/kube/apply.ts';
import { Secret } from '../../../src/kube/kinds.ts';
import { shared } from '../../servers/shared.ts';
import { endOf } from '../harness/job.ts';
import { applyCluster, chooseEmptyStart, ManagedCluster, type SpecInput, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { restore } from '../harness/restored.ts';
import { StoreInCluster } from '../harness/stores/store.ts';

const space = shared(() => TestNamespace.create('copies'));
const s3 = shared(() => StoreInCluster.open('s3'));
const azure = shared(() => StoreInCluster.open('azure'));

const PLUGIN = join(import.meta.dirname, '../../../src/main/kubectl-openbao.ts');

test.each([
  ['two copies with one name', [{ bucket: 'a' }, { bucket: 'b' }], 'Duplicate value'],
  ['a copy at Azure without its account', [{ provider: 'azure', bucket: 'a' }], 'storageAccount is required'],
  ['an option of another provider than the default', [{ bucket: 'a', gcs: { project: 'p' } }], 'only for provider gcs'],
])('%s is refused when it is applied', async (_what, targets, message) => {
  const backup = {
    target: { bucket: 'first' },
    copies: targets.map((target) => ({ name: 'offsite', target })),
  };
  const applying = applyCluster(space(), 'refused', { backup } as SpecInput, '--dry-run=server');
  await expect(applying).rejects.toThrow(message);
});

test('COPY-4: a second store that is down stops neither a backup nor an upgrade, and its copy catches up', async () => {
  const first = await azure().backupFrom(space());
  const { target } = await s3().backupFrom(space());
  const backup = { ...first, copies: [{ name: 'offsite', target }] };
  const spec = { image: IMAGES.previousOpenbao, backup, upgrade: { preUpgradeSnapshot: true } } as SpecInput;
  await using bao = await ManagedCluster.start(space(), 'bao', spec);
  await s3().cutOff(target.bucket);
  await untilCondition(space(), 'bao', { type: 'BackupReady', status: 'True' });
  await space().kubectl('create', 'job', '--from=cronjob/bao-backup', 'while-down');
  const { key = '' } = (await endOf(space(), 'while-down')).report?.backup ?? {};
  await untilCondition(space(), 'bao', { type: 'BackupCopied', status: 'False', reason: 'CopyFailed' });

  await bao.change({ image: IMAGES.nextOpenbao });
  await untilCondition(space(), 'bao', { type: 'Upgraded', status: 'True' });
  const { status } = await bao.until('has upgraded', ({ upgrade }) => upgrade?.phase === 'Complete');
  for (const type of ['Ready', 'BackupReady', 'BackupHealthy'] as const)
    await untilCondition(space(), 'bao', { type, status: 'True' });
  await untilCondition(space(), 'bao', { type: 'BackupCopied', status: 'False' });
  expect(await s3().objects(target.bucket)).toEqual([]);

  await s3().connect(target.bucket);
  await untilCondition(space(), 'bao', { type: 'BackupCopied', status: 'True' });
  for (const made of [key, status?.upgrade?.snapshot ?? '']) {
    const copy = await s3().content(target.bucket, made);
    const original = await azure().content(first.target.bucket, made);
    expect(copy.equals(original)).toBe(true);
  }
  await space().kubectl('delete', 'openbaocluster', 'bao');
}, 900_000);

test('COPY-5: the first store is destroyed, and a new cluster is restored from the copy at another provider', async () => {
  const first = await s3().backupFrom(space());
  const { target } = await azure().backupFrom(space());
  const copies = [{ name: 'offsite', target: { ...target, pathPrefix: 'far' } }];
  const spec = { backup: { ...first, copies } } as SpecInput;
  await using lost = await ManagedCluster.start(space(), 'lost', spec);
  await lost.setSecret('greeting', 'survived');
  await space().kubectl('create', 'job', '--from=cronjob/lost-backup', 'now');
  const { key = '' } = (await endOf(space(), 'now')).report?.backup ?? {};
  await untilCondition(space(), 'lost', { type: 'BackupCopied', status: 'True' });

  await s3().destroy(first.target.bucket);
  const list = ['list', 'lost', '--copy=offsite', `--namespace=${space().name}`];
  expect(await run(process.execPath, [PLUGIN, ...list])).toContain(`far/${key}`);
  const sealKey = await space().client.get(Secret, { namespace: space().name, name: lost.names.unsealKey });
  await space().kubectl('delete', 'openbaocluster', 'lost');

  await space().apply(desired(Secret, { metadata: { name: 'rebuilt-unseal-key' }, data: sealKey?.data }));
  const starting = ManagedCluster.start(space(), 'rebuilt', spec);
  await chooseEmptyStart(space(), 'rebuilt');
  await using rebuilt = await starting;
  const refused = await restore(space(), 'from-first', { cluster: 'rebuilt', source: { cluster: 'lost' } });
  expect(refused).toMatchObject({ phase: 'Failed', message: expect.stringContaining('source.copy') });
  const source = { cluster: 'lost', copy: 'offsite' };
  const status = await restore(space(), 'from-copy', { cluster: 'rebuilt', source });
  expect(status).toMatchObject({
    phase: 'Completed',
    key: `far/${key}`,
    snapshot: expect.stringMatching(/^far\//),
  });
  expect(await rebuilt.secret('greeting')).toBe('survived');
});
