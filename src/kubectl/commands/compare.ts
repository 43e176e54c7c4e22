import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { readCompared, type Compared } from '../../api/difference.ts';
import { Failure } from '../../base/failure.ts';
import type { Stored } from '../../kube/object.ts';
import type { Access } from '../connection/access.ts';
import { execInSandboxPod, type Progress } from '../jobs/exec-executor.ts';
import { withLiveServer } from '../live/session.ts';
import { readPermissions } from '../live/permissions.ts';

/** Who may read this may read all data, so also its names. */
const SNAPSHOT = 'sys/storage/raft/snapshot';

/**
 * Compares two backups by what is in them.
 * @throws {Failure} `server-forbidden` for users who may not see all names
 */
export async function compare(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  keys: readonly [string, string],
  { process, ...waiting }: Progress & { readonly process: Pick<NodeJS.Process, 'env'> },
): Promise<Compared> {
  const { signal } = waiting;
  await withLiveServer(access, cluster, { env: process.env, signal }, async (live) => {
    const permissions = await readPermissions(live);
    if (await permissions.allow('read', SNAPSHOT)) return;
    throw new Failure('server-forbidden', 'your token may not see the names of all secrets', {
      hint: `Its policy needs: path "${SNAPSHOT}" { capabilities = ["read"] }`,
    });
  });
  const { compared } = await execInSandboxPod(access, cluster, ['compare', '--', ...keys], waiting);
  const found = readCompared(compared);
  if (found !== undefined) return found;
  throw new Failure('config', 'the backup executor did not send what it found', {
    hint: 'It has another version than this plugin: upgrade the older one.',
  });
}
