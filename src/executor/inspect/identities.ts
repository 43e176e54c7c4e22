/** The entities and groups of a backup. */
import { STORED } from '../../archive/engine-storage.ts';
import { type OpenedBackup, UnreadableEntry } from '../../archive/opened-backup.ts';
import { itemsInBucket, textField } from '../../merge/identities/buckets.ts';
import { IDENTITY_FIELDS, identityPathOf } from '../../merge/identities/fields.ts';
import { UnknownLayout } from '../../reader/failures.ts';

/** The categories of identities in a comparison. */
export const IDENTITY_CATEGORIES = { entities: 'Entity', groups: 'Group' } as const;

/** An entity or a group. */
export interface NamedIdentity {
  readonly category: keyof typeof IDENTITY_CATEGORIES;
  /** From the root namespace. */
  readonly path: string;
  readonly id: string;
}

/**
 * Lists the identities of a namespace. Where two backups are read in step, those that share a bucket are left out.
 * @throws {UnreadableEntry} also for an unknown format, which a sandbox would read no better
 */
export async function readIdentityNames(backup: OpenedBackup, namespace: string): Promise<NamedIdentity[]> {
  const storage = await backup.storage(namespace, 'mounts', 'identity/');
  const found: NamedIdentity[] = [];
  for (const category of ['entities', 'groups'] as const) {
    const family = IDENTITY_CATEGORIES[category];
    const kind = family === 'Entity' ? 'entity' : 'group';
    for (const key of storage.keys.filter((each) => each.startsWith(STORED.identity.buckets[family]))) {
      for (const { id, message } of readBucket(family, key, await storage.read(key))) {
        const name = textField(message, IDENTITY_FIELDS[kind].name);
        found.push({ category, id, path: identityPathOf(namespace, kind, name) });
      }
    }
  }
  return found;
}

function readBucket(family: 'Entity' | 'Group', key: string, plaintext?: Buffer): ReturnType<typeof itemsInBucket> {
  try {
    return plaintext === undefined ? [] : itemsInBucket(family, key, plaintext);
  } catch (error) {
    throw error instanceof UnknownLayout ? new UnreadableEntry('its identities have an unknown format') : error;
  }
}
