/**
 * Finds all breaks of a cluster. identity-breaks.ts and content-breaks.ts find those that the backups show. This
 * file adds those that only a mark still shows, because the backups that showed them were deleted.
 */
import { posix } from 'node:path';
import { nameOf } from '../archive/backup-names.ts';
import { parseObjectKey } from '../archive/keys.ts';
import { folderOf } from '../base/paths.ts';
import { isAccepted } from './acceptance.ts';
import { wasTest } from './addresses.ts';
import { canBeLatest, type ListedBackup, positionIn } from './backup.ts';
import { breakWithEvidence, type ContentLoss, findLosses } from './content-breaks.ts';
import { describeLackedEngine } from './describe-engines.ts';
import { endOfMarked, endOfShown } from './endings.ts';
import { type Break, type BreakMark, byScope, type History, type StoredBreak } from './history.ts';
import { describeLackedData, findIdentityBreaks } from './identity-breaks.ts';
import { type BackupInLineage, type CallerContext, findLineage, type Lineage, type OtherRestore } from './lineage.ts';
import { acceptanceContext } from './order.ts';
import { continues } from './raft-log.ts';

/**
 * Returns the breaks up to the backup `newest` that no person has accepted, including those that a restore has ended.
 * Breaks of the whole cluster come first, and then the losses by size, largest first.
 */
export function findBreaks(history: History, newest: ListedBackup, context: CallerContext): Break[] {
  const lineage = findLineage(history, newest, context);
  const identity = findIdentityBreaks(history, lineage, newest);
  const compared = comparableBackups(history, lineage, newest);
  const losses = findLosses(compared);
  const stored = history.marks.flatMap((mark) => storedBreaks(mark, { history, lineage, compared, losses, newest }));
  const shown = losses
    .toSorted((a, b) => b.size - a.size)
    .map((loss) => ({
      ...breakWithEvidence(loss, compared),
      endedAt: loss.found.endedAt ?? endOfShown(loss, compared),
    }));
  const found = [...identity, ...shown];
  const byBackup = Map.groupBy(
    found.flatMap((each) => each.withData.map((key) => ({ key, each }))),
    ({ key }) => key,
  );
  const isCovered = (marked: Break): boolean =>
    byBackup.get(marked.lastGood)?.some(({ each }) => covers(each, marked)) === true;
  return [...found, ...stored.filter((each) => !isCovered(each))].sort(byScope);
}

/**
 * Whether a break that the backups show makes one from the mark of its backup redundant. The engine is compared,
 * because one backup can be the last good one for several engines.
 */
function covers({ engine, firstBad, keepsAll, isQuiet, endedAt }: Break, stored: Break): boolean {
  if ((endedAt ?? stored.endedAt) !== undefined || (stored.keepsAll && !keepsAll)) return false;
  // An engine that was emptied and filled again seems to lack only versions, once its empty backups are deleted.
  if (isQuiet === true && stored.isQuiet !== true && stored.firstBad !== firstBad) return false;
  return stored.engine === undefined || stored.engine.id === engine?.id;
}

/**
 * Returns the part of a lineage whose contents can be compared: the backups with the present cluster ID, without the
 * pre-restore backups of other servers. The restores before a dropped backup move to the next one that stays.
 */
function comparableBackups({ restores }: History, { compared }: Lineage, newest: ListedBackup): BackupInLineage[] {
  const { id } = (
    canBeLatest(newest) ? newest : (compared.findLast(({ backup }) => canBeLatest(backup))?.backup ?? newest)
  ).cluster;
  const own: BackupInLineage[] = [];
  const pending: OtherRestore[] = [];
  let takeOver: BackupInLineage['takeOver'];
  const first = compared.find(({ backup }) => canBeLatest(backup) && backup.cluster.id === id)?.backup;
  for (const { backup, takeOver: next, restores: others = [] } of compared) {
    takeOver = next ?? takeOver;
    pending.push(...others);
    // Once another cluster has backed up, a take-over no longer shows which data the servers have.
    if (canBeLatest(backup) && backup.cluster.id !== id) takeOver = undefined;
    // Rebuilt servers continue no backup, but an offer to accept their first has to name what it lacks.
    const isOwn =
      (backup === newest && takeOver !== undefined) || isOfServers(restores, backup, own.at(-1)?.backup, first);
    if (backup.cluster.id !== id || !isOwn) continue;
    own.push({ backup, takeOver, restores: pending.splice(0) });
    takeOver = undefined;
  }
  return own;
}

/**
 * Whether a backup counts as one of the cluster's own servers. An eligible backup always does. A pre-restore backup has
 * to continue the backup before it or, if there is none, to lead to the first eligible backup.
 */
function isOfServers(
  restores: History['restores'],
  backup: ListedBackup,
  previous: ListedBackup | undefined,
  first: ListedBackup | undefined,
): boolean {
  const other = previous ?? first;
  if (canBeLatest(backup) || other === undefined) return true;
  const fits = other === previous ? continues(other, backup) : continues(backup, other);
  return fits && !restores.some((restore) => restore.beside === backup.key && wasTest(restore, other));
}

/** What {@link findBreaks} has worked out before it reads the marks. */
interface Findings {
  readonly history: History;
  readonly lineage: Lineage;
  readonly compared: readonly BackupInLineage[];
  readonly losses: readonly ContentLoss[];
  readonly newest: ListedBackup;
}

/**
 * Returns the breaks in a mark that no person has accepted. A mark that cannot be read counts as a loss of unknown
 * data, unless the backups show which loss it meant.
 */
function storedBreaks({ key, breaks, isOrphan }: BreakMark, findings: Findings): Break[] {
  const { history, losses, newest } = findings;
  if (key === newest.key || (breaks === undefined && losses.some((loss) => loss.found.withData.includes(key))))
    return [];
  const good = history.backups[positionIn(history.backups, key)];
  const all = (breaks ?? [{ kind: 'EntriesLost', keepsAll: false }])
    .map((stored) => breakFromMark(key, good, stored, newest))
    .flatMap((each) => (good ? withEnd(each, findings) : withEndWithoutManifest(each, findings)));
  return isOrphan === true && good === undefined ? all.map(withoutBackup) : all;
}

/** Turns a break into one whose last good backup has vanished from the store. */
function withoutBackup(stored: Break): Break {
  const message = `${stored.message}, which is no longer in the store`;
  return { ...stored, message, withData: [], isGone: true };
}

/** Rebuilds a break from the fields that its mark stores. */
function breakFromMark(
  lastGood: string,
  good: ListedBackup | undefined,
  { kind, firstBad: named, keepsAll, engine, isOfOldVersions }: StoredBreak,
  newest: ListedBackup,
): Break {
  // A copied mark has the key from the first store, whose prefix may sort anywhere, so only the file name is used.
  const firstBad = named && folderOf(lastGood) + posix.basename(named);
  // Retention may delete the first bad backup of a loss, so the message does not name it.
  const message =
    kind === 'EntriesLost'
      ? `a later backup lacks data of the older ${nameOf(lastGood)}`
      : `backup ${nameOf(firstBad ?? newest.key)} does not continue the older ${nameOf(lastGood)}`;
  return {
    kind,
    message,
    lacks: engine ? describeLackedEngine(engine.id, good) : describeLackedData(kind, lastGood, firstBad),
    lastGood,
    firstBad,
    keepsAll,
    withData: [lastGood],
    engine,
    isQuiet: isOfOldVersions,
    isMarked: true,
  };
}

/**
 * Adds its end to a break from a mark, if the manifest of its last good backup is available. Returns nothing if that
 * backup is not compared, as after an acceptance.
 */
function withEnd(stored: Break, findings: Findings): Break[] {
  const compared = stored.kind === 'EntriesLost' ? findings.compared : findings.lineage.compared;
  const at = compared.findIndex(({ backup }) => backup.key === stored.lastGood);
  const [good, ...later] = at < 0 ? [] : compared.slice(at);
  if (good === undefined || later.length === 0) return [];
  if (stored.kind !== 'EntriesLost')
    return [{ ...stored, endedAt: later.find(({ takeOver }) => takeOver !== undefined)?.backup.key }];
  return [{ ...stored, endedAt: endOfMarked(stored, good.backup, afterFirstBad(stored, later)) }];
}

/** Like {@link withEnd}, if the last good backup is archived, damaged or gone, so that only its key is known. */
function withEndWithoutManifest(stored: Break, { lineage, newest }: Findings): Break[] {
  const { lastGood } = stored;
  const isOwn = lastGood <= newest.key && parseObjectKey(lastGood)?.clusterId === parseObjectKey(newest.key)?.clusterId;
  if (!isOwn || isAccepted(lastGood, acceptanceContext(lineage.backups, lineage.accepted))) return [];
  const later = lineage.compared.filter(({ backup }) => backup.key > lastGood);
  return [{ ...stored, endedAt: endOfMarked(stored, undefined, afterFirstBad(stored, later)) }];
}

/** Leaves out the backups up to the first bad one, which still have the engine if the loss was slow. */
function afterFirstBad({ firstBad = '' }: Break, later: readonly BackupInLineage[]): BackupInLineage[] {
  return later.slice(later.findLastIndex(({ backup }) => backup.key <= firstBad) + 1);
}

/**
 * Returns the last backup of an origin if it shows that a restore goes into the cluster's own servers. It does if it is
 * a pre-restore backup of servers with this cluster ID, and there is no identity break up to it.
 */
export function backupShowingTakeOver(
  history: History,
  origin: string | undefined,
  clusterId: string | undefined,
  context: CallerContext,
): ListedBackup | undefined {
  const last = history.backups.findLast((backup) => backup.origin === origin && backup.isTest !== true);
  if (last === undefined || canBeLatest(last) || last.cluster.id !== clusterId) return undefined;
  const asEligible = { ...last, kind: 'manual' } as const;
  return findIdentityBreaks(history, findLineage(history, asEligible, context), asEligible).length === 0
    ? last
    : undefined;
}
