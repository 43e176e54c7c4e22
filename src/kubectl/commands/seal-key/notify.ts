import type { OpenBaoCluster } from '../../../api/cluster/resource.ts';
import { sleep } from '../../../base/time.ts';
import type { Stored } from '../../../kube/object.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import type { Access } from '../../connection/access.ts';
import { reportsMissingKey } from '../../diagnosis/advice-on-data.ts';

type Cluster = Pick<Stored<OpenBaoCluster>, 'metadata'>;

/** Milliseconds between two reads of the status. */
const POLL_INTERVAL = 500;
/** Reads of the status: a reconcile takes a second or two, and the operator may be down. */
const POLLS = 30;

/** Starts a reconcile by changing an annotation, since Secrets are not watched. */
export async function notifyOperator(
  { client }: Pick<Access, 'client'>,
  { metadata }: Cluster,
  annotation: string,
  signal?: AbortSignal,
): Promise<void> {
  const annotations = { [annotation]: new Date().toISOString() };
  await client.patch(OpenBaoClusters, metadata, { metadata: { uid: metadata.uid, annotations } }, signal);
}

/**
 * Waits until the status no longer asks for a seal key, so that `status` does not advise another load.
 * @returns false after a timeout
 */
export async function untilKeyNoticed(
  { client }: Pick<Access, 'client'>,
  { metadata }: Cluster,
  signal: AbortSignal,
  pause = sleep,
): Promise<boolean> {
  for (let poll = 0; poll < POLLS; poll += 1) {
    const cluster = await client.get(OpenBaoClusters, metadata, signal);
    if (cluster === undefined || !reportsMissingKey(cluster)) return true;
    await pause(POLL_INTERVAL, signal);
  }
  return false;
}
