import type { LossList } from '../api/losses.ts';
import { byKey } from '../base/paths.ts';
import { manifestKey } from '../archive/keys.ts';
import type { BackupManifest } from '../archive/manifest.ts';
import { isOrdinary, type ListedBackup } from './backup.ts';
import { backupsOfStrangers, MAX_OTHER_SERVERS } from './clones.ts';
import type { Break, History, Past } from './history.ts';
import { predecessorsOn } from './identity-breaks.ts';
import { backupsDatingLosses, isOpenAt, keepLosses, keepLostForAt } from './kept-losses.ts';
import { lineOf, type Line } from './line.ts';
import { listKeptLosses, listLosses } from './losses.ts';
import { inOrder, type StoredTimes } from './order.ts';
import {
  holdingBreaks,
  holdOf,
  rulesOfDecisions,
  rulesOfRestores,
  assessLeftovers,
  expectedBackups,
  holdOfMissing,
  isFirstOfNewServers,
  lastOfOtherServers,
  lossOfPredecessors,
  lossOfStrangers,
  type Hold,
  type Leftover,
} from './retention-holds.ts';
import {
  applyLimits,
  findAgeInMonths,
  hasLimit,
  splitByScope,
  type AgeInMonths,
  type Limits,
} from './retention-limits.ts';
import { explain, periodsOf, type Assessment, type KeepReason, type Rule } from './retention-reasons.ts';
import { applyRules, unmatchedPins } from './retention-rules.ts';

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
  readonly withoutObject: readonly Leftover[];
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
  /** The losses that `keepLostFor` covers. */
  readonly keptLosses?: LossList;
  /** All breaks that keep backups. */
  readonly breaks?: readonly Break[];
  /** Whether the hold keeps all backups, and not just those in `withLostData`. */
  readonly holdsAll?: boolean;
  /** Keys of the backups that have data which newer ones lack. */
  readonly withLostData?: readonly string[];
  /** The pins that name no backup. Nothing is deleted then: the intended backup may be any of them. */
  readonly missingPins?: readonly string[];
  /** Set if `maxAge` was probably meant as months. Nothing is deleted then. */
  readonly ageInMonths?: AgeInMonths | undefined;
  readonly keep: readonly Kept[];
  readonly delete: readonly Deletion[];
}

/** Gives each backup its reasons to be kept. One that has none is deleted. */
export function planRetention(stored: StoredBackups, policy: RetentionPolicy, now: Date): RetentionPlan {
  const { verified, manifests, archived = [], withoutObject, modified } = stored;
  const grace = { now, abandonedAfter: policy.abandonedAfter };
  if (verified === undefined) {
    const all = [...manifests, ...archived, ...withoutObject].map(({ key }): Assessment => ({
      key,
      reasons: ['NoneVerified'],
    }));
    return planOf(all);
  }
  const judged = judgeRun(stored, verified, policy, now);
  const { newest, line } = judged;
  const ruled = assessByRules(stored, newest, policy, now);
  const missing = findMissing(
    expectedBackups(withoutObject, line, grace),
    { ...stored, verified: newest },
    policy,
    now,
  );
  // `modified` has all snapshots, also the unusable ones.
  const keys = [...ruled.map(({ key }) => key), ...(modified?.keys() ?? [])];
  const missingPins = unmatchedPins(policy.pinned ?? [], keys);
  const ageInMonths = findAgeInMonths(policy, keys, now);
  const assessed = addReasons(
    [...assessLeftovers(withoutObject, missing, grace), ...ruled],
    [
      ['PinMissing', () => missingPins.length > 0],
      ['AgeInMonths', () => ageInMonths !== undefined],
    ],
  );
  const plan = {
    ...(missingPins.length > 0 && { missingPins }),
    ...(ageInMonths && { ageInMonths }),
    ...planOf(hasLimit(policy) ? addSafeguards(assessed, judged, stored, policy) : assessed),
  };
  return { ...findingsOf(judged, missing), ...plan };
}

/**
 * What a plan reports besides its decisions.
 * @param missing keys of the snapshots that the rules would keep
 */
function findingsOf(
  { newest, line, breaks, ofStrangers }: Judged,
  missing: readonly string[],
): Omit<RetentionPlan, 'keep' | 'delete'> {
  const further = [
    ...lossOfPredecessors(predecessorsOn(line, newest), breaks),
    ...lossOfStrangers(ofStrangers, breaks),
  ];
  const held =
    holdOf(breaks, newest, holdOfMissing(missing, newest, further)?.losses ?? further) ??
    holdOfMissing(missing, newest, [...listLosses(breaks, newest), ...further]);
  const keptLosses = listKeptLosses(breaks, newest);
  return {
    ...(held && { held, holdsAll: breaks.some(({ keepsAll }) => keepsAll) }),
    ...(keptLosses && { keptLosses }),
    ...(breaks.length > 0 && {
      breaks,
      withLostData: [...new Set(breaks.flatMap(({ withData }) => withData))],
    }),
  };
}

function judgeRun(stored: StoredBackups, verified: BackupManifest, policy: Limits, now: Date): Judged {
  const { manifests, modified, past, failedChecks = new Map<string, string>(), damaged = [] } = stored;
  const newest: ListedBackup = { ...verified, stored: modified?.get(verified.key) };
  const others = manifests
    .filter(({ key }) => key !== verified.key)
    .map((each): ListedBackup => ({ ...each, stored: modified?.get(each.key) }));
  const history = { ...past, backups: [...others, newest].sort(byKey) };
  const ordered = orderOf(history.backups, newest, modified);
  const doubtful = new Set([...failedChecks.keys(), ...damaged]);
  const line = lineOf(history, newest, stored);
  const period = policy.keepLostFor ?? keepLostForAt(line.whole, newest);
  const breaks = keepLosses(holdingBreaks(history, newest, stored, doubtful), line.whole, period);
  const strangers = hasLimit(policy)
    ? backupsOfStrangers(line, newest).slice(0, MAX_OTHER_SERVERS).flat()
    : [];
  return {
    history,
    newest,
    line,
    older: ordered.slice(0, ordered.indexOf(newest) + 1),
    good: ordered.findLast((each) => isOrdinary(each) && !doubtful.has(each.key)),
    breaks: breaks.filter((each) => isOpenAt(each, now)),
    datingLosses: backupsDatingLosses(breaks, now),
    ofStrangers: new Set(strangers.map(({ key }) => key)),
  };
}

/** The backups of the verified one's origin, oldest first. */
function orderOf(
  backups: readonly ListedBackup[],
  verified: ListedBackup,
  modified: StoredTimes | undefined,
): ListedBackup[] {
  const others = backups.filter(({ key, origin }) => origin === verified.origin && key !== verified.key);
  return inOrder([...others, verified], modified);
}

/** What limits, calendar, `minAge` and pins say of each backup. */
function assessByRules(
  stored: StoredBackups,
  verified: ListedBackup,
  policy: Limits,
  now: Date,
): Assessment[] {
  const { archived = [], failedChecks = new Map<string, string>() } = stored;
  const ordered = orderOf(stored.manifests, verified, stored.modified);
  const history = ordered.slice(0, ordered.indexOf(verified) + 1);
  const { candidates, exempt, timeline } = splitByScope({
    ...stored,
    verified,
    history,
    archived,
    failedChecks,
  });
  return applyRules([...exempt, ...applyLimits(candidates, policy, now)], policy, {
    ...stored,
    backups: timeline,
    now,
  });
}

/** Keys of the backups in `expected`, which lack their snapshot, that the rules would keep. Like damaged ones, they displace no other. */
function findMissing(
  expected: readonly ListedBackup[],
  stored: StoredBackups & { readonly verified: ListedBackup },
  policy: Limits,
  now: Date,
): string[] {
  if (expected.length === 0) return [];
  const keys = new Set(expected.map(({ key }) => key));
  const all = {
    ...stored,
    manifests: [...stored.manifests, ...expected],
    damaged: keys.union(stored.damaged ?? new Set<string>()),
    // Without a time of arrival, each would count as the first of its period.
    received: new Map([...(stored.received ?? []), ...expected.map(({ key }) => [key, now] as const)]),
  };
  // A later run may be deleting a backup of its own.
  const isKept = ({ reasons }: Assessment): boolean => reasons.some((reason) => reason !== 'AfterVerified');
  return assessByRules(all, stored.verified, policy, now).flatMap((each) =>
    keys.has(each.key) && isKept(each) ? each.key : [],
  );
}

/** What retention has worked out about the verified backup. */
interface Judged {
  readonly history: History;
  readonly newest: ListedBackup;
  readonly line: Line;
  /** The backups of its origin, oldest first, up to itself. */
  readonly older: readonly ListedBackup[];
  /** The last ordinary backup of that origin that is not in doubt. */
  readonly good: ListedBackup | undefined;
  readonly breaks: readonly Break[];
  /** See {@link backupsDatingLosses}. */
  readonly datingLosses: ReadonlySet<string>;
  /** Keys of the backups that are kept since the verified one may be of a clone of their servers. */
  readonly ofStrangers: ReadonlySet<string>;
}

/** Adds the reasons that no limit overrides. */
function addSafeguards(
  assessed: readonly Assessment[],
  judged: Judged,
  stored: StoredBackups,
  policy: Limits,
): Assessment[] {
  const { history, newest, line, older, good, breaks, datingLosses, ofStrangers } = judged;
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
    ['ShowsLoss', (key) => datingLosses.has(key) || breaks.some(({ evidence }) => evidence === key)],
    // The mark of a backup that has vanished would go with its manifest.
    [
      'ShowsLoss',
      (key) => breaks.some(({ isGone, lastGood }) => isGone === true && manifestKey(lastGood) === key),
    ],
    ['OtherServer', (key) => ofOtherServers.has(key)],
    ['OtherMembers', (key) => ofStrangers.has(key)],
    ['NewServers', (key) => hasNewServers && unwanted.has(key)],
    ...rulesOfRestores(history, good, [...history.backups, ...(stored.archived ?? [])]),
  ]);
  const isThinned = policy.keep !== undefined || (policy.pinned ?? []).length > 0;
  // These rules come last: they depend on what the others keep.
  return addReasons(guarded, rulesOfDecisions(history, line, unwantedOf(guarded), isThinned));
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

/** The backups of a source and of its copy. All have the keys that they have, or will have, in the copy. */
export interface SourceAndCopy {
  readonly source: readonly ListedBackup[];
  readonly copy: readonly ListedBackup[];
  /** Of both stores. */
  readonly past: Past;
  /** The latest backup of the cluster, from either list. Without it, all are wanted. */
  readonly latest: ListedBackup | undefined;
  /** When each backup was first stored. A copy's manifest records that, so its own retention will decide the same. */
  readonly modified?: StoredTimes | undefined;
  readonly accepted?: string | undefined;
  readonly addresses?: readonly string[] | undefined;
}

/** The backups of the source that the copy lacks, and that its retention would keep if it had them all. */
export function wantedInCopy(lists: SourceAndCopy, policy: RetentionPolicy, now: Date): ListedBackup[] {
  const { source, copy, past, latest: verified, modified, accepted, addresses } = lists;
  const present = new Set(copy.map(({ key }) => key));
  const manifests = [...new Map([...copy, ...source].map((each) => [each.key, each])).values()];
  const stored = { verified, manifests, past, modified, accepted, addresses, withoutObject: [] };
  const kept = new Set(planRetention(stored, policy, now).keep.map(({ key }) => key));
  return source.filter(({ key }) => kept.has(key) && !present.has(key));
}
