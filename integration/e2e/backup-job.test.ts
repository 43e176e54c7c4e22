import { describe, expect, test } from '@jest/globals';
import { APP_IMAGES } from '../../scripts/app-images.ts';
import { DEFAULT_AUDIENCE } from '../../src/api/audience.ts';
import { backupSchema, type BackupSpec } from '../../src/api/cluster/backup.ts';
import { backupAccount, backupCronJob } from '../../src/controller/manifests/backup-cron-job.ts';
import { desired } from '../../src/kube/apply.ts';
import { CronJob, ServiceAccount } from '../../src/kube/kinds.ts';
import type { KubeManifest } from '../../src/kube/object.ts';
import { shared } from '../servers/shared.ts';
import { endOf, restoreJob } from './harness/job.ts';
import { TestNamespace } from './harness/namespace.ts';
import { OpenBaoInCluster } from './harness/openbao.ts';
import { PROVIDERS, StoreInCluster } from './harness/stores/store.ts';

const space = shared(() => TestNamespace.create('backup-job'));
const openbao = shared(() => OpenBaoInCluster.start(space(), { name: 'prod' }));
const other = shared(() => OpenBaoInCluster.start(space(), { name: 'other', sealKey: openbao().sealKey }));

/** The CronJob that the operator makes for a cluster. */
function cronJob({ names, spec }: OpenBaoInCluster, backup: BackupSpec): KubeManifest<CronJob> {
  const image = APP_IMAGES['backup-executor'];
  return backupCronJob({ names, spec, backup, audience: DEFAULT_AUDIENCE, image, backupsSuspended: false });
}

describe.each(PROVIDERS)('with a bucket at %s', (provider) => {
  const store = shared(() => StoreInCluster.open(provider));

  test('KIT-1, RST-1: a Job backs up, another one restores, and the secret of that day is back', async () => {
    const bucket = await store().newBucket();
    const target = { ...store().target(bucket), credentialsSecretRef: { name: provider } };
    const backup = backupSchema.parse({ jwtAuthRole: 'backup', target });
    const { names } = openbao();
    await openbao().setSecret('greeting', `as it was for ${provider}`);
    await space().apply(
      store().secret(provider),
      desired(ServiceAccount, backupAccount(names, backup)),
      desired(CronJob, cronJob(openbao(), backup)),
    );
    await space().kubectl('create', 'job', `backup-${provider}`, `--from=cronjob/${names.backup}`);
    const made = await endOf(space(), `backup-${provider}`);
    expect(made).toMatchObject({ succeeded: true, report: { backup: { kind: 'manual' } } });
    const key = made.report?.backup?.key;
    expect((await store().objects(bucket)).map((object) => object.key)).toEqual([key, `${key}.json`]);

    await openbao().setSecret('greeting', 'later');
    await space().apply(...restoreJob(`restore-${provider}`, names.cluster, other(), backup));
    expect(await endOf(space(), `restore-${provider}`)).toMatchObject({ succeeded: true });
    expect(await other().secret('greeting')).toBe(`as it was for ${provider}`);
  });
});
