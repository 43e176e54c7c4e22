import { command } from '../../advice/actions.ts';
import { Failure } from '../../base/failure.ts';
import { matches } from '../../kube/apply.ts';
import { PersistentVolumeClaim } from '../../kube/kinds.ts';
import { INSTANCE, isPartOf, memberNames, memberSets, selectorOf, volumeOf } from '../../model/names.ts';
import type { ClusterContext } from '../model/context.ts';
import { claimOf } from '../model/volumes.ts';

/**
 * Labels the claims that members find by their names, such as those made from snapshots. The operator sees only claims
 * with labels.
 * @returns whether the first members have to wait, since the cache does not have such a claim yet
 * @throws {Failure} `config` if a claim of a member is labelled for something else
 */
export async function adoptClaims(ctx: ClusterContext): Promise<boolean> {
  const { operator, names, signal } = ctx;
  const labels = selectorOf(names.cluster, 'server');
  let hasAdopted = false;
  for (const member of membersWithUnseenClaim(ctx)) {
    const ref = { namespace: names.namespace, name: volumeOf(member) };
    const claim = await operator.client.get(PersistentVolumeClaim, ref, signal);
    if (claim === undefined || matches(claim.metadata.labels, labels)) continue;
    const { uid, labels: { [INSTANCE]: instance = names.cluster } = {} } = claim.metadata;
    if (instance === names.cluster) {
      await operator.client.patch(PersistentVolumeClaim, ref, { metadata: { uid, labels } }, signal);
      hasAdopted = true;
    } else if (memberNames(names.members).includes(member)) throw labelledFailure(ctx, ref.name, instance);
  }
  return hasAdopted && ctx.sets.active === undefined;
}

/**
 * The members whose claim the cache does not show as this cluster's. Before there are members, the first claim of each
 * set shows which one has the data.
 */
function membersWithUnseenClaim({ operator, names, sets, spec }: ClusterContext): string[] {
  if (spec.external !== undefined || spec.paused) return [];
  const members =
    sets.active === undefined
      ? memberSets(names.cluster).map((set) => `${set}-0`)
      : memberNames(names.members).filter((member) => operator.pods.get(`${names.namespace}/${member}`));
  return members.filter((member) => !isPartOf(names.cluster, claimOf(operator, names, member)));
}

function labelledFailure({ names }: ClusterContext, claim: string, instance: string): Failure {
  const labels = Object.entries(selectorOf(names.cluster, 'server')).map((label) => label.join('='));
  return new Failure(
    'config',
    `the claim ${claim} is labelled for ${instance}, and a member of ${names.cluster} would use it`,
    {
      hint:
        `If it has the data of this cluster, run ${command('labelVolume', { claim, labels }, names.namespace)}. ` +
        'Otherwise use another name for the OpenBaoCluster.',
    },
  );
}
