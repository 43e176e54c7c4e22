/** The entities, groups and aliases of a backup. */
import { STORED } from '../../archive/engine-storage.ts';
import { type OpenedBackup, UnreadableEntry } from '../../archive/opened-backup.ts';
import { itemsInBucket, type PackedItem, repeatedField, textField } from '../../merge/identities/buckets.ts';
import { aliasPathOf, aliasSlotOf, IDENTITY_FIELDS, identityPathOf } from '../../merge/identities/fields.ts';
import { UnknownLayout } from '../../reader/failures.ts';

/** The categories of identities in a comparison. */
export const IDENTITY_CATEGORIES = ['entities', 'groups', 'aliases'] as const;

/** An entity, a group or an alias. */
export interface NamedIdentity {
  readonly category: (typeof IDENTITY_CATEGORIES)[number];
  /** From the root namespace. */
  readonly path: string;
  /** For an alias, its place at its owner: no restore brings back an alias that has a successor there. */
  readonly id: string;
}

/**
 * Lists the identities of a namespace. Where two backups are read in step, those that share a bucket are left out.
 * @throws {UnreadableEntry} also for an unknown format, which a sandbox would read no better
 */
export async function readIdentityNames(backup: OpenedBackup, namespace: string): Promise<NamedIdentity[]> {
  const storage = await backup.storage(namespace, 'mounts', 'identity/');
  const found: NamedIdentity[] = [];
  for (const family of ['Entity', 'Group', 'LocalAliases'] as const) {
    for (const key of storage.keys.filter((each) => each.startsWith(STORED.identity.buckets[family])))
      found.push(
        ...readBucket(family, key, await storage.read(key)).flatMap((item) => namesOf(item, family, namespace)),
      );
  }
  return found;
}

type Family = keyof typeof STORED.identity.buckets;

/** An identity and its aliases. Local aliases are stored apart from their entity. */
function namesOf({ id, message }: PackedItem, family: Family, namespace: string): NamedIdentity[] {
  const kind = family === 'Group' ? 'group' : 'entity';
  const aliases = repeatedField(message, IDENTITY_FIELDS[kind].aliases).map((alias): NamedIdentity => ({
    category: 'aliases',
    id: aliasSlotOf(kind, alias),
    path: aliasPathOf(namespace, kind, alias),
  }));
  if (family === 'LocalAliases') return aliases;
  const path = identityPathOf(namespace, kind, textField(message, IDENTITY_FIELDS[kind].name));
  return [{ category: kind === 'entity' ? 'entities' : 'groups', id, path }, ...aliases];
}

function readBucket(family: Family, key: string, plaintext?: Buffer): ReturnType<typeof itemsInBucket> {
  try {
    return plaintext === undefined ? [] : itemsInBucket(family, key, plaintext);
  } catch (error) {
    throw error instanceof UnknownLayout ? new UnreadableEntry('its identities have an unknown format') : error;
  }
}
