/** The fields of entities, groups and aliases. */
import { identityFields, repeatedField, textField } from './buckets.ts';

/** Field numbers of `identity.Entity`, `Group` and `Alias`. `identity.LocalAliases` has the aliases of the first. */
export const IDENTITY_FIELDS = {
  entity: { aliases: 1, name: 3, mergedIds: 7, policies: 8, disabled: 11 },
  group: { name: 2, policies: 3, parentIds: 4, memberIds: 5, aliases: 11, type: 12 },
  alias: { id: 1, owner: 2, accessor: 4, name: 7, customMetadata: 12 },
} as const;

/** All texts of a repeated field. */
export function textsIn({ message }: { readonly message: Buffer }, field: number): string[] {
  return repeatedField(message, field).map(String);
}

/** Whether an entity is disabled. */
export function isDisabledEntity(message: Buffer): boolean {
  return identityFields(message).some(({ number, value }) => number === IDENTITY_FIELDS.entity.disabled && value);
}

/** The path of an entity or group, as a plan shows it and `--except` takes it. */
export function identityPathOf(namespace: string, kind: 'entity' | 'group', name: string): string {
  return `${namespace}identity/${kind}/name/${name}`;
}

/** The same for an alias. */
export function aliasPathOf(namespace: string, of: 'entity' | 'group', alias: Buffer): string {
  return `${namespace}identity/${of}-alias/id/${textField(alias, IDENTITY_FIELDS.alias.id)}`;
}

/** The place that an alias takes at its owner. A group can have one alias, and an entity one for each auth method. */
export function aliasSlotOf(of: 'entity' | 'group', alias: Buffer): string {
  const { owner, accessor } = IDENTITY_FIELDS.alias;
  return `${textField(alias, owner)}/${of === 'entity' ? textField(alias, accessor) : ''}`;
}
