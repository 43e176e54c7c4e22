import * as z from 'zod';
import type { LiveServer } from './server.ts';

const healthSchema = z.object({ cluster_id: z.string() });

/** Names the server that will be written to, and says if the backup is of another cluster. That is allowed: it may have been rebuilt. */
export async function describeServer(
  { node, signal }: LiveServer,
  backupId: string | undefined,
): Promise<string> {
  // A proxy may not pass this path on.
  const health = await node
    .request('GET', 'sys/health', { query: { standbyok: 'true' }, signal })
    .catch(() => undefined);
  const liveId = healthSchema.safeParse(health).data?.cluster_id;
  const isOther = backupId !== undefined && liveId !== undefined && liveId !== backupId;
  return `OpenBao: ${node.address}${isOther ? ', which is NOT the cluster that this backup was made of' : ''}`;
}
