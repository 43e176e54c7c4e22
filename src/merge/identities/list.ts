import type { PlacedNamespace, SnapshotInventory } from '../inventory.ts';
import { IdentityBuckets, textField } from './buckets.ts';
import { IDENTITY_FIELDS, identityPathOf } from './fields.ts';

/** An entity or a group. */
export interface ListedIdentity {
  readonly kind: 'entity' | 'group';
  readonly id: string;
  readonly path: string;
  /** The message of an entity has its local aliases too. */
  readonly message: Buffer;
}

/** The entities and groups of a namespace. @throws {UnknownLayout} */
export function listIdentities(side: SnapshotInventory, namespace: PlacedNamespace): ListedIdentity[] {
  const local = new IdentityBuckets(side, namespace, 'LocalAliases').items;
  return (['entity', 'group'] as const).flatMap((kind) => {
    const { items } = new IdentityBuckets(side, namespace, kind === 'entity' ? 'Entity' : 'Group');
    return Array.from(items.values(), ({ id, message }) => {
      const aliases = local.get(id)?.message;
      const path = identityPathOf(namespace.path, kind, textField(message, IDENTITY_FIELDS[kind].name));
      return { kind, id, path, message: aliases ? Buffer.concat([message, aliases]) : message };
    });
  });
}
