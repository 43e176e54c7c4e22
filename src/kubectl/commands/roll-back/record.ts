/** Reads and writes the record of a roll-back. */
import { commandForUser } from '../../../advice/actions.ts';
import { Failure } from '../../../base/failure.ts';
import { type Words, words } from '../../../base/words.ts';
import { isRefusal } from '../../../kube/failure.ts';
import { ConfigMap } from '../../../kube/kinds.ts';
import type { KubeObject, Ref, Stored } from '../../../kube/object.ts';
import { INSTANCE } from '../../../model/names.ts';
import { ROLL_BACK_RECORDS, type RollBack, rollBackIn, rollBackRecord, rollBackRef } from '../../../model/roll-back.ts';
import type { Access, ReadOnlyClient } from '../../connection/access.ts';
import { listIfAllowed } from '../../state/if-allowed.ts';

/** A roll-back with its record. */
export interface RecordedRollBack extends RollBack {
  /** The OpenBaoCluster, which may not exist. */
  readonly ref: Ref;
  readonly record: Stored<ConfigMap>['metadata'];
}

/** The recorded roll-backs of a namespace, or of all. There are none for a user who may not list ConfigMaps. */
export async function listRollBacks(
  client: ReadOnlyClient,
  namespace: string | undefined,
): Promise<RecordedRollBack[]> {
  const records = await listIfAllowed({ client, namespace }, ConfigMap, [], ROLL_BACK_RECORDS);
  return records.flatMap((record) => {
    const rollBack = rollBackIn(record);
    const { metadata } = record;
    const name = metadata.labels?.[INSTANCE] ?? '';
    const ref = { namespace: metadata.namespace, name };
    return rollBack && rollBackRef(ref).name === metadata.name ? [{ ...rollBack, ref, record: metadata }] : [];
  });
}

/**
 * Stores a roll-back.
 * @param earlier the record to replace, which must not have changed since it was read
 * @param owner the record is deleted with this object
 * @throws {Failure} `config` if a ConfigMap of that name is in the way
 */
export async function storeRollBack(
  { client }: Pick<Access, 'client'>,
  { ref, rollBack }: { readonly ref: Ref; readonly rollBack: RollBack },
  earlier?: RecordedRollBack['record'],
  owner?: Stored<KubeObject>,
): Promise<RecordedRollBack> {
  const { metadata, data } = rollBackRecord(ref, rollBack);
  const ownerReferences =
    owner === undefined
      ? []
      : [{ apiVersion: owner.apiVersion, kind: owner.kind, name: owner.metadata.name, uid: owner.metadata.uid }];
  const object = { metadata: { ...metadata, ownerReferences, resourceVersion: earlier?.resourceVersion }, data };
  try {
    const stored = await (earlier ? client.patch(ConfigMap, metadata, object) : client.create(ConfigMap, object));
    return { ...rollBack, ref, record: stored.metadata };
  } catch (error) {
    if (!isRefusal(error, 'AlreadyExists', 'Conflict')) throw error;
    throw new Failure('config', `the ConfigMap ${metadata.name} is in use, perhaps by another roll-back`, {
      hint: 'Run the command again. If that ConfigMap is your own, give it another name.',
      cause: error,
    });
  }
}

/** Deletes a record, unless another command has written it since. It also does so after Ctrl-C. */
export async function deleteRecord({ client }: Pick<Access, 'client'>, { record }: RecordedRollBack): Promise<void> {
  const { uid, resourceVersion } = record;
  await client.delete(ConfigMap, record, { uid, resourceVersion }).catch((error: unknown) => {
    if (!isRefusal(error, 'Conflict')) throw error;
  });
}

/** How a roll-back that was cut off is finished. */
export function howToFinish({ ref }: RecordedRollBack): Words {
  return words`To finish the roll-back: ${commandForUser('rollBack', { cluster: ref.name })}`;
}
