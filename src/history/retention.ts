import { byKey } from '../base/paths.ts';
import type { BackupManifest } from '../snapshot/manifest.ts';
import { isOrdinary, type ListedBackup } from './backup.ts';
import type { Break } from './break.ts';
import type { History, Past } from './history.ts';
import { lineOf } from './line.ts';
import { inOrder, type StoredTimes } from './order.ts';
import { holdingBreaks, holdOf, rulesOfDecisions, rulesOfRestores, type Hold } from './retention-holds.ts';
import { applyLimits, hasLimit, type Limits } from './retention-limits.ts';
import { explain, periodsOf, type Assessment, type KeepReason, type Rule } from './retention-reasons.ts';
import { applyRules, unmatchedPins } from './retention-rules.ts';
import { splitByScope } from './retention-scope.ts';
import { isFirstOfNewServers, lastOfOtherServers } from './retention-servers.ts';

/** Which backups are deleted. */
export interface RetentionPolicy extends Limits {
  /** Milliseconds after which something unfinished counts as abandoned. */
  readonly abandonedAfter: number;
}

/** The backups of a cluster that exist. */
export interface StoredBackups {
  /** The backup that this run has verified. Only older ones of its cluster and origin are deleted. */
  readonly verified: BackupManifest | undefined;
  readonly manifests: readonly ListedBackup[];
  /** Backups that failed a check in this run, with the cause. They are kept, and displace no other. */
  readonly failedChecks?: ReadonlyMap<string, string>;
  /** Keys of the manifests whose snapshot is marked as damaged. The limits apply to them, but they displace no other. */
  readonly damaged?: ReadonlySet<string>;
  /** Backups whose manifest is in an archive tier. */
  readonly archived?: readonly { readonly key: string }[];
  readonly past: Past;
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
  /** All breaks that hold it. */
  readonly breaks?: readonly Break[];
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
  const { modified, past, damaged = new Set() } = stored;
  const backups = [...manifests.filter(({ key }) => key !== verified.key), verified]
    .map((each): ListedBackup => ({ ...each, stored: modified?.get(each.key) }))
    .sort(byKey);
  const history = { ...past, backups };
  const newest = backups.find(({ key }) => key === verified.key) ?? verified;
  const ordered = inOrder(
    backups.filter(({ origin }) => origin === newest.origin),
    modified,
  );
  const older = ordered.slice(0, ordered.indexOf(newest) + 1);
  const { candidates, exempt, timeline } = splitByScope({
    ...stored,
    verified: newest,
    history: older,
    archived,
    failedChecks,
  });
  const limited = [...exempt, ...applyLimits(candidates, policy, now)];
  const ruled = applyRules(limited, policy, { ...stored, backups: timeline, now });
  const missingPins = missingPinsOf(policy, ruled, modified);
  const assessed = addReasons([...leftovers, ...ruled], [['PinMissing', () => missingPins.length > 0]]);
  const doubtful = new Set([...failedChecks.keys(), ...damaged]);
  const breaks = holdingBreaks(history, newest, stored, doubtful);
  const good = ordered.findLast((each) => isOrdinary(each) && !doubtful.has(each.key));
  const guarded = hasLimit(policy)
    ? withGuards(assessed, { history, newest, older, good, breaks }, stored, policy)
    : assessed;
  return {
    ...describeHold(breaks, newest),
    ...(missingPins.length > 0 && { missingPins }),
    ...planOf(guarded),
  };
}

function describeHold(breaks: readonly Break[], newest: ListedBackup): Partial<RetentionPlan> {
  const held = holdOf(breaks, newest);
  const withLostData = [...new Set(breaks.flatMap(({ withData }) => withData))];
  return held === undefined
    ? {}
    : { held, breaks, holdsAll: breaks.some(({ keepsAll }) => keepsAll), withLostData };
}

/** What retention has worked out about the verified backup. */
interface Judged {
  readonly history: History;
  readonly newest: ListedBackup;
  /** The backups of its origin, oldest first, up to itself. */
  readonly older: readonly ListedBackup[];
  /** The last ordinary backup of that origin that is not in doubt. */
  readonly good: ListedBackup | undefined;
  readonly breaks: readonly Break[];
}

/** Adds the reasons that no limit overrides. */
function withGuards(
  assessed: readonly Assessment[],
  judged: Judged,
  stored: StoredBackups,
  policy: Limits,
): Assessment[] {
  const { history, newest, older, good, breaks } = judged;
  const line = lineOf(history, newest, stored);
  const run = { ...stored, accepted: line.accepted };
  const [ofOtherServers, hasNewServers] = [
    lastOfOtherServers(older, newest, run),
    isFirstOfNewServers(older, newest, run),
  ];
  const [unwanted, withData] = [unwantedOf(assessed), new Set(breaks.flatMap((each) => each.withData))];
  const guarded = addReasons(assessed, [
    ['Held', () => breaks[0]?.keepsAll === true],
    ['Verified', (key) => key === newest.key],
    ['LostData', (key) => withData.has(key)],
    ['ShowsLoss', (key) => breaks.some(({ evidence }) => evidence === key)],
    ['OtherServer', (key) => ofOtherServers.has(key)],
    ['NewServers', (key) => hasNewServers && unwanted.has(key)],
    ...rulesOfRestores(history, good, [...history.backups, ...(stored.archived ?? [])]),
  ]);
  // These rules come last: they depend on what the others keep.
  return addReasons(guarded, rulesOfDecisions(history, line, unwantedOf(guarded), isThinned(policy)));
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

function unwantedOf(assessed: readonly Assessment[]): Set<string> {
  return new Set(assessed.filter(({ reasons }) => reasons.length === 0).map(({ key }) => key));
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
