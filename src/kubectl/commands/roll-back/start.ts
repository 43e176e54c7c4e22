/** Follows the new cluster of a roll-back until it has its data. */
import { commandForUser } from '../../../advice/actions.ts';
import { conditionOf } from '../../../advice/subject.ts';
import { isInitProgressing } from '../../../api/cluster/init-from.ts';
import type { OpenBaoCluster } from '../../../api/cluster/resource.ts';
import { allowedDataMs } from '../../../api/data-time.ts';
import { Failure } from '../../../base/failure.ts';
import { words } from '../../../base/words.ts';
import type { Stored } from '../../../kube/object.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import type { Access } from '../../connection/access.ts';
import type { CommandProgress } from '../../jobs/wait-for-job.ts';
import type { RecordedRollBack } from './record.ts';
import { waitAtMost } from './wait.ts';

type Cluster = Stored<OpenBaoCluster>;

const START_TIMEOUT_MS = 60 * 60_000;

/**
 * Waits until the new cluster serves the data of the backup, and can make backups.
 * @throws {Failure} `restore-unsettled` if it needs a person, or has started with other data
 */
export async function untilRolledBack(
  { client }: Pick<Access, 'client'>,
  { ref, key, bytes }: RecordedRollBack,
  { log, signal }: CommandProgress,
): Promise<Cluster> {
  const { name } = ref;
  const hint = words`${commandForUser('status', { cluster: name })} shows what to do.`;
  const requireCluster = async (): Promise<Cluster> => {
    const now = await client.get(OpenBaoClusters, ref, signal);
    if (now === undefined) throw new Failure('restore-unsettled', `${name} was deleted while it started with ${key}`);
    return now;
  };
  let cluster = await requireCluster();
  let state = '';
  const timeoutMs = START_TIMEOUT_MS + allowedDataMs(bytes, 'restore');
  const isDone = await waitAtMost(timeoutMs, signal, async () => {
    cluster = await requireCluster();
    const open = (['Initialized', 'Ready', 'BackupReady'] as const).find(
      (type) => !conditionOf({ cluster }, type, 'True'),
    );
    const { message = state } = (open && conditionOf({ cluster }, open)) ?? {};
    if (message !== state) log(message);
    state = message;
    const problem = whyNotRestored(cluster, key);
    if (problem !== undefined)
      throw new Failure('restore-unsettled', `${name} has not started with ${key}: ${problem}`, { hint });
    return open === undefined;
  });
  if (!isDone) throw new Failure('restore-unsettled', `${name} is not ready yet: ${state}`, { hint });
  return cluster;
}

function whyNotRestored(cluster: Cluster, key: string): string | undefined {
  const init = conditionOf({ cluster }, 'Initialized');
  // The operator tries a failed restore again.
  if (init === undefined || isInitProgressing(init) || init.reason === 'RestoreFailed') return undefined;
  return init.reason === 'Restored' && cluster.status?.initFrom?.backup === key ? undefined : init.message;
}
