import { asFailure, Failure } from '../../base/failure.ts';
import type { BackupManifest } from '../../archive/manifest.ts';
import { isArchiveClass } from '../../stores/archive-class.ts';
import type { Catalogue } from '../repository/catalogue.ts';
import { formatManifest, readManifest } from '../repository/manifest-io.ts';
import { words, field, type Words } from '../../base/words.ts';
import { problemOf } from '../../archive/backup-names.ts';

/** A run has stored a backup that a restore refuses. It is no success, and no other backup is deleted in its favour. */
export class UnusableBackup extends Failure {
  constructor(key: string, cause: Failure, fix: Words = 'Correct the cause') {
    super('backup-unusable', words`${key} is stored, but a restore cannot use it: ${problemOf(cause, key)}`, {
      hint: words`Nothing was deleted. ${fix}, and back up again.`,
      cause,
    });
  }
}

/**
 * Reads the manifest of a new backup as a restore does. That takes no request, so it works with credentials that may only write.
 * @throws {UnusableBackup}
 */
export async function requireReadable(made: BackupManifest, signal: AbortSignal): Promise<void> {
  try {
    await readManifest(() => Promise.resolve(formatManifest(made)), made.key, signal);
  } catch (error) {
    throw new UnusableBackup(made.key, asFailure(error));
  }
}

/**
 * Looks for a new backup among those that `latest` passes over. One that these credentials may not read can be read by others, and one
 * whose manifest is not listed yet has been waited for.
 * @throws {UnusableBackup}
 */
export function requireUsable({ key }: BackupManifest, { backups, unusable }: Catalogue): void {
  if (backups.some((each) => each.key === key && each.archived === true)) throw archived(key);
  const found = unusable.find((each) => each.key === key && ['damaged', 'archived'].includes(each.reason));
  if (found !== undefined) throw new UnusableBackup(key, found.failure);
}

/**
 * Like {@link requireUsable}, for credentials that may not list.
 * @throws {UnusableBackup}
 */
export function requireReadableClass({ key }: BackupManifest, storageClass: string | undefined): void {
  if (isArchiveClass(storageClass)) throw archived(key);
}

/** The fix for backups that go straight into an archive tier. */
export const ARCHIVE_FIX = words`Use an archive class only for a copy: remove ${field('spec.backup.target.storageClass')}`;

function archived(key: string): UnusableBackup {
  const cause = new Failure(
    'object-archived',
    'it is in an archive tier, from which it takes hours to get it back',
  );
  return new UnusableBackup(key, cause, ARCHIVE_FIX);
}
