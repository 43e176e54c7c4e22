import type { MemoryStore } from '../../../simulation/store/memory-store.ts';
import { startRecord } from '../operations/restore/records.ts';
import { repositoryIn } from './backups.ts';

/**
 * Leaves the records of a restore that takes over. Without the cluster ID that it has given the servers, it is not
 * confirmed.
 */
export async function recordRestore(
  store: MemoryStore,
  {
    clusterId,
    ...started
  }: {
    readonly restored: string;
    readonly time: Date;
    readonly origin?: string;
    readonly clusterId?: string | undefined;
  },
): Promise<void> {
  const { signal } = new AbortController();
  const { end } = await startRecord(repositoryIn(store), { ...started, takesOver: true }, signal);
  if (clusterId !== undefined) await end({ time: started.time, applied: true, clusterId }, signal);
}
