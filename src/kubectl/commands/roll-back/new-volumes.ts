/** Whether the members of a roll-back can get empty volumes. Without them, the cluster would stay down. */
import type { OpenBaoCluster } from '../../../api/cluster/resource.ts';
import { Failure } from '../../../base/failure.ts';
import { PersistentVolume, StorageClass } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import { quantityValue } from '../../../kube/quantity.ts';
import { memberNames, volumeOf } from '../../../model/names.ts';
import { shownSpecOf } from '../../../model/shown-spec.ts';
import type { ReadOnlyClient } from '../../connection/access.ts';
import { listIfAllowed } from '../../state/if-allowed.ts';

const NO_PROVISIONER = 'kubernetes.io/no-provisioner';
const IS_DEFAULT = 'storageclass.kubernetes.io/is-default-class';

/**
 * Checks that the storage class has a provisioner, or else a free volume for each member.
 * @returns the kind that the user may not list, if that has prevented the check
 * @throws {Failure} `config` if volumes are missing
 */
export async function requireNewVolumes(
  client: ReadOnlyClient,
  cluster: Stored<OpenBaoCluster>,
): Promise<string | undefined> {
  const { replicas, storage: { size = '10Gi', storageClassName } = {} } = shownSpecOf(cluster);
  const unseen: string[] = [];
  const everywhere = { client, namespace: undefined };
  const { name, provisioner } = classOf(storageClassName, await listIfAllowed(everywhere, StorageClass, unseen));
  if (unseen.length > 0 || provisioner !== NO_PROVISIONER) return unseen[0];
  const volumes = await listIfAllowed(everywhere, PersistentVolume, unseen);
  const free = volumes.filter((volume) => fits(volume, { name, size }) && isFreeFor(volume, cluster)).length;
  if (unseen.length > 0 || free >= replicas) return unseen[0];
  const cause = name === '' ? 'there is no default storage class' : `the storage class ${name} creates no volumes`;
  throw new Failure('config', `spec.storage: ${cause}, and ${free} of ${replicas} volumes for new members are free`, {
    hint: `Create ${replicas - free} more empty PersistentVolumes of ${size}. The present ones keep the upgraded data.`,
  });
}

/** The class that new claims get. Of several default classes, Kubernetes takes the newest. */
function classOf(
  given: string | undefined,
  classes: readonly Stored<StorageClass>[],
): Readonly<Record<'name' | 'provisioner', string>> {
  const [found] = classes
    .filter(({ metadata }) => (given ? metadata.name === given : metadata.annotations?.[IS_DEFAULT] === 'true'))
    .sort((a, b) => b.metadata.creationTimestamp.localeCompare(a.metadata.creationTimestamp));
  return { name: found?.metadata.name ?? given ?? '', provisioner: found?.provisioner ?? NO_PROVISIONER };
}

function fits({ spec = {}, status }: PersistentVolume, wanted: Readonly<Record<'name' | 'size', string>>): boolean {
  return (
    status?.phase === 'Available' &&
    (spec.storageClassName ?? '') === wanted.name &&
    spec.accessModes?.includes('ReadWriteOnce') === true &&
    quantityValue(spec.capacity?.storage ?? '0') >= quantityValue(wanted.size)
  );
}

function isFreeFor({ spec }: PersistentVolume, { metadata }: Stored<OpenBaoCluster>): boolean {
  const { claimRef } = spec ?? {};
  const claims = memberNames(metadata.name).map(volumeOf);
  return claimRef === undefined || (claimRef.namespace === metadata.namespace && claims.includes(claimRef.name ?? ''));
}
