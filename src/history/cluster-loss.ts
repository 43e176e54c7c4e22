import { parseEngineList } from '../snapshot/engine-list.ts';
import { LOST, REGAINED } from './engine-loss.ts';
import type { BackupManifest } from '../snapshot/manifest.ts';
import { isOtherLog } from './raft-log.ts';
import {
  comparableContents,
  isFromElsewhere,
  isLegacy,
  restoresDataOf,
  type KnownBackup,
  type Step,
} from './restores.ts';

/** The cluster as a whole seems to have lost data, so the older backups may be the good ones. */
export interface SuspectedDataLoss {
  readonly reason: 'OtherCluster' | 'LogWentBack' | 'EntriesLost';
  /** Names the first affected backup, what it lacks, and the last one before it. */
  readonly message: string;
  /** Key of the last backup that has the data. */
  readonly lastGood: string;
}

/**
 * Compares each backup of one origin with the last good one.
 *
 * The Raft log continues after a restore, also of the latest backup into new servers. It goes back when an older backup is restored
 * into new servers. Backups of releases that did not count entries never start a hold.
 * @param history oldest first
 */
export function findClusterLoss([first, ...others]: readonly KnownBackup[]): SuspectedDataLoss | undefined {
  if (first === undefined) return undefined;
  let [good, previous] = [first, first];
  let found: SuspectedDataLoss | undefined;
  for (const next of others) {
    // Concurrent runs have no order.
    if (next.started < good.finished && good.started < next.finished) continue;
    found = found === undefined ? loss(good, previous, next) : remaining(found, good, { previous, next });
    previous = next;
    if (found === undefined) good = next;
  }
  return found;
}

function loss(
  good: BackupManifest,
  previous: KnownBackup,
  next: BackupManifest,
): SuspectedDataLoss | undefined {
  // What a restore replaced is in the backup that was made before it. `findUnrecordedRestores` checks that there was one.
  if (previous.kind === 'pre-restore' || next.contents === undefined) return undefined;
  const found = differenceOf(good, next);
  const { replacedBy: record } = previous;
  // A restore into a scratch server does not explain why the live cluster has another ID.
  const isRestored = record?.clusterId === next.cluster.id && !isFromElsewhere(next, record.addresses);
  return isRestored && found?.reason === 'OtherCluster' ? undefined : found;
}

/** What is left of a loss. Only a restore ends it: a log or an engine that grows brings nothing back. */
function remaining(
  found: SuspectedDataLoss,
  good: BackupManifest,
  step: Step,
): SuspectedDataLoss | undefined {
  const { next } = step;
  if (next.contents === undefined) return found;
  if (found.reason !== 'OtherCluster' && !isRestored(found, good, step) && !isEngineBack(good, step))
    return found;
  const now = differenceOf(good, next, found.reason === 'EntriesLost' ? REGAINED : LOST);
  return now?.reason === found.reason ? found : now;
}

function isRestored({ reason }: SuspectedDataLoss, good: BackupManifest, step: Step): boolean {
  const { kind, replacedBy } = step.previous;
  // Earlier releases leave no record, and have ended their own holds like this.
  if (replacedBy === undefined) return kind === 'pre-restore' && isLegacy(step.previous) && isLegacy(good);
  return restoresDataOf(good, step) && (reason !== 'LogWentBack' || replacedBy.raftIndex === good.raft.index);
}

/** Only a restore brings back a KV engine of version 2 that had vanished. */
function isEngineBack(good: BackupManifest, { previous, next }: Step): boolean {
  const [had, lacked, has] = [good, previous, next].map(({ contents }) => parseEngineList(contents?.engines));
  if (!had || !lacked || !has) return false;
  return had.entries().some(([id, { secrets }]) => secrets > 0 && !lacked.has(id) && has.has(id));
}

/**
 * What the cluster as a whole has lost between two backups.
 * @param share of the entries that has to be left
 */
export function differenceOf(
  good: KnownBackup,
  next: KnownBackup,
  share = LOST,
): SuspectedDataLoss | undefined {
  const lastGood = good.key;
  if (next.cluster.id !== good.cluster.id) {
    return {
      reason: 'OtherCluster',
      message: `${next.key}: is of another cluster than ${lastGood}`,
      lastGood,
    };
  }
  if (next.raft.index < good.raft.index) {
    const servers = isOtherLog(good, next)
      ? '. They are of other servers: check that neither is a clone'
      : '';
    const message = `${next.key}: has Raft index ${next.raft.index}, but the older ${lastGood} has ${good.raft.index}${servers}`;
    return { reason: 'LogWentBack', message, lastGood };
  }
  const contents = comparableContents(next, good);
  const [left = Infinity, had = 0] = [entriesOf(contents, good.contents), entriesOf(good.contents, contents)];
  if (left >= had * share) return undefined;
  const message = `${next.key}: has ${left} entries, but the older ${lastGood} has ${had}`;
  return { reason: 'EntriesLost', message, lastGood };
}

/** Issued certificates are left out if both backups count them: a tidy is no loss. */
function entriesOf(
  contents: BackupManifest['contents'],
  other: BackupManifest['contents'],
): number | undefined {
  if (contents === undefined) return undefined;
  const { entries, certificates = 0 } = contents;
  return other?.certificates === undefined ? entries : entries - certificates;
}
