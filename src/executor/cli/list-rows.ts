import type { BackupRow } from '../../api/backup-rows.ts';
import { nameOf } from '../../archive/backup-names.ts';
import { parseObjectKey } from '../../archive/keys.ts';
import { shortId } from '../../archive/short-id.ts';
import { byKey } from '../../base/paths.ts';
import { sentences, type Words } from '../../base/words.ts';
import type { ListedBackup } from '../../history/backup.ts';
import { findMisdated, isFuture, misdatedMessage } from '../../history/latest.ts';
import { latestForProgram } from '../../history/products.ts';
import type { Kept, RetentionPlan } from '../../history/retention.ts';
import { plainReason, reasonLabels } from '../../history/retention-reasons.ts';
import { needsEarlierKeys, noteOnEarlierKeys } from '../../history/unseal-keys.ts';
import type { LatestQuery, LatestVerdict } from '../../history/verdict.ts';
import type { Catalogue, Unusable } from '../repository/catalogue.ts';
import { offerToAccept, unusablePredecessorNote } from '../repository/predecessor.ts';
import { findUnusable, futureBackups, mayBeRunning } from '../repository/unusable.ts';

const MARKS: Readonly<Record<Unusable['reason'], string>> = {
  archived: 'archived',
  damaged: 'unusable: damaged',
  unreadable: 'unusable: manifest not readable',
  'no-manifest': 'unusable: no manifest',
  'no-snapshot': 'unusable: no snapshot',
  future: 'dated in the future',
};

/** One row for everything that is named like a backup, oldest first. With a plan, each has its reason. */
export function listRows(
  catalogue: Catalogue,
  viewer: LatestQuery,
  verdict: LatestVerdict,
  plan?: RetentionPlan,
): BackupRow[] {
  const marksOf = marker(catalogue, viewer, verdict);
  const allReasons = retentionMarks(plan, (kept) => reasonLabels(kept).join(' + '));
  const oneReason = retentionMarks(plan, plainReason);
  const usable = catalogue.backups.map((backup) => {
    const { key, finished, kind, bytes, raft, seal } = backup;
    return {
      key,
      finished,
      kind,
      bytes,
      raftIndex: raft.index,
      sealKeyId: seal.keyId,
      marks: marksOf(backup),
    };
  });
  const unusable = catalogue.unusable.map((each) => {
    const { time = each.stored, kind = '' } = parseObjectKey(each.key) ?? {};
    const marks = [mayBeRunning(each, viewer.now) ? 'no manifest yet' : MARKS[each.reason]];
    return { key: each.key, finished: time, kind, marks };
  });
  return [...usable, ...unusable].sort(byKey).map((row) => ({
    id: shortId(row.key),
    ...row,
    finished: row.finished.toISOString(),
    marks: [...row.marks, ...(allReasons.get(row.key) ?? [])],
    ...(plan && { notes: [...row.marks, ...(oneReason.get(row.key) ?? [])] }),
  }));
}

/** Says for each key why its backup is kept, or that the next run deletes it. */
function retentionMarks(
  plan: RetentionPlan | undefined,
  why: (kept: Kept) => string,
): ReadonlyMap<string, readonly string[]> {
  return new Map<string, readonly string[]>([
    ...(plan?.keep ?? []).map((kept) => [kept.key, [`kept: ${why(kept)}`]] as const),
    ...(plan?.delete ?? []).map(({ key, because }) => [key, [`to be deleted: ${because}`]] as const),
  ]);
}

function marker(
  catalogue: Catalogue,
  viewer: LatestQuery,
  { latest, breaks, predecessors }: LatestVerdict,
): (backup: ListedBackup) => string[] {
  const isAmbiguous = latest !== undefined && findMisdated(catalogue, latest) !== undefined;
  const plainMark = isAmbiguous ? 'latest by date' : 'latest';
  const latestMark = findUnusable(catalogue, viewer) === undefined ? plainMark : 'latest usable';
  const withLostData = new Set(breaks.flatMap(({ withData }) => withData));
  const earlier = new Set(predecessors);
  return (backup) => [
    ...(backup === latest ? [latestMark] : []),
    ...(backup.archived === true ? [MARKS.archived] : []),
    ...(withLostData.has(backup.key) && !earlier.has(backup) ? ['has data that newer ones lack'] : []),
    ...(earlier.has(backup) ? ['earlier cluster'] : []),
    ...(latest && needsEarlierKeys(backup, latest) ? ['other unseal keys'] : []),
    ...(isFuture(backup.finished, viewer.now) ? [MARKS.future] : []),
  ];
}

/** What the marks of {@link listRows} mean in each case. */
export function listNotes(catalogue: Catalogue, viewer: LatestQuery, verdict: LatestVerdict): Words[] {
  const { backups, orphans, withoutObject, invalid } = catalogue;
  return [
    ...orphans.map(({ key }) => `${key} has no manifest yet; the next backup run verifies it and writes one`),
    ...withoutObject.map(({ key }) => `${key} has no snapshot: it was deleted, or has not been copied here yet`),
    ...invalid,
    ...notesOnLatest(catalogue, viewer, verdict),
    ...futureBackups(backups, viewer.now).map(({ failure }) => failure.words),
    ...notesOnProducts(backups, viewer),
    ...noteOnEarlierKeys(backups, verdict.latest),
  ];
}

/**
 * A note that names Vault's newest backup, if OpenBao has made backups too. No column has the product, and after a move
 * to OpenBao only Vault's backups lead back.
 */
function notesOnProducts(backups: readonly ListedBackup[], viewer: LatestQuery): Words[] {
  if (!backups.some(({ product }) => product === 'openbao')) return [];
  const last = latestForProgram(backups, { product: 'vault' }, viewer.now, viewer);
  if (last === undefined) return [];
  return [`${nameOf(last.key)} is the newest backup that Vault made. Those of OpenBao cannot be restored into Vault`];
}

function notesOnLatest(catalogue: Catalogue, viewer: LatestQuery, verdict: LatestVerdict): Words[] {
  const { latest, predecessors } = verdict;
  if (latest === undefined) return [];
  const misdated = findMisdated(catalogue, latest);
  const ofPredecessors = sentences(
    `${predecessors.length} backup(s) are of an earlier cluster with this name, so latest is ambiguous. ` +
      'Restore one by its ID.',
    offerToAccept(verdict, 'their data'),
  );
  return [
    misdated && misdatedMessage(latest, misdated),
    // The explanation of the hold has the breaks.
    ...verdict.doubts
      .filter(({ message }) => !verdict.against.some((each) => each.message === message))
      .map(({ message }) => message),
    unusablePredecessorNote(catalogue, latest, viewer.accepted, verdict),
    predecessors.length > 0 ? ofPredecessors : undefined,
  ].filter((note) => note !== undefined);
}
