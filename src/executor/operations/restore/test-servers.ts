/**
 * Keeps `restore --test` away from the cluster's own servers, and from the systems whose users it manages. Such a
 * restore replaces data, and leaves no record.
 */
import type { Settings } from '../../../api/settings.ts';
import { nameOf } from '../../../archive/backup-names.ts';
import type { BackupManifest } from '../../../archive/manifest.ts';
import { Failure } from '../../../base/failure.ts';
import { flag, sentences, words } from '../../../base/words.ts';
import { isFromElsewhere, isMachineLocal, sourceUrl } from '../../../history/addresses.ts';
import { hasMemberAt } from '../../../history/raft-log.ts';
import { evaluateLatest, type LatestQuery } from '../../../history/verdict.ts';
import { withLeader } from '../../../openbao/leader.ts';
import type { Repository } from '../../repository/repository.ts';
import type { RestoreTarget } from './plan.ts';
import { requireTarget, type RestoreInput } from './restore.ts';

/**
 * Refuses servers that have made the newest backup.
 * @param repository where the cluster's backups go
 * @throws {Failure} `config`, or why there is no active server
 */
export async function requireTestServers(
  input: RestoreInput,
  repository: Repository | undefined,
  query: LatestQuery,
): Promise<void> {
  const target = await requireTarget(input);
  for (const backup of await newestBackups(input, repository, { ...query, raftAddress: target.raftAddress })) {
    if (!(await hasMade(backup, target, input))) continue;
    const cause = `${target.address} has the cluster ID and address of the servers that made ${nameOf(backup.key)}`;
    throw new Failure('config', words`nothing was restored: ${flag('test')} is for other servers, but ${cause}`, {
      hint: sentences(
        words`To see what a restore would do, give --dry-run in place of ${flag('test')}.`,
        words`For a drill, name the test servers in ${flag('address')}.`,
        'If these are test servers, start them again with empty storage.',
      ),
    });
  }
}

/**
 * Refuses a drill that could change other systems, unless the user has stated that its servers cannot reach them.
 * @param effects what the restored data does in other systems, in sentences
 * @throws {Failure} `network-open`
 */
export function requireIsolation({ test, isolated }: Settings, effects: readonly string[]): void {
  if (test !== true || isolated === true || effects.length === 0) return;
  const harm = 'test servers with this backup would revoke or change credentials that production uses';
  throw new Failure('network-open', `nothing was restored: ${harm}`, {
    hint: words`Block their way to databases and other systems with a firewall, and then add ${flag('isolated')}.`,
  });
}

/**
 * Returns `latest` and, since that may be a clone's backup, its alternatives. Without a listing, the backup that is
 * being restored is the only evidence.
 */
async function newestBackups(
  { backup: { manifest }, signal }: RestoreInput,
  repository: Repository | undefined,
  query: LatestQuery,
): Promise<BackupManifest[]> {
  const catalogue = await repository?.list(signal).catch(() => undefined);
  const { latest, doubts = [] } = catalogue ? evaluateLatest(catalogue, query) : {};
  if (catalogue === undefined || latest === undefined) return manifest && manifest.isTest !== true ? [manifest] : [];
  return [latest, ...catalogue.backups.filter(({ key }) => doubts.some(({ alternative }) => alternative === key))];
}

/**
 * Whether the target's servers have made a backup. After their first drill, test servers have the cluster ID too, so
 * only addresses distinguish them.
 */
async function hasMade(backup: BackupManifest, target: RestoreTarget, input: RestoreInput): Promise<boolean> {
  if (backup.cluster.id !== target.clusterId) return false;
  const source = sourceUrl(backup);
  const isSource = source !== undefined && !isFromElsewhere(backup, input.cluster.addresses);
  if (backup.raft.members === undefined || target.raftAddress === undefined) return isSource;
  // The leader may have joined since the backup.
  if (!hasMemberAt(backup, target.raftAddress)) return isSource && !isMachineLocal(source);
  return isSource || !(await hasOtherLeader(source, target, input));
}

/**
 * Whether the server that sent a backup is a leader beside the target. Test servers in a network of their own may have
 * the cluster's Raft addresses, but two leaders were not elected in the same nanosecond. No token is sent.
 */
async function hasOtherLeader(
  source: string | undefined,
  target: RestoreTarget,
  { cluster, signal }: RestoreInput,
): Promise<boolean> {
  // On this machine, such a source may be the test server, while the target is the cluster.
  if (source === undefined || (isMachineLocal(source) && !isMachineLocal(target.address))) return false;
  const electionAt = (addresses: readonly string[]): Promise<string | undefined> =>
    withLeader({ ...cluster, addresses }, { signal }, async (node) => (await node.leadership(signal)).elected).catch(
      () => undefined,
    );
  const own = await electionAt(cluster.addresses);
  const other = await electionAt([source]);
  return own !== undefined && other !== undefined && other !== own && own === (await electionAt(cluster.addresses));
}
