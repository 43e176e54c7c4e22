import { Failure } from '../../base/failure.ts';
import type { ListedBackup, Unusable } from './catalogue.ts';
import type { Listing } from './listing.ts';
import { sidecarKey } from './sidecars.ts';

/** Separates the backups that have failed a verification. A mark does not count for a snapshot that was stored again since. */
export function splitMarked(
  backups: readonly ListedBackup[],
  { objects }: Listing,
): { readonly usable: ListedBackup[]; readonly marked: Unusable[] } {
  const usable: ListedBackup[] = [];
  const marked: Unusable[] = [];
  for (const backup of backups) {
    const { key, finished } = backup;
    const stored = objects.get(key)?.modified ?? finished;
    const mark = objects.get(sidecarKey({ key, kind: 'damaged' }));
    if (mark === undefined || mark.modified < stored) usable.push(backup);
    else marked.push({ key, reason: 'damaged', failure: failedAt(key, mark.modified), stored, backup });
  }
  return { usable, marked };
}

function failedAt(key: string, time: Date): Failure {
  return new Failure(
    'snapshot-unproven',
    `${key}: is damaged: it failed a verification at ${time.toISOString()}`,
    {
      hint: 'Replace it with a good copy if you have one. To test it again, verify it by its key.',
    },
  );
}

/** The backups that are marked as damaged. Their manifests are still valid. */
export function markedBackups(unusable: readonly Unusable[]): ListedBackup[] {
  return unusable.flatMap(({ backup }) => backup ?? []);
}
