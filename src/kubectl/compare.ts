import type { OpenBaoCluster } from '../api/cluster/resource.ts';
import { readCompared, type Compared } from '../api/difference.ts';
import { Failure } from '../base/failure.ts';
import type { Stored } from '../kube/object.ts';
import type { Access } from './access.ts';
import { runBesideCopy, type Waiting } from './exec-executor.ts';
import { withLiveServer } from './openbao-session.ts';
import { readPermissions } from './permissions.ts';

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
  { process, ...waiting }: Waiting & { readonly process: Pick<NodeJS.Process, 'env'> },
): Promise<Compared> {
  const { signal } = waiting;
  await withLiveServer(access, cluster, { env: process.env, signal }, async (live) => {
    const permissions = await readPermissions(live);
    if (await permissions.allow('read', SNAPSHOT)) return;
    throw new Failure('server-forbidden', 'your token may not see the names of all secrets', {
      hint: `Its policy needs: path "${SNAPSHOT}" { capabilities = ["read"] }`,
    });
  });
  const { compared } = await runBesideCopy(access, cluster, ['compare', '--', ...keys], waiting);
  const found = readCompared(compared);
  if (found !== undefined) return found;
  throw new Failure('config', 'the backup executor did not send what it found', {
    hint: 'It has another version than this plugin: upgrade the older one.',
  });
}
