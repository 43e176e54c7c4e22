import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { sleep } from '../../base/time.ts';
import type { Stored } from '../../kube/object.ts';
import { warning, type Words } from '../../base/words.ts';
import type { Access, Reader } from '../connection/access.ts';
import { findCluster } from './find-cluster.ts';

/** Seconds for which the operator may still be applying a changed spec. */
const APPLY_SECONDS = 15;

/**
 * Like {@link findCluster}, but waits until the operator has seen the latest spec. Jobs are made from the CronJob, which right after
 * `kubectl apply` still has the old target and credentials.
 */
export async function findAppliedCluster(
  access: Pick<Access<Reader>, 'client' | 'namespace'>,
  name: string | undefined,
  { log, signal }: { readonly log: (line: Words) => void; readonly signal: AbortSignal },
  wait = sleep,
): Promise<Stored<OpenBaoCluster>> {
  let cluster = await findCluster(access, name);
  for (let left = APPLY_SECONDS; left > 0 && !isObserved(cluster); left -= 1) {
    await wait(1_000, signal);
    cluster = await findCluster(access, cluster.metadata.name);
  }
  if (!isObserved(cluster)) {
    const change = `the last change of ${cluster.metadata.name}`;
    log(
      warning(`the operator has not applied ${change}, so this may use the earlier target and credentials.`),
    );
  }
  return cluster;
}

function isObserved({ metadata, status }: Stored<OpenBaoCluster>): boolean {
  return status?.observedGeneration === metadata.generation;
}
