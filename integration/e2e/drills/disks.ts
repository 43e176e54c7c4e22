/** Disks that outlive their namespace. */
import { expect } from '@jest/globals';
import { PersistentVolumeClaim } from '../../../src/kube/kinds.ts';
import { saveSealKey } from '../harness/git.ts';
import { untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { succeeds, type Terminal } from '../harness/terminal.ts';

/**
 * Starts the cluster of `manifests/`, and saves its seal key. `secret/precious` is `backed-up` in its backup, and
 * `last-write` on its disks.
 */
export async function startWithLastWrite(space: TestNamespace, terminal: Terminal): Promise<void> {
  const asAdmin = (commands: string) => terminal.inLogin('--emergency', commands);
  expect(await terminal.type('kubectl apply --filename=manifests/')).toEqual(succeeds());
  await untilCondition(space, 'bao', { type: 'Ready', status: 'True' });
  expect(await asAdmin('bao secrets enable -path=secret kv; bao write secret/precious value=backed-up')).toEqual(
    succeeds(),
  );
  expect(await terminal.type('kubectl openbao backup --wait')).toEqual(succeeds());
  expect(await asAdmin('bao write secret/precious value=last-write')).toEqual(succeeds());
  await saveSealKey(space, terminal);
}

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
