/** Which backups `changes` goes through. */
import type { UnreadBackup } from '../../../api/changes.ts';
import { objectProblem } from '../../../archive/backup-names.ts';
import { parseObjectKey } from '../../../archive/keys.ts';
import { wasTest } from '../../../history/addresses.ts';
import type { ListedBackup } from '../../../history/backup.ts';
import { isAfter, restoredKey, timeOfRestore } from '../../../history/history.ts';
import { isFuture } from '../../../history/latest.ts';
import { inOrder } from '../../../history/order.ts';
import type { Catalogue } from '../../repository/catalogue.ts';
import { futureBackups, mayBeRunning } from '../../repository/unusable.ts';
import { rollbacksIn } from '../recover/discarded.ts';

/** A restore between two backups, or after the last. */
export interface Restored {
  readonly time: Date;
  /** Key of its backup, or the path of its file. */
  readonly restored: string;
}

/** A backup to read. */
export interface Stop {
  readonly manifest: ListedBackup;
  /** Whether a restore has discarded its data. */
  readonly isDiscarded: boolean;
  /** The restores between this backup and the next. */
  readonly restores: readonly Restored[];
}

/** The backups of one cluster in a period. */
export interface BackupsInRange {
  /** The backups to read, oldest first. */
  readonly stops: readonly Stop[];
  /** The backups that the listing already shows to be unusable. */
  readonly unusable: readonly UnreadBackup[];
  /** Key of the newest backup of another cluster in that period. */
  readonly otherCluster: string | undefined;
}

/** What limits a route. */
export interface RouteQuery {
  /** The backup that `latest` means, or the named one. It decides the cluster. */
  readonly last: ListedBackup;
  readonly since?: Date | undefined;
  readonly before?: Date | undefined;
  readonly now: Date;
}

/** The backups of a period, also the pre-restore ones, and the last one before it: a change shows only against that. */
export function routeThrough(catalogue: Catalogue, query: RouteQuery): BackupsInRange {
  const { last, since, before, now } = query;
  const endsInTime = (time: Date): boolean => before === undefined || time < before;
  const listed = catalogue.backups.filter(
    ({ key, isTest, finished }) =>
      key === last.key || (isTest !== true && !isFuture(finished, now) && endsInTime(finished)),
  );
  const own = ofCluster(inOrder(listed, catalogue.modified), last);
  const baseline = own.findLastIndex(({ finished }) => since !== undefined && finished < since);
  const chosen = own.slice(Math.max(baseline, 0));
  const beginsInTime = (time: Date): boolean => time >= (own[baseline]?.started ?? since ?? time);

  const restores = Map.groupBy(catalogue.restores, (each) => chosen.findLast((one) => isAfter(each, one)));
  const rollbackOf = rollbacksIn(catalogue);
  const stops = chosen.map((manifest) => ({
    manifest,
    isDiscarded: rollbackOf(manifest.key) !== undefined,
    restores: (restores.get(manifest) ?? []).flatMap((each) => {
      const time = new Date(timeOfRestore(each));
      const restored = restoredKey(catalogue.backups, each);
      return restored === undefined || wasTest(each, manifest) || !endsInTime(time) ? [] : { time, restored };
    }),
  }));
  const unusable = [...catalogue.unusable, ...futureBackups(catalogue.backups, now)]
    .filter((each) => {
      const { clusterId, time = each.stored } = parseObjectKey(each.key) ?? {};
      const isOwn = clusterId !== undefined && last.cluster.id.startsWith(clusterId) && each.key !== last.key;
      return isOwn && beginsInTime(time) && endsInTime(time) && !mayBeRunning(each, now);
    })
    .map(({ key, failure }) => ({ backup: key, code: failure.code, problem: objectProblem(failure, key) }));
  const members = new Set(own);
  const other = listed.findLast(
    (each) => each.kind !== 'pre-restore' && !members.has(each) && beginsInTime(each.started),
  );
  return { stops, unusable, otherCluster: other?.key };
}

/**
 * Returns the backups of the cluster that made `last`. A rebuilt cluster continues the backups of another origin. A
 * clone that backs up beside it has the same ID, and other data, so its backups are left out.
 */
function ofCluster(backups: readonly ListedBackup[], last: ListedBackup): ListedBackup[] {
  const related = backups.filter(({ cluster }) => cluster.id === last.cluster.id);
  const first = related.findIndex(({ origin }) => origin === last.origin);
  return related.filter(({ origin }, at) => at < first || origin === last.origin);
}
