import { controllerReference, matches } from '../../kube/apply.ts';
import { isRefusal } from '../../kube/failure.ts';
import { Secret } from '../../kube/kinds.ts';
import type { KubeManifest, Ref, Stored } from '../../kube/object.ts';
import { KEPT, labelsOf, selectorOf } from '../../model/names.ts';
import type { ClusterContext } from '../model/context.ts';

/**
 * A Secret without which the volumes are worth nothing, if it is there. As they do, it stays when the cluster goes, or goes
 * with it, whatever was wanted when it was made. One that was copied from another cluster would go with that one.
 */
export async function adoptSecret(ctx: ClusterContext, ref: Ref): Promise<Stored<Secret> | undefined> {
  const { client } = ctx.operator;
  const secret = await ctx.secrets.get(ref.name);
  if (secret === undefined) return undefined;
  const { labels, annotations, ownerReferences: owners = [] } = secret.metadata;
  const wanted = ownershipOf(ctx);
  // A copy names another cluster, and no operator that is known where `sed` made it.
  const isMade = matches(labels, {
    ...selectorOf(ctx.names.cluster, 'server'),
    'app.kubernetes.io/instance': undefined,
  });
  const isElsewhere = owners.some(({ kind }) => kind !== ctx.cluster.kind);
  if (!isMade || isElsewhere || matches({ labels, annotations, ownerReferences: owners }, wanted))
    return secret;
  return ctx.secrets.learn(await client.patch(Secret, ref, { metadata: wanted }, ctx.signal));
}

/** Creates such a Secret, or takes the one that came to be in the meantime. */
export async function createSecret(
  ctx: ClusterContext,
  secret: KubeManifest<Secret>,
): Promise<Stored<Secret>> {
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

/** Whose such a Secret is, and whether it goes with its cluster. */
function ownershipOf({ cluster, names, spec }: ClusterContext) {
  return {
    labels: labelsOf(names.cluster, 'server'),
    annotations: KEPT,
    ownerReferences: spec.deletionPolicy === 'Delete' ? [controllerReference(cluster)] : [],
  };
}
