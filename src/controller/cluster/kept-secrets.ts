import { matches } from '../../kube/apply.ts';
import { isRefusal } from '../../kube/failure.ts';
import { Secret } from '../../kube/kinds.ts';
import type { KubeManifest, Ref, Stored } from '../../kube/object.ts';
import { type ClusterNames, KEPT, labelsOf } from '../../model/names.ts';
import { nextKeyName } from '../../seal-keys/rotation.ts';
import { isOwnSecret } from '../../seal-keys/saved.ts';
import type { ClusterContext } from '../model/context.ts';

/** The Secrets that stay or go with the volumes. */
export function keptSecretNames(names: ClusterNames): string[] {
  return [names.admin, names.authority, nextKeyName(names), names.unsealKey];
}

/**
 * Reads a Secret that the volumes are useless without. One that was copied from another cluster gets this one's labels,
 * and no owner.
 */
export async function adoptSecret(ctx: ClusterContext, ref: Ref): Promise<Stored<Secret> | undefined> {
  const { client } = ctx.operator;
  const secret = await ctx.secrets.get(ref.name);
  if (secret === undefined) return undefined;
  const { labels, annotations, ownerReferences: owners = [] } = secret.metadata;
  const wanted = ownershipOf(ctx);
  const isElsewhere = owners.some(({ kind }) => kind !== ctx.cluster.kind);
  if (!isOwnSecret(secret) || isElsewhere || matches({ labels, annotations, ownerReferences: owners }, wanted))
    return secret;
  return ctx.secrets.learn(await client.patch(Secret, ref, { metadata: wanted }, ctx.signal));
}

/** Creates a Secret that the volumes are useless without, or adopts one that was created in the meantime. */
export async function createSecret(ctx: ClusterContext, secret: KubeManifest<Secret>): Promise<Stored<Secret>> {
  const { client } = ctx.operator;
  try {
    const metadata = { ...secret.metadata, ...ownershipOf(ctx) };
    return ctx.secrets.learn(await client.create(Secret, { ...secret, metadata }, ctx.signal));
  } catch (error) {
    if (!isRefusal(error, 'AlreadyExists')) throw error;
    await ctx.secrets.reload(secret.metadata.name);
    const there = await adoptSecret(ctx, secret.metadata);
    if (there === undefined) throw error;
    return there;
  }
}

/** The labels and annotations of a Secret that stays or goes with the volumes. It has no owner: see deletion.ts. */
function ownershipOf({ names }: ClusterContext) {
  return {
    labels: labelsOf(names.cluster, 'server'),
    annotations: KEPT,
    ownerReferences: [],
  };
}
