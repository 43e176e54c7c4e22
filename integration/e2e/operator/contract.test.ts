import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { APP_IMAGES } from '../../../scripts/app-images.ts';
import { ensureCluster } from '../../../scripts/kind.ts';
import { DEFAULT_AUDIENCE } from '../../../src/api/audience.ts';
import { CronJob, type Pod } from '../../../src/kube/kinds.ts';
import type { Stored } from '../../../src/kube/object.ts';
import { shared } from '../../servers/shared.ts';
import { endOf, podsOfJob } from '../harness/job.ts';
import { ManagedCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { newAwsBucket } from '../harness/stores/aws.ts';
import { StoreInCluster } from '../harness/stores/store.ts';

/** Manifests of this kind are in use out there. This one is never changed, nor formatted. */
const MANIFEST = join(import.meta.dirname, 'contract.yaml');
/** What it names: its role lets in only this namespace, and it is for AWS. */
const NAMED = { namespace: 'openbao', cluster: 'backup-cluster', bucket: 'openbao-backups' } as const;
const ACCOUNT = 'backup-cluster-backup-serviceaccount';
/** Its `executorImage`. The node has the executor of this checkout under that name. */
const PINNED = 'openbao/backup-executor:v0.1.0';

const space = shared(() => TestNamespace.create(NAMED.namespace, { exactName: true }));
const store = shared(() => StoreInCluster.open('s3'));
const bao = shared(async () => {
  // Before the manifest: the node would look for a missing image in a public registry.
  await (await ensureCluster()).tagImage(APP_IMAGES['backup-executor'], PINNED);
  await newAwsBucket(store(), NAMED.bucket);
  await space().apply(store().secret('s3-credentials'));
  await space().applyText(await readFile(MANIFEST, 'utf8'));
  // Its schedule would add a backup at 03:00 UTC, and these tests count backups.
  if (new Date().getUTCHours() === 2) {
    const patch = JSON.stringify({ spec: { backup: { timeZone: 'Asia/Tokyo' } } });
    await space().kubectl('patch', 'obc', NAMED.cluster, '--type=merge', `--patch=${patch}`);
  }
  return ManagedCluster.reach(space(), NAMED.cluster, 3);
});

/** Makes a backup by hand and gives its key, and the pod that made it. */
async function backUp(job: string, tries = 5): Promise<{ key: string | undefined; pod: Stored<Pod> }> {
  await space().kubectl('create', 'job', '--from=cronjob/backup-cluster-backup', job);
  const { succeeded, failure, report } = await endOf(space(), job);
  // On a busy machine an election may outlast the tries of a run.
  if (tries > 1 && failure?.code === 'no-leader') return backUp(`${job}-again`, tries - 1);
  expect({ succeeded, failure }).toEqual({ succeeded: true, failure: undefined });
  const [pod] = await podsOfJob(space(), job);
  if (pod === undefined) throw new Error(`the Job ${job} has no pod`);
  return { key: report?.backup?.key, pod };
}

/** Makes one after `executorImage` was changed, and gives the image that made it. */
async function backUpWith(job: string, executorImage: string | null): Promise<string | undefined> {
  const patch = JSON.stringify({ spec: { backup: { executorImage } } });
  await space().kubectl('patch', 'obc', NAMED.cluster, '--type=merge', `--patch=${patch}`);
  const wanted = executorImage ?? APP_IMAGES['backup-executor'];
  await space().until(
    CronJob,
    'backup-cluster-backup',
    `has the image ${wanted}`,
    ({ spec }) => spec.jobTemplate.spec?.template.spec?.containers[0]?.image === wanted,
  );
  return (await backUp(job)).pod.spec?.containers[0]?.image;
}

/** Logs in as backups do, with the token of an account, and gives what OpenBao then lets one do at a path. */
async function capabilities(path: string, account: string, audience: string): Promise<unknown> {
  const jwt = await space().kubectl('create', 'token', account, `--audience=${audience}`);
  const headers = { 'x-vault-token': await bao().login('backup', jwt) };
  const response = await bao().sendToLeader('sys/capabilities-self', {
    method: 'POST',
    headers,
    body: { paths: [path] },
  });
  return (JSON.parse(response.body.toString()) as Record<string, unknown>)[path];
}

test('SELF-5, S3-1: a manifest from the guide, pasted as it stands, ends in a verified backup', async () => {
  await untilCondition(space(), NAMED.cluster, { type: 'BackupReady', status: 'True' });
  const { pod } = await backUp('manual-backup-1');
  expect(pod.spec?.containers[0]?.image).toBe(PINNED);
  const { message } = await untilCondition(space(), NAMED.cluster, { type: 'BackupHealthy', status: 'True' });
  const keys = (await store().objects(NAMED.bucket)).map(({ key }) => key).sort();
  expect(keys).toEqual([expect.stringMatching(/^clusters\/backup-cluster\/.*\.snap$/), `${keys[0]}.json`]);
  expect(message).toContain(`latest verified backup: ${keys[0]}`);
});

test('events report what was completed in it', async () => {
  const events = await space().kubectl('events', '--for=openbaocluster/backup-cluster');
  for (const change of [
    'configure-jwt-auth: bound_issuer is set to https://',
    'configure-jwt-auth: jwt_validation_pubkeys holds the keys of this Kubernetes cluster',
    'create-backup-jwt-role: user_claim is set to sub',
    'create-backup-jwt-role: kubernetes.io/namespace and kubernetes.io/serviceaccount/name got a leading slash',
  ]) {
    expect(events).toContain(change);
  }
});

test('SELF-1, SELF-2, SELF-3: backups log in with a token of Kubernetes, and may read snapshots and no secret', async () => {
  expect(await capabilities('sys/storage/raft/snapshot', ACCOUNT, DEFAULT_AUDIENCE)).toEqual(['read']);
  expect(await capabilities('secret/any', ACCOUNT, DEFAULT_AUDIENCE)).toEqual(['deny']);
});

test('SELF-4: the role lets in no other audience, account or namespace', async () => {
  const path = 'sys/storage/raft/snapshot';
  await expect(capabilities(path, ACCOUNT, 'another')).rejects.toThrow(/invalid audience/);
  await expect(capabilities(path, 'default', DEFAULT_AUDIENCE)).rejects.toThrow(/serviceaccount\/name/);
  await using elsewhere = await TestNamespace.create('elsewhere');
  await elsewhere.kubectl('create', 'serviceaccount', ACCOUNT);
  const jwt = await elsewhere.kubectl('create', 'token', ACCOUNT, `--audience=${DEFAULT_AUDIENCE}`);
  await expect(bao().login('backup', jwt)).rejects.toThrow(/kubernetes.io\/namespace/);
});

test('retention keeps a pinned backup beyond its limit', async () => {
  const snapshots = async (): Promise<string[]> =>
    (await store().objects(NAMED.bucket))
      .map(({ key }) => key)
      .filter((key) => key.endsWith('.snap'))
      .sort();
  const before = await snapshots();
  const patch = JSON.stringify({
    spec: { backup: { retention: { maxCount: 1, pinned: before.slice(0, 1) } } },
  });
  await space().kubectl('patch', 'obc', NAMED.cluster, '--type=merge', `--patch=${patch}`);
  await space().until(CronJob, 'backup-cluster-backup', 'has the rules', ({ spec }) =>
    JSON.stringify(spec).includes(before[0] ?? ''),
  );
  await backUp('with-rules');
  const { key } = await backUp('beyond-limit');
  await untilCondition(space(), NAMED.cluster, { type: 'RetentionHeld', status: 'False' });
  expect(await snapshots()).toEqual([before[0], key]);
});

test('IMG-1, HELM-1: executorImage names the image of backups, and the chart does where it is left out', async () => {
  const standard = APP_IMAGES['backup-executor'];
  const inFull = `docker.io/${PINNED}`;
  expect(await backUpWith('named', inFull)).toBe(inFull);
  expect(await backUpWith('left-out', null)).toBe(standard);
});
