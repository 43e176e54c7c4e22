import { byKey } from '../base/paths.ts';
import { backupName } from './acceptance.ts';
import { openRestores, restoredKey, type Restore } from './history.ts';
import { inOrder, type StoredTimes } from './order.ts';
import { findLosses, type Hold, type Losses } from './losses.ts';
import type { BackupManifest } from '../snapshot/manifest.ts';
import { disregardedRestore, withAllAddresses, type KnownBackup } from './restores.ts';
import { applyLimits, hasLimit, type Limits } from './retention-limits.ts';
import { neededLinks, type Guard } from './retention-links.ts';
import { explain, periodsOf, type Assessment, type KeepReason, type Rule } from './retention-reasons.ts';
import { applyRules, unmatchedPins } from './retention-rules.ts';
import { isFirstOfNewServers, lastOfOtherServers } from './retention-servers.ts';
import { splitByScope } from './retention-scope.ts';

/** Which backups are deleted. */
export interface RetentionPolicy extends Limits {
  /** Milliseconds after which something unfinished counts as abandoned. */
  readonly abandonedAfter: number;
}

/** The backups of a cluster that exist. */
export interface StoredBackups {
  /** The backup that this run has verified. Only older ones of its cluster and origin are deleted. */
  readonly verified: BackupManifest | undefined;
  readonly manifests: readonly KnownBackup[];
  /** Backups that failed a check in this run, with the cause. They are kept, and displace no other. */
  readonly failedChecks?: ReadonlyMap<string, string>;
  /** Keys of the manifests whose snapshot is marked as damaged. The limits apply to them, but they displace no other. */
  readonly damaged?: ReadonlySet<string>;
  /** Backups whose manifest is in an archive tier. `isMarked` if an earlier run found data in them that newer ones lack. */
  readonly archived?: readonly { readonly key: string; readonly isMarked: boolean }[];
  readonly restores?: readonly Restore[];
  /** When the store received each snapshot. For a copy, when the first store did. */
  readonly modified?: StoredTimes | undefined;
  /** Manifests without their snapshot, and when they were stored. */
  readonly withoutObject: readonly { readonly key: string; readonly modified: Date }[];
  /** Key of a backup that a person has accepted. Losses up to it do not count. */
  readonly accepted?: string | undefined;
  /** When the store received each snapshot, by the listing alone. In `modified`, the manifest of a copy gives the time of the first store. */
  readonly received?: StoredTimes | undefined;
  /** The addresses of the cluster's servers, as far as this run knows them. */
  readonly addresses?: readonly string[] | undefined;
}

/** What happens to one backup, or to a manifest without its snapshot. `because` follows its key in messages. */
export interface Decision {
  readonly key: string;
  readonly because: string;
}

/** A {@link Decision} to keep. */
export interface Kept extends Decision {
  /** Never empty. `because` describes the first. */
  readonly reasons: readonly KeepReason[];
  /** The periods that it is the first backup of, longest first: `2026`, `2026-01`, `2026-W01`, `2026-01-01`. */
  readonly periods?: readonly string[];
}

/** A {@link Decision} to delete. */
export interface Deletion extends Decision {
  /** Key of a newer backup that is kept: if that is gone, this one must be kept. Absent for a manifest without its snapshot. */
  readonly newer?: string;
}

/** What a run of retention does. */
export interface RetentionPlan {
  /** Why more is kept than the limits allow. */
  readonly held?: Hold;
  /** Whether the hold keeps all backups, and not just those in `withLostData`. */
  readonly holdsAll?: boolean;
  /** Keys of the backups that have data which newer ones lack. */
  readonly withLostData?: readonly string[];
  /** The pins that name no backup. Nothing is deleted then: the intended backup may be any of them. */
  readonly missingPins?: readonly string[];
  readonly keep: readonly Kept[];
  readonly delete: readonly Deletion[];
}

/** Gives each backup its reasons to be kept. One that has none is deleted. */
export function planRetention(stored: StoredBackups, policy: RetentionPolicy, now: Date): RetentionPlan {
  const { verified, manifests, archived = [], failedChecks = new Map<string, string>() } = stored;
  const leftovers = assessLeftovers(stored, policy, now);
  if (verified === undefined) {
    const all = [...manifests, ...archived].map(({ key }): Assessment => ({
      key,
      reasons: ['NoneVerified'],
    }));
    return planOf([...leftovers, ...all]);
  }
  const ordered = orderOf(stored, verified);
  const history = ordered.slice(0, ordered.indexOf(verified) + 1);
  const { candidates, exempt, timeline } = splitByScope({
    ...stored,
    verified,
    history,
    archived,
    failedChecks,
  });
  const limited = [...exempt, ...applyLimits(candidates, policy, now)];
  const { modified } = stored;
  const ruled = applyRules(limited, policy, {
    backups: timeline,
    damaged: stored.damaged,
    modified,
    received: stored.received,
    now,
  });
  const missingPins = missingPinsOf(policy, ruled, modified);
  const pins = missingPins.length > 0 && { missingPins };
  const assessed = addReasons([...leftovers, ...ruled], [['PinMissing', () => missingPins.length > 0]]);
  if (!hasLimit(policy)) return { ...pins, ...planOf(assessed) };

  const marked = archived.filter(({ isMarked }) => isMarked).map(({ key }) => key);
  const doubtful = doubtfulOf(stored);
  const lossesIn = (backups: readonly BackupManifest[]): Losses =>
    findLosses(backups, { ...stored, verified, failedChecks: doubtful, marked });
  const losses = lossesIn(ordered);
  const { held, isTotal, withData, evidence } = losses;
  const ofOtherServers = lastOfOtherServers(history, verified, stored);
  const hasNewServers = isFirstOfNewServers(history, verified, stored);
  const unwanted = unwantedOf(assessed);
  const guarded = addReasons(assessed, [
    ['Held', () => isTotal],
    ['Verified', (key) => key === verified.key],
    ['LostData', (key) => withData.has(key)],
    ['ShowsLoss', (key) => evidence.has(key)],
    ['OtherServer', (key) => ofOtherServers.has(key)],
    ['NewServers', (key) => hasNewServers && unwanted.has(key)],
    ...rulesOfRestores(ordered, doubtful, stored),
  ]);
  // These rules come last: they depend on what the others keep.
  const restores = neededRestores(guarded, ordered, lossesIn);
  const decided = addReasons(guarded, [['ShowsRestore', (key) => restores.has(key)]]);
  const linked = isThinned(policy) ? withLinks(decided, { ordered, losses, lossesIn }, stored) : decided;
  const plan = { ...pins, ...planOf(linked) };
  if (held === undefined) return plan;
  return { held: withCause(held, history, plan), holdsAll: isTotal, withLostData: [...withData], ...plan };
}

/** Keeps the backups that were restored after the last good ordinary one: until the next, no other may have the live data. */
function rulesOfRestores(
  ordered: readonly BackupManifest[],
  doubtful: ReadonlyMap<string, unknown>,
  { restores = [], manifests, archived = [], modified }: StoredBackups,
): Rule[] {
  const good = ordered.findLast(({ key, kind }) => kind !== 'pre-restore' && !doubtful.has(key));
  const open = openRestores({ restores }, good && { ...good, stored: modified?.get(good.key) });
  const keys = new Set(open.map((restore) => restoredKey([...manifests, ...archived], restore)));
  return [
    ['Restored', (key) => keys.has(key)],
    ['MayBeRestored', () => keys.has(undefined)],
    [
      'ShowsRestore',
      (key) => key !== good?.key && !keys.has(key) && open.some(({ beside }) => beside === key),
    ],
  ];
}

/** The backups that must neither hide a loss nor be needed to see one. */
function doubtfulOf({ failedChecks, damaged }: StoredBackups): ReadonlyMap<string, string> {
  return new Map([
    ...(failedChecks ?? []),
    ...[...(damaged ?? [])].map((key) => [key, 'is damaged'] as const),
  ]);
}

/** @param modified has all snapshots, also the unusable ones */
function missingPinsOf(
  { pinned = [] }: Limits,
  backups: readonly Assessment[],
  modified?: StoredTimes,
): string[] {
  const keys = [...backups.map(({ key }) => key), ...(modified?.keys() ?? [])];
  return unmatchedPins(pinned, keys);
}

/** Whether old backups are kept while those between them are deleted. */
function isThinned({ keep, pinned = [] }: Limits): boolean {
  return keep !== undefined || pinned.length > 0;
}

/** Keeps what later runs need to judge a thinned history as this run has judged the whole one. */
function withLinks(
  assessed: readonly Assessment[],
  guard: Guard,
  { accepted = '' }: StoredBackups,
): Assessment[] {
  const unwanted = unwantedOf(assessed);
  // Without the accepted backup, only the store's times show what it covers, and a copy has other times.
  const oldest = guard.ordered.find(({ key }) => !unwanted.has(key))?.key ?? '';
  const isBoundary = (key: string): boolean => key > oldest && backupName(key) === backupName(accepted);
  const bounded = addReasons(assessed, [['ShowsLoss', (key) => unwanted.has(key) && isBoundary(key)]]);
  const links = neededLinks(guard, unwantedOf(bounded));
  return addReasons(bounded, [['ShowsNoLoss', (key) => links.has(key)]]);
}

function unwantedOf(assessed: readonly Assessment[]): Set<string> {
  return new Set(assessed.filter(({ reasons }) => reasons.length === 0).map(({ key }) => key));
}

/** Adds to a hold why a restore since its last good backup neither ends nor excuses it. */
function withCause(held: Hold, history: readonly KnownBackup[], plan: RetentionPlan): Hold {
  const deleted = new Set(plan.delete.map(({ key }) => key));
  const left = history.filter(({ key }) => !deleted.has(key));
  const cause = disregardedRestore(
    left.slice(
      Math.max(
        0,
        left.findIndex(({ key }) => key === held.lastGood),
      ),
    ),
  );
  return cause === undefined ? held : { ...held, message: `${held.message}. ${cause}` };
}

function addReasons(assessed: readonly Assessment[], rules: readonly Rule[]): Assessment[] {
  return assessed.map((each) => {
    const more = rules.filter(([, applies]) => applies(each.key)).map(([reason]) => reason);
    return { ...each, reasons: [...each.reasons, ...more] };
  });
}

function assessLeftovers({ withoutObject }: StoredBackups, policy: RetentionPolicy, now: Date): Assessment[] {
  return withoutObject.map(({ key, modified }) =>
    now.getTime() - modified.getTime() > policy.abandonedAfter
      ? { key, reasons: [], exceeds: 'its snapshot no longer exists' }
      : { key, reasons: ['SnapshotPending'] },
  );
}

/** The backups of the verified one's origin, oldest first. */
function orderOf(
  { manifests, modified, addresses = [] }: StoredBackups,
  verified: BackupManifest,
): BackupManifest[] {
  const others = manifests.filter(({ key, origin }) => origin === verified.origin && key !== verified.key);
  return inOrder([...others.map((each) => withAllAddresses(each, addresses)), verified], modified);
}

/** Keys of the pre-restore backups that have no reason yet, and without which the next run would mistake a restore for a loss. */
function neededRestores(
  assessed: readonly Assessment[],
  ordered: readonly BackupManifest[],
  lossesIn: (backups: readonly BackupManifest[]) => Losses,
): Set<string> {
  const unwanted = unwantedOf(assessed);
  let left = ordered.filter(({ key, kind }) => kind === 'pre-restore' || !unwanted.has(key));
  for (const backup of left.filter(({ key }) => unwanted.has(key))) {
    const without = left.filter((each) => each !== backup);
    if (lossesIn(without).withData.isSubsetOf(lossesIn(left).withData)) left = without;
  }
  return unwanted.intersection(new Set(left.map(({ key }) => key)));
}

function planOf(assessed: readonly Assessment[]): RetentionPlan {
  const keep: Kept[] = [];
  const deletions: Deletion[] = [];
  for (const each of assessed.toSorted(byKey)) {
    const { key, reasons, newer } = each;
    const because = explain(each);
    const periods = periodsOf(each);
    if (reasons.length > 0) keep.push({ key, because, reasons, ...(periods.length > 0 && { periods }) });
    else deletions.push({ key, because, ...(newer !== undefined && { newer }) });
  }
  return { keep, delete: deletions };
}
