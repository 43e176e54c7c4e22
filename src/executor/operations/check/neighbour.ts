/** Whether the cluster's folder and another tool get in each other's way. */
import { Failure } from '../../../base/failure.ts';
import { printable } from '../../../base/layout.ts';
import { findSnapshotAgent } from '../../repository/foreign-snapshots.ts';
import type { Repository } from '../../repository/repository.ts';
import { type CheckFinding, findingOf } from './finding.ts';

/**
 * Warns if the snapshot agent of the official Helm chart writes into the cluster's folder, or into one above it. The
 * agent's expiry takes each line of its folder's listing for a snapshot: it fails on a subfolder, and deletes any old
 * file.
 */
export async function checkNeighbour(repository: Repository, now: Date, signal: AbortSignal): Promise<CheckFinding[]> {
  const folder = await findSnapshotAgent(repository, now, signal);
  if (folder === undefined) return [];
  const agent = `the chart's snapshot agent writes to ${folder === '' ? 'the top of the bucket' : printable(folder)}`;
  const effect =
    folder === repository.prefix
      ? 'which is the folder of these backups. If it expires snapshots, it DELETES these backups too'
      : 'and these backups are below that. If it expires snapshots, its Job now fails, and nothing expires';
  const failure = new Failure('config', `${agent}, ${effect}`, {
    hint: "Set the chart's snapshotAgent.config.s3Uri to a folder beside the backups, and move its snapshots there.",
  });
  return findingOf({ side: 'store', check: 'folder', optional: true }, failure);
}
