/** Tells apart the backups that different programs have made: Vault and OpenBao, and the versions of each. */
import type { VersionBackup } from '../api/version-backups.ts';
import { fitOf, type FitSide } from '../archive/fit.ts';
import type { ListedBackup } from './backup.ts';
import { latestBackup, type LatestFilter } from './latest.ts';

/** Returns the product and version that made a backup. */
function makerOf({ product = 'openbao', openbao: { version } }: ListedBackup): Pick<FitSide, 'product' | 'version'> {
  return { product, version };
}

/** Whether Vault has made a backup after OpenBao. No data goes that way, so the later backup is of older disks. */
export function isBackToVault(earlier: ListedBackup, later: ListedBackup): boolean {
  const { product, version } = makerOf(earlier);
  // A manifest without a version or members may be of either program.
  const isKnown = version !== undefined && earlier.raft.members !== undefined;
  return later.product === 'vault' && product === 'openbao' && isKnown;
}

/** Returns the backup that `latest` would mean among those that the program of some servers is known to read. */
export function latestForProgram(
  backups: readonly ListedBackup[],
  { product, version }: FitSide,
  now: Date,
  filter: LatestFilter,
): ListedBackup | undefined {
  const fitting = backups.filter((backup) => {
    const maker = makerOf(backup);
    const isKnown = maker.version !== undefined || maker.product === 'vault';
    return isKnown && fitOf(maker, { product, version }, { isForced: false }).fits;
  });
  return latestBackup(fitting, now, filter);
}

/** Versions that a report names at most. */
const MAX_VERSIONS = 3;

/** Returns the latest backup of each of the last versions that have served the data of a backup, newest first. */
export function latestOfEachVersion(backups: readonly ListedBackup[], like: ListedBackup, now: Date): VersionBackup[] {
  const { product } = makerOf(like);
  const own = backups.filter((backup) => backup.cluster.id === like.cluster.id && makerOf(backup).product === product);
  return [...Map.groupBy(own, ({ openbao }) => openbao.version)]
    .flatMap(([version, made]) => {
      const key = latestBackup(made, now)?.key;
      return version && key ? { version, key } : [];
    })
    .sort((one, other) => (one.key < other.key ? 1 : -1))
    .slice(0, MAX_VERSIONS);
}
