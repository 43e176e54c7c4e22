/**
 * Which of its two sets of names a rebuilt cluster starts with. Kept disks wait for claims with the names that they
 * had, and the operator sees a disk only once a member runs on it.
 */
import { specOf } from '../../../api/cluster/resource.ts';
import { backsUpFirst } from '../../../api/cluster/upgrade.ts';
import { parseObjectKey } from '../../../archive/keys.ts';
import { memberNames, memberSets } from '../../../model/names.ts';
import type { ReadContext } from '../../model/context.ts';
import type { FoundBackup } from './search.ts';

/**
 * The set whose first member is to run next: one that may have kept disks, or else the one that has made the backup.
 * @param backup undefined while the store is down
 * @param empty the sets whose first disk is known to be empty
 */
export function nextSet(ctx: ReadContext, backup: FoundBackup | undefined, empty: readonly string[]): string {
  const { names } = ctx;
  const makers = memberSets(names.cluster).filter((set) =>
    memberNames(set).some((member) => backup?.members?.includes(member)),
  );
  const maker = makers.length === 1 ? makers[0] : undefined;
  return setsToAsk(ctx, backup, maker).find((set) => !empty.includes(set)) ?? maker ?? names.members;
}

/**
 * The sets that may have the newest disks, the likelier one first. A blue/green upgrade may have followed the backup.
 */
function setsToAsk({ names, cluster, spec }: ReadContext, backup: FoundBackup | undefined, maker?: string): string[] {
  const { strategy } = spec.upgrade;
  const [first, second] = memberSets(names.cluster);
  const [own, other] = maker === second ? [second, first] : [first, second];
  if (strategy !== 'BlueGreen') return [own];
  if (maker === undefined) return [own, other];
  if (parseObjectKey(backup?.key ?? '')?.kind === 'pre-upgrade') return [other, own];
  // The default shows nothing: the lost cluster may have had a stored `false`.
  return backsUpFirst(specOf(cluster).upgrade) ? [own] : [own, other];
}
