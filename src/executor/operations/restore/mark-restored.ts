import { posix } from 'node:path';
import type { Repository } from '../../repository/repository.ts';

const TEXT = 'This backup was restored. Retention keeps it until a newer backup is stored.';

/**
 * Marks a backup as restored, if the repository has one of that name. It may have been read from a copy or a file.
 * @returns whether it was marked
 */
export async function markRestored(
  repository: Repository,
  backup: string,
  signal: AbortSignal,
): Promise<boolean> {
  const key = repository.prefix + posix.basename(backup);
  if (!(await repository.exists(key, signal))) return false;
  await repository.replaceSidecar({ key, kind: 'restored' }, TEXT, signal);
  return true;
}
