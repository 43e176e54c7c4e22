/** Disks that outlive their namespace. */
import { PersistentVolumeClaim } from '../../../src/kube/kinds.ts';
import { TestNamespace } from '../harness/namespace.ts';

/** Sets the reclaim policy of PersistentVolumes. */
export async function setReclaimPolicy(
  space: TestNamespace,
  policy: 'Retain' | 'Delete',
  volumes: readonly string[],
): Promise<void> {
  const patch = JSON.stringify({ spec: { persistentVolumeReclaimPolicy: policy } });
  await space.kubectl('patch', 'pv', ...volumes, `--patch=${patch}`);
}

/**
 * Deletes a namespace and makes it again. The disks of the members `bao-N` with these numbers stay.
 * @returns the names of their PersistentVolumes
 */
export async function loseNamespace(space: TestNamespace, kept: readonly number[] = []): Promise<string[]> {
  const claims = await Promise.all(
    kept.map((member) =>
      space.client.get(PersistentVolumeClaim, { namespace: space.name, name: `data-bao-${member}` }),
    ),
  );
  const volumes = claims.map((claim) => claim?.spec?.volumeName ?? '');
  if (volumes.length > 0) await setReclaimPolicy(space, 'Retain', volumes);
  // An exact name deletes the namespace first.
  (await TestNamespace.create(space.name, { exactName: true })).client.close();
  return volumes;
}
