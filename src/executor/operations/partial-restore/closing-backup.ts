/**
 * Ends a partial restore with a backup. No earlier backup has both the restored data and the later writes, so without
 * this one `latest` would bring back what was just put right.
 */
import { describeArchive } from '../../../archive/manifest.ts';
import { causeOfEnd } from '../../../base/failure.ts';
import type { Words } from '../../../base/words.ts';
import type { ListedBackup } from '../../../history/backup.ts';
import { latestBackup } from '../../../history/latest.ts';
import { continues, sharesNoMember } from '../../../history/raft-log.ts';
import type { Hold } from '../../../history/retention-holds.ts';
import { evaluateLatest } from '../../../history/verdict.ts';
import type { OpenBaoNode } from '../../../openbao/node.ts';
import { holdIn } from '../../repository/inventory.ts';
import type { Repository } from '../../repository/repository.ts';
import { storeBackup } from '../backup/backup.ts';
import type { FreshSnapshot } from './fresh.ts';
import type { PartialInput } from './input.ts';

/** The backup that ends a partial restore, with the hold that is left; or why there is none. */
export type ClosingBackup =
  | { readonly state: 'Stored'; readonly key: string; readonly hold: Hold | undefined }
  | { readonly state: 'InCopy' | 'OtherServers' }
  | { readonly state: 'Failed'; readonly cause: Words };

/**
 * Stores the snapshot from which a restore was read back, if its servers have made the newest backup. No retention
 * follows. Never rejects, since the restore has succeeded.
 * @returns undefined if this run is not to make one
 */
export async function storeClosingBackup(
  input: PartialInput,
  leader: OpenBaoNode,
  fresh: FreshSnapshot,
): Promise<ClosingBackup | undefined> {
  const { destination, endsWithBackup, log, signal } = input;
  if (destination === undefined || !endsWithBackup) return undefined;
  try {
    const newest = latestBackup((await destination.list(signal)).backups, input.now(), input);
    if (newest?.firstStored !== undefined) return { state: 'InCopy' };
    if (newest === undefined || !isOfSameServers(newest, fresh)) return { state: 'OtherServers' };
    log('backing up the restored data');
    const key = await store(input, destination, { leader, fresh, newest });
    return { state: 'Stored', key, hold: await readHold(input, destination, newest).catch(() => undefined) };
  } catch (error) {
    return { state: 'Failed', cause: causeOfEnd(error, signal).words };
  }
}

/** Whether a snapshot continues a backup's Raft log with one of its members. A clone's must not become `latest`. */
function isOfSameServers(newest: ListedBackup, { survey, inventory }: FreshSnapshot): boolean {
  const clusterId = inventory.root.storage.clusterId();
  const live = { ...describeArchive(survey.archive, newest.seal.type), cluster: { id: clusterId, name: '' } };
  return newest.raft.members !== undefined && continues(newest, live) && !sharesNoMember(newest, live);
}

/** Stores the snapshot with the origin and the `keepLostFor` of the newest backup, which a restore is not given. */
async function store(
  input: PartialInput,
  repository: Repository,
  { leader, fresh, newest }: { leader: OpenBaoNode; fresh: FreshSnapshot; newest: ListedBackup },
): Promise<string> {
  const { origin, keepLostSeconds } = newest;
  const own = { repository, kind: 'manual', origin, stated: { keepLostSeconds }, started: fresh.requestedAt } as const;
  const { manifest } = await storeBackup({ ...input, ...own }, leader, (_known, broken) =>
    Promise.resolve({
      chunks: fresh.chunks(),
      broken,
      leaderBlockedMs: () => fresh.leaderBlockedMs,
      source: { role: 'leader', address: leader.address },
      // The snapshot has just shown the restored data.
      requireRecent: () => undefined,
    }),
  );
  return manifest.key;
}

async function readHold(
  { cluster, now, signal }: PartialInput,
  repository: Repository,
  { origin }: ListedBackup,
): Promise<Hold | undefined> {
  return holdIn(evaluateLatest(await repository.list(signal), { now: now(), origin, addresses: cluster.addresses }));
}
