import { controllerReference, type Desired, desired } from '../../../kube/apply.ts';
import { Job, PersistentVolumeClaim, Secret, Service, ServiceAccount } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import { labelsOf } from '../../../model/names.ts';
import { isBound } from '../../../model/old-volumes.ts';
import { hasEnded, INIT_INPUTS, initRestoreName, OpenBaoRestores } from '../../../model/restores.ts';
import { backupAccount } from '../../manifests/backup-cron-job.ts';
import { networkObjects } from '../../manifests/network-policies.ts';
import { commonObjects, memberObjects } from '../../manifests/objects.ts';
import { rehearsalAccount } from '../../manifests/rehearsal-cron-job.ts';
import type { ClusterContext } from '../../model/context.ts';
import { DISK, SET_UP } from '../../model/volumes.ts';
import { ensureSecrets } from '../ensure-secrets.ts';
import { readKubernetesApi } from '../observe.ts';
import { deleteMember } from '../replace.ts';
import { withKeysOfBackup } from '../seal-key/ensure.ts';
import { continueSetUp } from '../set-up.ts';
import { endSidecars, replaceJob } from '../write-jobs.ts';
import { firstImage } from './first-image.ts';
import type { ObservedInit } from './observe.ts';
import { placeholderSecret, readPlaceholderId } from './placeholder.ts';
import { dueSearches, type InitPlan } from './plan.ts';
import { initSource, PLACEHOLDER, placeholderOf, STARTING } from './state.ts';

type Act = (ctx: ClusterContext, seen: ObservedInit) => Promise<void>;

/** The steps of {@link InitPlan}. Each is safe to interrupt after any write. */
export const ACTS: Readonly<Record<InitPlan['act'], Act>> = {
  wait: () => Promise.resolve(),

  search: async (ctx, seen) => {
    await apply(ctx, []);
    await startSearches(ctx, seen);
  },

  start: async (ctx, seen) => {
    const { volume, data } = seen;
    if (placeholderOf(volume) === undefined) await markVolume(ctx, seen, { annotations: { [PLACEHOLDER]: STARTING } });
    await apply(ctx, await firstMemberObjects(ctx, seen));
    if (data.is === 'unknown' && data.setUp !== undefined) await continueSetUp(ctx, data.setUp);
    await replaceStuckMember(ctx, seen);
    await startSearches(ctx, seen);
  },

  restore: async (ctx, seen) => {
    const { operator, cluster, names, signal } = ctx;
    const { data, progress, inputs } = seen;
    if (data.is !== 'placeholder') return;
    // From now on the volume may have the restored data, and is never deleted as a failed set-up.
    await markVolume(ctx, seen, { annotations: { [PLACEHOLDER]: data.id } });
    const { target, copy, asOf } = initSource(ctx).source;
    const metadata = {
      name: initRestoreName(names.cluster),
      namespace: names.namespace,
      labels: labelsOf(names.cluster, 'restore'),
      annotations: { [INIT_INPUTS]: inputs },
      ownerReferences: [controllerReference(cluster)],
    };
    const source = { key: progress.backup?.key, target, copy, asOf };
    const spec = { cluster: names.cluster, source, preRestoreSnapshot: false };
    await operator.client.create(OpenBaoRestores, { metadata, spec } as never, signal);
  },

  discard: async (ctx, { volume }) => {
    const { operator, signal } = ctx;
    if (volume === undefined || !(await hasNothingToLose(ctx, volume))) return;
    const { metadata } = volume;
    // The claim goes with its pod, and so with the StatefulSet.
    await operator.client.delete(PersistentVolumeClaim, metadata, { uid: metadata.uid }, signal);
    await apply(ctx, []);
  },

  retry: async ({ operator: { client }, signal }, { searches, restore }) => {
    for (const { metadata } of searches.flatMap(({ previous }) => previous?.job ?? []))
      await client.delete(Job, metadata, { uid: metadata.uid }, signal);
    if (restore !== undefined)
      await client.delete(OpenBaoRestores, restore.metadata, { uid: restore.metadata.uid }, signal);
  },

  finish: async (ctx, seen) => {
    const { is } = seen.data;
    if (is !== 'restored' && is !== 'older' && is !== 'kept') return;
    await markVolume(ctx, seen, {
      labels: { [SET_UP]: 'true' },
      annotations: { [PLACEHOLDER]: null, [DISK]: is === 'kept' ? is : null },
    });
  },
};

async function hasNothingToLose(
  { operator, openbao, signal }: ClusterContext,
  volume: Stored<PersistentVolumeClaim>,
): Promise<boolean> {
  const claim = await operator.client.get(PersistentVolumeClaim, volume.metadata, signal);
  const isPending = claim?.status?.phase === 'Pending' && !isBound(claim);
  return isPending || (await readPlaceholderId(openbao)) !== undefined;
}

/** Applies these objects with the identities and the network of backups and rehearsals, and deletes all others. */
async function apply(ctx: ClusterContext, objects: readonly Desired[]): Promise<void> {
  const { operator, cluster, names, spec, signal } = ctx;
  const kubernetes = await readKubernetesApi(ctx);
  const accounts = [spec.backup && backupAccount(names, spec.backup), rehearsalAccount(names, spec.backup?.rehearsal)]
    .filter((account) => account !== undefined)
    .map((account) => desired(ServiceAccount, account));
  const policies = kubernetes ? networkObjects({ names, spec, home: operator.settings.namespace, kubernetes }) : [];
  await operator.applier.apply(cluster, [...policies, ...accounts, ...objects], signal);
}

/**
 * The objects of the first member. The plan has checked that the seal key exists, so none is generated. Clients get no
 * Service before the data is there.
 */
async function firstMemberObjects(ctx: ClusterContext, { progress }: ObservedInit): Promise<Desired[]> {
  const { names, sets } = ctx;
  const backup = progress.reason === 'Restoring' ? progress.backup : undefined;
  const secrets = await withKeysOfBackup(ctx, await ensureSecrets(ctx), backup ?? {});
  const current = { replicas: 1, image: firstImage(ctx), turn: sets.turn };
  return [
    ...commonObjects(ctx, [names.members]).filter(
      ({ kind, object }) => kind !== Service || object.metadata.name === names.internal,
    ),
    desired(Secret, await placeholderSecret(ctx)),
    ...memberObjects(ctx, names, { secrets, current }),
  ];
}

/**
 * Replaces a member that cannot start with an earlier spec, such as one with a wrong image. A running restore does that
 * itself.
 */
async function replaceStuckMember(ctx: ClusterContext, { members, restore }: ObservedInit): Promise<void> {
  const stuck = members.find(({ serves, current, leaving }) => !serves && !current && !leaving);
  if (stuck !== undefined && (restore === undefined || hasEnded(restore))) await deleteMember(ctx, stuck);
}

async function startSearches(ctx: ClusterContext, seen: ObservedInit): Promise<void> {
  await endSidecars(
    ctx,
    seen.searches.flatMap(({ run }) => run ?? []),
  );
  for (const { job, previous } of dueSearches(ctx, seen)) await replaceJob(ctx, job, previous?.job);
}

async function markVolume(
  { operator, signal }: ClusterContext,
  { volume }: ObservedInit,
  marks: object,
): Promise<void> {
  if (volume === undefined) return;
  const metadata = { uid: volume.metadata.uid, ...marks };
  operator.claims.learn(await operator.client.patch(PersistentVolumeClaim, volume.metadata, { metadata }, signal));
}
