/** Chooses a backup for an older program: for Vault, or for an earlier version of OpenBao. */
import { posix } from 'node:path';
import type { VersionBackup } from '../api/version-backups.ts';
import { fitOf, type FitSide } from '../archive/fit.ts';
import { isOlder } from '../base/version.ts';
import { wasTest } from './addresses.ts';
import { canBeLatest, type ListedBackup } from './backup.ts';
import { type History, openRestores, restoredKey } from './history.ts';
import { latestBackup, type LatestFilter } from './latest.ts';
import { type Doubt, doubtsOfRestores, evaluateLatest, type LatestQuery } from './verdict.ts';

const productOf = ({ product = 'openbao' }: ListedBackup): FitSide['product'] => product;

/** Returns the backup that `latest` would mean among those that the program of some servers is known to read. */
export function latestForProgram(
  backups: readonly ListedBackup[],
  { product, version }: FitSide,
  now: Date,
  filter: LatestFilter,
): ListedBackup | undefined {
  const fitting = backups.filter((backup) => {
    const maker = { product: productOf(backup), version: backup.openbao.version };
    const isKnown = maker.version !== undefined || maker.product === 'vault';
    return isKnown && fitOf(maker, { product, version }, { isForced: false }).fits;
  });
  return latestBackup(fitting, now, filter);
}

/**
 * Returns the doubts about a backup that is offered to a person: those of `latest` before the next backup was made, and
 * any later restore of older data.
 */
export function doubtsAbout(history: History, offered: ListedBackup, query: LatestQuery): Doubt[] {
  const next = history.backups.find((backup) => canBeLatest(backup) && backup.started > offered.finished);
  const { doubts } = evaluateLatest(history, { ...query, before: next?.started });
  const ofOlder = openRestores(history, offered).filter(
    (restore) => (restoredKey(history.backups, restore) ?? '') < offered.key && !wasTest(restore, offered),
  );
  const all = [...doubtsOfRestores(history, offered, ofOlder), ...doubts];
  return [...new Map(all.map((doubt) => [doubt.message, doubt])).values()];
}

/** Versions that a report names at most, and alternatives for each. */
const MAX_NAMED = 3;

/**
 * Returns the latest backup of each of the last versions that have served the data of a backup, newest first.
 * @param known the doubts about that backup, if the caller has them
 */
export function latestOfEachVersion(
  history: History,
  like: ListedBackup,
  query: LatestQuery,
  { olderThan, known }: { readonly olderThan?: string | undefined; readonly known?: readonly Doubt[] } = {},
): VersionBackup[] {
  const own = history.backups.filter(
    (each) => each.cluster.id === like.cluster.id && productOf(each) === productOf(like),
  );
  return [...Map.groupBy(own, ({ openbao }) => openbao.version)]
    .flatMap(([version, made]) => {
      const backup = latestBackup(made, query.now, query);
      return version && backup && (!olderThan || isOlder(version, olderThan)) ? { version, backup } : [];
    })
    .sort((one, other) => (one.backup.key < other.backup.key ? 1 : -1))
    .slice(0, MAX_NAMED)
    .map(({ version, backup }) => {
      const { key } = backup;
      const doubts = (key === like.key ? known : undefined) ?? doubtsAbout(history, backup, query);
      const readable = history.backups.filter((each) => each.key !== key && !isOlder(version, each.openbao.version));
      const named = new Set(doubts.map(({ alternative }) => alternative));
      const alternatives = readable.filter((each) => named.has(each.key)).map((each) => posix.basename(each.key));
      const [{ reason } = {}] = doubts;
      return {
        version,
        key,
        ...(reason && { doubt: { reason, alternatives: alternatives.slice(-MAX_NAMED).reverse() } }),
      };
    });
}
