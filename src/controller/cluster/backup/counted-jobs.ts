import type { ReadContext } from '../../model/context.ts';

/**
 * The next `status.backup.countedJobs`. A Job that Kubernetes has cleaned up is no reason to write the status, so its
 * UID stays until another Job is counted.
 * @param existing the UIDs of the Jobs that have ended and still exist
 */
export function nextCountedJobs({ cluster }: ReadContext, existing: string[] = []): string[] {
  const stored = cluster.status?.backup?.countedJobs ?? [];
  return existing.every((uid) => stored.includes(uid)) ? stored : existing;
}
