/** Helm upgrades and uninstalls the operator beside running clusters. */
import { afterAll, describe, expect, test } from '@jest/globals';
import { VERSIONS } from '../../../emulators/versions.ts';
import { APP_IMAGES, type AppImages, appImages } from '../../../scripts/app-images.ts';
import { ensureCluster } from '../../../scripts/kind.ts';
import { run } from '../../../scripts/run.ts';
import { CronJob, Job, Pod } from '../../../src/kube/kinds.ts';
import { send } from '../../servers/http.ts';
import { shared } from '../../servers/shared.ts';
import { endOf } from '../harness/job.ts';
import { ManagedCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { signalProgram } from '../harness/node.ts';
import { CONTROLLER, installOperator, operatorSpace, RELEASE, upgradeReusingValues } from '../harness/release.ts';
import { SlowBackups } from '../harness/slow-backups.ts';
import { StoreInCluster } from '../harness/stores/store.ts';

const READY = { type: 'Ready', status: 'True' } as const;
const SETTLED = { type: 'Reconciling', status: 'False' } as const;

const TAG_BEFORE = 'before-upgrade';
/** Other names for the images of this checkout, so that an upgrade changes the operator's pods and the CronJobs. */
const IMAGES_BEFORE = appImages(TAG_BEFORE);

const store = shared(() => StoreInCluster.open('s3'));

afterAll(() => installOperator());

/** Installs the operator that is to be upgraded. */
async function installBefore(): Promise<void> {
  const { tagImage } = await ensureCluster();
  for (const target of ['openbao-operator', 'backup-executor'] as const)
    await tagImage(APP_IMAGES[target], IMAGES_BEFORE[target]);
  await installOperator(`image.tag=${TAG_BEFORE}`, `executor.image.tag=${TAG_BEFORE}`);
}

describe('beside clusters with backups', () => {
  const space = shared(() => TestNamespace.create('helm'));
  const bao = shared(async () => {
    await installBefore();
    const spec = { version: VERSIONS.openbao, backup: await store().backupFrom(space()) };
    const [cluster, single] = await Promise.all([
      ManagedCluster.start(space(), 'bao', { ...spec, replicas: 3 }),
      ManagedCluster.start(space(), 'single', { ...spec, deletionPolicy: 'Delete' }),
    ]);
    await single[Symbol.asyncDispose]();
    return cluster;
  });

  /** Changes when any member is replaced or restarted. */
  const members = async (): Promise<unknown[]> => {
    const labels = 'app.kubernetes.io/component=server';
    const pods = await space().client.list(Pod, { namespace: space().name, labels });
    return pods.map(({ metadata, status }) => [
      metadata.name,
      metadata.uid,
      status?.containerStatuses?.map(({ restartCount }) => restartCount),
    ]);
  };

  /** The kinds that own the volume and the keys of the cluster with `deletionPolicy: Delete`. */
  const ownersOfData = (): Promise<string> =>
    space().kubectl(
      'get',
      'pvc/data-single-0',
      'secret/single-unseal-key',
      'secret/single-ca',
      '--output=jsonpath={..ownerReferences[*].kind}',
    );

  /** The cluster's backup metrics, from the running operator. */
  const metrics = async (): Promise<string[]> => {
    await using operator = await operatorSpace();
    await using telemetry = await operator.forward(CONTROLLER, 8080);
    const text = (await send(`http://${telemetry.host}/metrics`)).body.toString();
    const isOurs = (line: string): boolean => line.includes(`namespace="${space().name}"`);
    return text.split('\n').filter((line) => isOurs(line) && /^openbao_backup/.test(line));
  };

  /** Makes a backup and returns its key, once the status has it. */
  const backUp = async (job: string): Promise<string> => {
    await space().kubectl('create', 'job', '--from=cronjob/bao-backup', job);
    const { report } = await endOf(space(), job);
    const key = report?.backup?.key ?? '';
    await bao().until(`reports the backup ${key}`, ({ backup }) => backup?.lastSuccess?.key === key);
    return key;
  };

  /** Resolves when the operator whose backups run in these images has done its work. */
  const untilSettled = async ({ 'backup-executor': image }: AppImages): Promise<void> => {
    for (const name of ['bao', 'single']) {
      await space().until(CronJob, `${name}-backup`, `runs ${image}`, ({ spec }) => {
        return spec.jobTemplate.spec?.template.spec?.containers[0]?.image === image;
      });
      await untilCondition(space(), name, SETTLED);
      await untilCondition(space(), name, READY);
    }
  };

  test('HELM-2: an upgrade restarts no member, and forgets nothing of backups', async () => {
    await untilSettled(IMAGES_BEFORE);
    const first = await backUp('first');
    const before = { members: await members(), metrics: await metrics() };
    expect(before.members).toHaveLength(4);
    expect(before.metrics.join()).toContain('openbao_backup_last_success_timestamp_seconds');

    await installOperator();
    await untilSettled(APP_IMAGES);
    expect(await metrics()).toEqual(expect.arrayContaining(before.metrics));

    const second = await backUp('second');
    const { status } = await bao().until('has both backups', ({ backup }) => backup?.count === 2);
    expect(status?.backup?.recent?.map(({ key }) => key)).toEqual([second, first]);
    expect(await members()).toEqual(before.members);
    expect(await ownersOfData()).toBe('');
  });
});

describe('while a backup is uploaded', () => {
  const space = shared(() => TestNamespace.create('helm'));
  const backups = shared(async () => {
    await installBefore();
    return SlowBackups.of(space(), 'bao', 1);
  });

  test('HELM-2: an upgrade with --reuse-values lets it finish, and the new operator counts it', async () => {
    await backups().fill();
    const member = await space().client.get(Pod, { namespace: space().name, name: 'bao-0' });
    const running = await backups().begin('across');
    // The upgrade takes longer than the rest of the upload.
    await signalProgram(running, 'SIGSTOP');
    await upgradeReusingValues();
    await signalProgram(running, 'SIGCONT');
    expect(await endOf(space(), 'across')).toMatchObject({ succeeded: true });
    expect(await backups().agreed()).toMatchObject({ count: 1, consecutiveFailures: 0 });

    await space().until(CronJob, 'bao-backup', 'runs the new executor', ({ spec }) => {
      return spec.jobTemplate.spec?.template.spec?.containers[0]?.image === APP_IMAGES['backup-executor'];
    });
    expect(await backups().make('after')).toMatchObject({ succeeded: true });
    expect(await backups().agreed()).toMatchObject({ count: 2, consecutiveFailures: 0 });
    const now = await space().client.get(Pod, { namespace: space().name, name: 'bao-0' });
    expect(now?.metadata.uid).toBe(member?.metadata.uid);
  });
});

describe('while the operator is gone', () => {
  const uninstall = () => run('helm', ['uninstall', RELEASE.name, `--namespace=${RELEASE.namespace}`, '--wait']);
  const space = shared(() => TestNamespace.create('helm'));
  const bao = shared(async () => {
    return ManagedCluster.start(space(), 'bao', {
      deletionPolicy: 'Delete',
      backup: await store().backupFrom(space()),
    });
  });

  test('without the operator clusters keep serving, and the next one takes them over', async () => {
    await bao().setSecret('greeting', 'hello');
    await uninstall();
    expect(await bao().secret('greeting')).toBe('hello');
    expect(await space().kubectl('get', 'openbaocluster/bao', '--output=jsonpath={.metadata.finalizers}')).toBe('');

    await installOperator();
    await bao().change({ podAnnotations: { changed: 'yes' } });
    await space().until(Pod, 'bao-0', 'is replaced', ({ metadata }) => metadata.annotations?.changed === 'yes');
    await untilCondition(space(), 'bao', READY);
    expect(await bao().secret('greeting')).toBe('hello');
  });

  test('backups that wait for a member begin when the operator is uninstalled', async () => {
    // No node fits, so the member does not come back.
    await bao().change({ nodeSelector: { nowhere: 'yes' } });
    const isSuspended = ({ spec }: Pick<Job, 'spec'>) => spec?.suspend === true;
    await space().until(CronJob, 'bao-backup', 'suspends runs', ({ spec }) => isSuspended(spec.jobTemplate));
    await space().kubectl('create', 'job', '--from=cronjob/bao-backup', 'early');
    await space().until(Job, 'early', 'is suspended', isSuspended);
    await uninstall();
    const cron = await space().client.get(CronJob, { namespace: space().name, name: 'bao-backup' });
    expect(cron?.spec.jobTemplate.spec?.suspend).toBe(false);
    const job = await space().client.get(Job, { namespace: space().name, name: 'early' });
    expect(job?.spec?.suspend).toBe(false);
  });
});
