import { asFailure, Failure } from '../../base/failure.ts';
import type { BackupManifest } from '../../snapshot/manifest.ts';
import type { Catalogue } from '../repository/catalogue.ts';
import { formatManifest, readManifest } from '../repository/manifest-io.ts';
import { withoutKey } from '../repository/object-faults.ts';

/** A run has stored a backup that a restore refuses. It is no success, and no other backup is deleted in its favour. */
export class UnusableBackup extends Failure {
  constructor(key: string, cause: Failure) {
    super(
      'backup-unusable',
      `${key} is stored, but a restore cannot use it: ${withoutKey(cause.message, key)}`,
      {
        hint: 'Nothing was deleted. Correct the cause, and back up again.',
        cause,
      },
    );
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
export function requireUsable({ key }: BackupManifest, { unusable }: Catalogue): void {
  const found = unusable.find((each) => each.key === key && ['damaged', 'archived'].includes(each.reason));
  if (found !== undefined) throw new UnusableBackup(key, found.failure);
}
