import { matches, nameTaken } from '../../kube/apply.ts';
import { Secret } from '../../kube/kinds.ts';
import { labelsOf } from '../../model/names.ts';
import { CONFIGURATION_FILE } from '../manifests/configuration.ts';
import type { ClusterContext } from '../model/context.ts';

/**
 * Deletes the Secret of the set-up. Members that start from now on must join the first one: each that found it would
 * form its own cluster.
 * @throws {Failure} `config` if a user's Secret has its name, and members would take their configuration from it
 */
export async function deleteBootstrapSecret(ctx: ClusterContext): Promise<void> {
  const { operator, cluster, names, secrets, signal } = ctx;
  if (cluster.status?.initialized === true) return;
  const secret = await secrets.reload(names.bootstrap);
  if (secret === undefined) return;
  const { metadata, data } = secret;
  if (matches(metadata.labels, labelsOf(names.cluster, 'server')))
    await operator.client.delete(Secret, metadata, { uid: metadata.uid }, signal);
  else if (data?.[CONFIGURATION_FILE] !== undefined)
    throw nameTaken(
      Secret,
      metadata,
      'Members would take their configuration from it: copy it to another name, and delete it.',
    );
}
