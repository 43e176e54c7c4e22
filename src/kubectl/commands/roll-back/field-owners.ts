/** Who owns the fields of an object that the plugin has created again. */
import type { V1ManagedFieldsEntry } from '@kubernetes/client-node';
import { PLUGIN_AGENT } from '../../../api/same-version.ts';
import type { Wire } from '../../../kube/object.ts';

type Owner = Wire<V1ManagedFieldsEntry>;

/**
 * The `managedFields` without the plugin, and with the owners from before. Server-side apply removes a field only if
 * nobody else owns it, and whoever creates an object owns all of it.
 * @param present those of the new object. Who has written that already keeps what it owns now.
 */
export function restoredOwners(before: readonly Owner[] = [], present: readonly Owner[] = []): Owner[] {
  const isOther = ({ manager }: Owner): boolean => manager !== PLUGIN_AGENT;
  const kept = present.filter(isOther);
  const hasWritten = (one: Owner): boolean =>
    kept.some(
      ({ manager, operation, subresource }) => !subresource && manager === one.manager && operation === one.operation,
    );
  const owners = [...kept, ...before.filter((one) => isOther(one) && !one.subresource && !hasWritten(one))];
  // An empty list would leave the owners as they are.
  return owners.length === 0 ? [{}] : owners;
}
