import { PersistentVolumeClaim, Secret, StatefulSet } from '../../kube/kinds.ts';
import type { Kind, KubeObject, Stored } from '../../kube/object.ts';
import { isPartOf, memberNames, memberSets, namesOf } from '../../model/names.ts';
import type { ClusterContext } from '../model/context.ts';
import { claimOf } from '../model/volumes.ts';
import { keptSecretNames } from './kept-secrets.ts';

/** A context without the spec, which is not needed and may be invalid. */
type Subject = Pick<ClusterContext, 'operator' | 'cluster' | 'secrets' | 'signal'>;

/**
 * Takes the owners off volumes and keys, which operators before 0.3.0 gave them for `deletionPolicy: Delete`. No member
 * restarts. Secrets are not watched, so they are read once for each cluster and process.
 */
export async function removeEarlierOwners(subject: Subject): Promise<void> {
  const { operator, cluster, secrets } = subject;
  const names = namesOf(cluster);
  for (const set of memberSets(names.cluster)) await retainVolumes(subject, set);
  if (operator.disowned.has(cluster.metadata.uid)) return;
  for (const name of keptSecretNames(names)) {
    const changed = await disown(subject, Secret, await secrets.get(name), {
      kind: cluster.kind,
      name: names.cluster,
    });
    if (changed !== undefined) secrets.learn(changed);
  }
  operator.disowned.add(cluster.metadata.uid);
}

/**
 * Sets a StatefulSet to retain its volumes, and takes it off their owners. The policy comes first, or Kubernetes would
 * put the owner back.
 */
async function retainVolumes(subject: Subject, name: string): Promise<void> {
  const { operator, cluster, signal } = subject;
  const { client, statefulSets, claims } = operator;
  const { namespace } = cluster.metadata;
  const isOurs = (object: Stored<KubeObject>): boolean => isPartOf(cluster.metadata.name, object);
  const set = statefulSets.get(`${namespace}/${name}`);
  if (set?.spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted === 'Delete' && isOurs(set)) {
    const spec = { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain' } };
    statefulSets.learn(await client.patch(StatefulSet, set.metadata, { spec }, signal));
  }
  const volumes = memberNames(name).flatMap((member) => claimOf({ claims }, { namespace }, member) ?? []);
  for (const claim of volumes.filter(isOurs)) {
    const changed = await disown(subject, PersistentVolumeClaim, claim, { kind: StatefulSet.kind, name });
    if (changed !== undefined) claims.learn(changed);
  }
}

/** @returns the object without that owner; undefined if it had none */
async function disown<T extends KubeObject>(
  { operator, signal }: Subject,
  kind: Kind<T>,
  object: Stored<T> | undefined,
  owner: { readonly kind: string; readonly name: string },
): Promise<Stored<T> | undefined> {
  if (object === undefined) return undefined;
  const { uid, ownerReferences: before = [] } = object.metadata;
  const ownerReferences = before.filter(({ kind, name }) => kind !== owner.kind || name !== owner.name);
  if (ownerReferences.length === before.length) return undefined;
  return operator.client.patch(kind, object.metadata, { metadata: { uid, ownerReferences } }, signal);
}
