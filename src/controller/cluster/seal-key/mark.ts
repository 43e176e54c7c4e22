import { PersistentVolumeClaim } from '../../../kube/kinds.ts';
import type { Member } from '../../../model/members.ts';
import { RESTART_ON, restartOnIn } from '../../../model/server-pod.ts';
import { sealKeyIds } from '../../../seal-keys/keys.ts';
import type { ClusterContext } from '../../model/context.ts';
import { annotationsOf, dataVolumes, readMarks, type SealMarks } from '../../model/seal-marks.ts';
import type { ClusterSecrets } from '../../model/secrets.ts';
import { readConfiguredKeys } from './secret.ts';

/**
 * Records on the volumes which seal keys the data needs. A restart with a new key only adds that key: OpenBao leaves
 * the root key under the old one until it is rotated, which only a backup shows.
 */
export async function markSealKeys(
  ctx: ClusterContext,
  members: readonly Member[],
  { unsealKeyId, dataKeyIds }: ClusterSecrets,
): Promise<void> {
  if (dataKeyIds === undefined) return;
  const { operator, cluster, spec } = ctx;
  const before = readMarks(ctx);
  if (dataKeyIds.length === 0) return writeMarks(ctx, { ...before, keys: [] });
  const inUse = servesWithCurrentKey(ctx, members) ? sealKeyIds(spec, unsealKeyId).slice(0, 1) : [];
  const isNew = inUse.some((key) => !dataKeyIds.includes(key) && !before.keys.includes(key));
  const since = isNew ? operator.now().toISOString() : (before.since ?? cluster.metadata.creationTimestamp);
  // Keep a key that was in use for as long as it is configured.
  const kept = sealKeyIds(spec, unsealKeyId)
    .slice(0, 1)
    .filter((key) => before.keys.includes(key));
  await writeMarks(ctx, { keys: [...dataKeyIds, ...inUse, ...kept], since });
}

/** Whether a member serves with the configuration that was applied just now. */
function servesWithCurrentKey({ operator, names }: ClusterContext, members: readonly Member[]): boolean {
  const restartOn = restartOnIn(operator.statefulSets.get(`${names.namespace}/${names.members}`));
  const restartOnOf = (pod: string): string | undefined =>
    operator.pods.get(`${names.namespace}/${pod}`)?.metadata.annotations?.[RESTART_ON];
  return members.some(({ pod, serves }) => serves && restartOnOf(pod) === restartOn);
}

/**
 * Updates the marks before a restore replaces the data. The backup may need either configured key.
 * @param isForced whether it may need any other key too, which users provide afterwards
 */
export async function markBeforeRestore(ctx: ClusterContext, isForced: boolean): Promise<void> {
  if (ctx.spec.unseal.type !== 'static') return;
  const keys = isForced ? [] : [...readMarks(ctx).keys, ...(await readConfiguredKeys(ctx))];
  await writeMarks(ctx, { keys, since: ctx.operator.now().toISOString() });
}

/** Writes the marks of all volumes with data. */
export async function writeMarks(ctx: ClusterContext, marks: SealMarks): Promise<void> {
  const { claims, client } = ctx.operator;
  const annotations = annotationsOf(marks);
  for (const { metadata } of dataVolumes(ctx)) {
    const isSame = ([name, value]: [string, string | null]): boolean =>
      (metadata.annotations?.[name] ?? null) === value;
    if (Object.entries(annotations).every(isSame)) continue;
    claims.learn(await client.patch(PersistentVolumeClaim, metadata, { metadata: { annotations } }, ctx.signal));
  }
}
