/** Creates a cluster again on empty volumes, with the data of a backup. Its Secrets and its Services stay. */
import { commandForUser } from '../../../advice/actions.ts';
import { conditionOf } from '../../../advice/subject.ts';
import { choiceAnnotation, isInitProgressing } from '../../../api/cluster/init-from.ts';
import type { OpenBaoCluster } from '../../../api/cluster/resource.ts';
import { allowedDataMs } from '../../../api/data-time.ts';
import { asFailure, Failure } from '../../../base/failure.ts';
import { sleep } from '../../../base/time.ts';
import { words } from '../../../base/words.ts';
import { latestBackupBytes } from '../../../health/history.ts';
import { PersistentVolume, PersistentVolumeClaim, Pod, Service } from '../../../kube/kinds.ts';
import { isOwnedBy, type Kind, type KubeObject, type Stored } from '../../../kube/object.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { SET_DISK_ASIDE } from '../../../model/disks.ts';
import { INSTANCE, memberNames, memberSets, namesOf, volumeOf } from '../../../model/names.ts';
import { shownSpecOf } from '../../../model/shown-spec.ts';
import type { Access } from '../../connection/access.ts';
import type { CommandProgress } from '../../jobs/wait-for-job.ts';
import { waitUntil } from '../../rescue/wait.ts';

type Cluster = Stored<OpenBaoCluster>;

/** A cluster, and the backup that it is to start with. */
export interface Recreation extends Pick<Access, 'client'> {
  /** The cluster as it was when the user confirmed. */
  readonly cluster: Cluster;
  readonly key: string;
  readonly keepsDisks: boolean;
}

/** Milliseconds for the operator to notice a change, and for Kubernetes to remove an object. */
const STEP_TIMEOUT_MS = 5 * 60_000;
const START_TIMEOUT_MS = 60 * 60_000;

/**
 * Replaces the cluster. It takes no signal: halfway, there would be no cluster at all.
 * @returns the names of the PersistentVolumes that it has kept
 */
export async function recreateCluster(recreation: Recreation): Promise<string[]> {
  const { client, cluster, key } = recreation;
  const { name, uid } = cluster.metadata;
  await pause(recreation);
  const { claims, disks } = await keepDisksAndServices(recreation).catch((error: unknown) => {
    const resume = commandForUser('patchSpec', { cluster: name, spec: { paused: false } });
    throw asFailure(error).with({ hint: words`Nothing was deleted. To let the cluster serve as before: ${resume}` });
  });
  try {
    await client.delete(OpenBaoClusters, cluster.metadata, { uid });
    // A StatefulSet that is still there would create its claims again.
    await waitFor(
      'the members have ended',
      async () => (await listNamed(recreation, Pod, membersOf(name))).length === 0,
    );
    await requireStillGone(recreation);
    for (const { metadata } of claims) await client.delete(PersistentVolumeClaim, metadata, { uid: metadata.uid });
    await waitFor('their claims are gone', async () => (await listClaims(recreation)).length === 0);
    await createWithBackup(recreation);
  } catch (error) {
    const again = commandForUser('createClusterAgain', { cluster: name });
    const apply = `Give your manifest initFrom: { source: { key: ${key} } }, and apply it.`;
    throw asFailure(error).with({ hint: words`${apply} If its version is still refused: ${again}` });
  }
  return disks;
}

/**
 * Pauses the cluster and sets its deletion policy to `Retain`. Fails if the spec has changed since the user confirmed.
 */
async function pause({ client, cluster: { metadata } }: Recreation): Promise<void> {
  const { uid, generation } = (await client.get(OpenBaoClusters, metadata))?.metadata ?? {};
  if (uid !== metadata.uid || generation !== metadata.generation)
    throw new Failure('config', `the spec of ${metadata.name} has changed meanwhile`, {
      hint: 'Run the command again.',
    });
  await client.patch(OpenBaoClusters, metadata, {
    metadata: { uid },
    spec: { paused: true, deletionPolicy: 'Retain' },
  });
}

/**
 * Sets the disks aside if they are to be kept, and detaches the Services from the cluster. A Service without an owner
 * keeps its address and its load balancer. It selects no member until the operator takes it over, which it does once
 * the data is there.
 */
async function keepDisksAndServices(
  recreation: Recreation,
): Promise<{ readonly claims: Stored<PersistentVolumeClaim>[]; readonly disks: string[] }> {
  const { client, cluster, keepsDisks } = recreation;
  const { namespace, cluster: name, internal } = namesOf(cluster);
  await waitFor('the operator has paused', async () => {
    const now = await client.get(OpenBaoClusters, cluster.metadata);
    return now?.status?.observedGeneration === now?.metadata.generation;
  });
  const claims = await listClaims(recreation);
  const disks = keepsDisks ? claims.flatMap(({ spec }) => spec?.volumeName ?? []) : [];
  for (const disk of disks) await client.patch(PersistentVolume, { name: disk }, SET_DISK_ASIDE);
  const services = await client.list(Service, { namespace, labels: `${INSTANCE}=${name}` });
  const closed = { metadata: { ownerReferences: [] }, spec: { selector: { 'app.kubernetes.io/component': 'none' } } };
  for (const service of services.filter((each) => isOwnedBy(cluster, each) && each.metadata.name !== internal))
    await client.patch(Service, service.metadata, closed);
  // A sync from Git may have put `Delete` back, with which the seal key would go too.
  const now = await client.get(OpenBaoClusters, cluster.metadata);
  if (shownSpecOf(now ?? cluster).deletionPolicy !== 'Retain')
    throw new Failure('config', 'spec.deletionPolicy was set back meanwhile: suspend the sync of the manifest');
  return { claims, disks };
}

/**
 * Fails if the cluster exists again. A cluster from Git may lack `initFrom`, and would start empty once its volumes are
 * gone.
 */
async function requireStillGone({ client, cluster: { metadata } }: Recreation): Promise<void> {
  if ((await client.get(OpenBaoClusters, metadata)) === undefined) return;
  throw new Failure(
    'config',
    `${metadata.name} exists again, as after a sync from Git, so its volumes were not deleted`,
  );
}

/**
 * Creates the cluster again, to start from the backup. The backup is named in an annotation, which unlike
 * `initFrom.source.key` does not outlive this cluster.
 */
async function createWithBackup({ client, cluster, key }: Recreation): Promise<void> {
  const { name, namespace } = cluster.metadata;
  const { labels, annotations, ownerReferences } = (cluster as Stored<KubeObject>).metadata;
  const manifest = {
    metadata: { name, namespace, labels, annotations, ownerReferences },
    spec: { ...(cluster.spec as object), initFrom: {} },
  };
  const { metadata } = await client.create<KubeObject>(OpenBaoClusters, manifest);
  await client.patch(OpenBaoClusters, metadata, { metadata: { annotations: { [choiceAnnotation(metadata)]: key } } });
}

/**
 * Waits until the new cluster serves the data of the backup, and can make backups.
 * @throws {Failure} `restore-unsettled` if it needs a person, or has started with other data
 */
export async function untilRolledBack(
  { client, cluster: before, key }: Recreation,
  { log, signal }: CommandProgress,
): Promise<Cluster> {
  const { name } = before.metadata;
  const hint = words`${commandForUser('status', { cluster: name })} shows what to do. Back up once it is ready.`;
  let [cluster, state] = [before, ''];
  const timeoutMs = START_TIMEOUT_MS + allowedDataMs(latestBackupBytes(before.status?.backup), 'restore');
  const isDone = await waitUntil({ now: () => new Date(), sleep, signal }, timeoutMs, async () => {
    cluster = (await client.get(OpenBaoClusters, before.metadata, signal)) ?? cluster;
    const open = (['Initialized', 'Ready', 'BackupReady'] as const).find(
      (type) => !conditionOf({ cluster }, type, 'True'),
    );
    const { message = state } = (open && conditionOf({ cluster }, open)) ?? {};
    if (message !== state) log(message);
    state = message;
    const problem = whyNotRestored(cluster, key);
    if (problem !== undefined)
      throw new Failure('restore-unsettled', `${name} has not started with ${key}: ${problem}`, { hint });
    return open === undefined;
  });
  if (!isDone) throw new Failure('restore-unsettled', `${name} is not ready yet: ${state}`, { hint });
  return cluster;
}

function whyNotRestored(cluster: Cluster, key: string): string | undefined {
  const init = conditionOf({ cluster }, 'Initialized');
  // The operator tries a failed restore again.
  if (init === undefined || isInitProgressing(init) || init.reason === 'RestoreFailed') return undefined;
  return init.reason === 'Restored' && cluster.status?.initFrom?.backup === key ? undefined : init.message;
}

const membersOf = (cluster: string): string[] => memberSets(cluster).flatMap((set) => memberNames(set));

function listClaims(recreation: Recreation): Promise<Stored<PersistentVolumeClaim>[]> {
  return listNamed(recreation, PersistentVolumeClaim, membersOf(recreation.cluster.metadata.name).map(volumeOf));
}

/**
 * Lists the cluster's objects with these names. The instance label tells them from those of a cluster that is called
 * like the second set of members.
 */
async function listNamed<T extends KubeObject>(
  { client, cluster: { metadata } }: Recreation,
  kind: Kind<T>,
  names: readonly string[],
): Promise<Stored<T>[]> {
  const all = await client.list(kind, { namespace: metadata.namespace, labels: `${INSTANCE}=${metadata.name}` });
  return all.filter((object) => names.includes(object.metadata.name));
}

async function waitFor(what: string, check: () => Promise<boolean>): Promise<void> {
  const waiting = { now: () => new Date(), sleep, signal: new AbortController().signal };
  if (!(await waitUntil(waiting, STEP_TIMEOUT_MS, check)))
    throw new Failure('interrupted', `gave up waiting until ${what}`);
}
