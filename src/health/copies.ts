import { posix } from 'node:path';
import type { BackupSpec } from '../api/cluster/backup.ts';
import type { CopySpec } from '../api/cluster/copies.ts';
import { clusterPrefix, parseObjectKey } from '../archive/keys.ts';
import { Failure } from '../base/failure.ts';
import type { BackupStatus } from './history.ts';

/** One entry of `status.backup.copies`. */
export type CopyStatus = NonNullable<BackupStatus['copies']>[number];

/** The condition that sums up all copies. */
export const BACKUP_COPIED = 'BackupCopied';

/** Whether the reason of a copy needs attention. */
export function isFailing(reason: CopyStatus['reason']): boolean {
  return reason !== 'Copied' && reason !== 'Copying' && reason !== 'NothingToCopy';
}

/** Name of the Job of a copy. */
export function copyJobName(cluster: string, copy: string): string {
  return `${cluster}-copy-${copy}`;
}

/**
 * The copy with a name.
 * @param field where the user has written the name
 * @throws {Failure} `config`, with the names that exist
 */
export function requireCopy<Copy extends Pick<CopySpec, 'name'>>(
  backup: { readonly copies?: readonly Copy[] | undefined } | undefined,
  name: string,
  field: string,
): Copy {
  const { copies = [] } = backup ?? {};
  const found = copies.find((copy) => copy.name === name);
  if (found !== undefined) return found;
  throw new Failure('config', `${field}: spec.backup.copies has no copy named ${name}`, {
    hint:
      copies.length === 0 ? 'Add it there, with its bucket.' : `It has ${copies.map((copy) => copy.name).join(', ')}.`,
  });
}

/**
 * `spec.backup` with the target of a copy in place of its own; unchanged without a name.
 * @throws {Failure} as {@link requireCopy}
 */
export function usingCopy(backup: BackupSpec, name: string | undefined, field: string): BackupSpec {
  return name === undefined ? backup : { ...backup, target: requireCopy(backup, name, field).target };
}

/** The key that a backup of the first store has in a copy, whose prefix may differ. Any other key stays as it is. */
export function keyInCopy(key: string, { target: first }: Pick<BackupSpec, 'target'>, { target }: CopySpec): string {
  const parts = parseObjectKey(key);
  if (parts?.pathPrefix !== first.pathPrefix) return key;
  return clusterPrefix({ ...parts, pathPrefix: target.pathPrefix }) + posix.basename(key);
}
