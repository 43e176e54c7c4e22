import { commandForUser } from '../../advice/actions.ts';
import { Failure } from '../../base/failure.ts';
import { type Words, words } from '../../base/words.ts';
import type { KubeClient } from '../../kube/client.ts';
import { PersistentVolume, PersistentVolumeClaim, Pod } from '../../kube/kinds.ts';
import type { Kind, KubeObject } from '../../kube/object.ts';
import { auditVolumeOf } from '../../model/audit-volume.ts';
import { volumeOf } from '../../model/names.ts';
import type { LostMember } from './plan.ts';
import { type Waiting, waitUntil } from './wait.ts';

/** Milliseconds for Kubernetes to remove a claim that no pod uses. */
const DELETE_TIMEOUT_MS = 120_000;

/** What replacing needs. */
export interface Replacing extends Waiting {
  readonly client: Pick<KubeClient, 'get' | 'patch' | 'delete'>;
  readonly namespace: string;
  readonly log: (line: Words) => void;
}

interface OldObject {
  readonly kind: Kind<KubeObject>;
  readonly name: string;
  readonly uid: string;
}

/**
 * Detaches lost members from their disks, which are kept. A node that returns then has no pod that could start with the
 * old data, and the StatefulSet creates empty members. Resolves when the old pods and claims are gone.
 * @throws {Failure} `kubernetes-refused` if a disk cannot be kept; nothing is deleted then
 */
export async function replaceLost(ctx: Replacing, lost: readonly LostMember[]): Promise<void> {
  const { client, namespace, signal } = ctx;
  for (const { name, volume, audit } of lost) {
    await keepDisk(ctx, { name, volume, what: 'disk' });
    await keepDisk(ctx, { name, volume: audit?.volume, what: 'audit log' });
  }
  const objects = lost
    .flatMap(({ name, claimUid, podUid, audit }) => [
      { kind: PersistentVolumeClaim, name: auditVolumeOf(name), uid: audit?.claimUid },
      { kind: PersistentVolumeClaim, name: volumeOf(name), uid: claimUid },
      { kind: Pod, name, uid: podUid },
    ])
    .flatMap(({ uid, ...object }) => (uid === undefined ? [] : [{ ...object, uid }]));
  const isGone = async ({ kind, name, uid }: OldObject): Promise<boolean> =>
    (await client.get(kind, { namespace, name }, signal))?.metadata.uid !== uid;
  for (const object of objects) {
    const { kind, name, uid } = object;
    if (await isGone(object)) continue;
    // A dead node never confirms that a pod has ended.
    await client.delete(kind, { namespace, name }, { uid, gracePeriodSeconds: 0 }, signal);
  }
  for (const object of objects) {
    if (await waitUntil(ctx, DELETE_TIMEOUT_MS, () => isGone(object))) continue;
    const { kind, name } = object;
    const describe = commandForUser('describe', { kind: kind.plural, name });
    throw new Failure('kubernetes-refused', `${kind.kind} ${name} is still being deleted`, {
      hint: words`Look for finalizers with ${describe}, and run this command again.`,
    });
  }
}

async function keepDisk(
  { client, log, signal }: Replacing,
  { name, volume, what }: Pick<LostMember, 'name' | 'volume'> & { readonly what: string },
): Promise<void> {
  if (volume === undefined) return;
  const found = await client.get(PersistentVolume, { name: volume }, signal);
  if (found === undefined) return;
  const spec = { persistentVolumeReclaimPolicy: 'Retain' };
  const kept = await client.patch(PersistentVolume, { name: volume }, { spec }, signal);
  // An admission policy may undo the patch.
  if (kept.spec?.persistentVolumeReclaimPolicy !== 'Retain') {
    throw new Failure('kubernetes-refused', `PersistentVolume ${volume} of ${name} does not accept the policy Retain`, {
      hint: 'Its disk would be deleted with its claim. Allow that policy, and run this command again.',
    });
  }
  log(`${name}: its ${what} is kept as PersistentVolume ${volume}`);
}
