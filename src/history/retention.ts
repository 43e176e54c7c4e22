/**
 * Plans retention. Each backup collects reasons to be kept, and a backup without any reason is deleted. The reasons
 * come from three places, in this order:
 * - retention-limits.ts applies `maxCount` and `maxAge`.
 * - retention-rules.ts adds the calendar, `minAge` and pins.
 * - retention-holds.ts adds the safeguards for breaks, restores and possible clones.
 */
import type { LossList } from '../api/losses.ts';
import { manifestKey } from '../archive/keys.ts';
import type { BackupManifest } from '../archive/manifest.ts';
import { byKey } from '../base/paths.ts';
import { canBeLatest, type ListedBackup } from './backup.ts';
import { backupsOfStrangers, MAX_OTHER_SERVERS } from './clones.ts';
import type { Break, History, LossPeriod, Past } from './history.ts';
import { findPredecessors } from './identity-breaks.ts';
import { isAlarm, isOpenAt, keepLosses, keepsBackupsAt, unstoredPeriods } from './kept-losses.ts';
import { findLineage, type Lineage } from './lineage.ts';
import { listKeptLosses, listLosses } from './losses.ts';
import { inOrder, type StoredTimes } from './order.ts';
import {
  assessLeftovers,
  expectedBackups,
  type Hold,
  holdForBreaks,
  holdForMissingSnapshots,
  holdingBreaks,
  isFirstOfNewServers,
  lastOfOtherServers,
  type Leftover,
  lossOfPredecessors,
  lossOfStrangers,
  ruleOfPeriods,
  rulesOfChoice,
  rulesOfDecisions,
  rulesOfRestores,
  withHeldBackups,
} from './retention-holds.ts';
import {
  type AgeInMonths,
  applyLimits,
  findAgeInMonths,
  hasLimit,
  type Limits,
  splitByScope,
} from './retention-limits.ts';
import {
  type AssessedBackup,
  explainAssessment,
  type KeepReason,
  type KeepRule,
  periodNames,
} from './retention-reasons.ts';
import { applyDeletionChoice, applyRules, unmatchedPins } from './retention-rules.ts';

/** The settings that decide which backups are deleted. */
export interface RetentionPolicy extends Limits {
  /**
   * The milliseconds after which something unfinished, such as a manifest without its snapshot, counts as abandoned.
   */
  readonly abandonedAfter: number;
  /** The keys of backups that a person has chosen to delete. They take the place of the limits and the calendar. */
  readonly chosen?: ReadonlySet<string> | undefined;
}

/** The input of a plan: what the store has of one cluster, and what the current run knows about it. */
export interface StoredBackups {
  /** The backup that this run has verified. Only older backups with its cluster ID and origin can be deleted. */
  readonly verified: BackupManifest | undefined;
  readonly manifests: readonly ListedBackup[];
  /**
   * The keys of backups that failed a check in this run, with the cause. They are kept, and displace no other backup.
   */
  readonly failedChecks?: ReadonlyMap<string, string>;
  /** The keys of backups that are marked as damaged. The limits apply to them, but they displace no readable backup. */
  readonly damaged?: ReadonlySet<string>;
  /** The backups whose manifest is in an archive tier, and so cannot be read. */
  readonly archived?: readonly { readonly key: string }[];
  readonly past: Past;
  /** When the store received each snapshot. For a copy, this is when the first store received it. */
  readonly modified?: StoredTimes | undefined;
  /** The manifests whose snapshot is not in the store. */
  readonly withoutObject: readonly Leftover[];
  /** The key of a backup that a person has accepted. Losses up to that backup do not count. */
  readonly accepted?: string | undefined;
  /**
   * When this store received each snapshot, by the listing alone. Unlike `modified`, it ignores the time of the first
   * store that the manifest of a copy gives.
   */
  readonly received?: StoredTimes | undefined;
  /** The addresses of the cluster's servers, as far as this run knows them. */
  readonly addresses?: readonly string[] | undefined;
}

/** The decision about one backup, or about a manifest without its snapshot. Messages print `because` after the key. */
export interface Decision {
  readonly key: string;
  readonly because: string;
}

/** A {@link Decision} to keep. */
export interface Kept extends Decision {
  /** All reasons to keep the backup; there is at least one. `because` describes the first. */
  readonly reasons: readonly KeepReason[];
  /** The periods whose first backup this is, longest first: `2026`, `2026-01`, `2026-W01`, `2026-01-01`. */
  readonly periods?: readonly string[];
}

/** A {@link Decision} to delete. */
export interface PlannedDeletion extends Decision {
  /**
   * The key of a kept backup that displaces this one. If that backup is gone by the time of the deletion, this one must
   * stay. Absent for a manifest without its snapshot.
   */
  readonly newer?: string;
}

/** What a run of retention keeps, deletes and reports. */
export interface RetentionPlan {
  /** The hold, which says why more backups are kept than the limits allow. */
  readonly held?: Hold;
  /** The losses that `keepLostFor` covers. */
  readonly keptLosses?: LossList;
  /** All open breaks that keep backups. */
  readonly breaks?: readonly Break[];
  /** Whether the hold keeps all backups, and not just those in `withLostData`. */
  readonly holdsAll?: boolean;
  /** The keys of the backups that have data which newer backups lack. */
  readonly withLostData?: readonly string[];
  /** The keys of the backups that stay for a period, although a restore has ended their breaks. */
  readonly beforeEndedLosses?: readonly string[];
  /** The periods that have begun or grown. They have to be stored before anything is deleted. */
  readonly newPeriods?: readonly LossPeriod[];
  /** The pins that name no backup. Nothing is deleted then, because any backup may be the one that was meant. */
  readonly missingPins?: readonly string[];
  /** Set if `maxAge` was probably meant as months. Nothing is deleted then. */
  readonly ageInMonths?: AgeInMonths | undefined;
  readonly keep: readonly Kept[];
  readonly delete: readonly PlannedDeletion[];
}

/** Gives each backup its reasons to be kept, and plans the deletion of those that have none. */
export function planRetention(stored: StoredBackups, policy: RetentionPolicy, now: Date): RetentionPlan {
  const { verified, manifests, archived = [], withoutObject, modified } = stored;
  const grace = { now, abandonedAfter: policy.abandonedAfter };
  if (verified === undefined) {
    const all = [...manifests, ...archived, ...withoutObject].map(({ key }): AssessedBackup => ({
      key,
      reasons: ['NoneVerified'],
    }));
    return toPlan(all);
  }
  const evaluation = evaluateRun(stored, verified, policy, now);
  const { newest, lineage } = evaluation;
  const ruled = assessByRules(stored, newest, policy, now);
  const missing = findMissing(
    expectedBackups(withoutObject, lineage, grace),
    { ...stored, verified: newest },
    policy,
    now,
  );
  // `modified` has the keys of all snapshots, including unusable ones, which a pin may name too.
  const keys = [...ruled.map(({ key }) => key), ...(modified?.keys() ?? [])];
  const missingPins = unmatchedPins(policy.pinned ?? [], keys);
  const ageInMonths = findAgeInMonths(policy, keys, now);
  const assessed = addReasons(
    applyDeletionChoice([...assessLeftovers(withoutObject, missing, grace), ...ruled], policy.chosen, newest),
    [
      ['PinMissing', () => missingPins.length > 0],
      ['AgeInMonths', () => ageInMonths !== undefined],
    ],
  );
  const guarded = hasLimit(policy) ? addSafeguards(assessed, evaluation, stored, { ...policy, now }) : assessed;
  const plan = {
    ...(missingPins.length > 0 && { missingPins }),
    ...(ageInMonths && { ageInMonths }),
    ...toPlan(guarded),
  };
  return { ...reportFindings(evaluation, missing, guarded), ...plan };
}

/**
 * Returns what a plan reports besides its decisions: the hold, the breaks and the kept losses.
 * @param missing the keys of missing snapshots that the rules would keep
 */
function reportFindings(
  { newest, lineage, breaks, ended, newPeriods, ofStrangers }: RunEvaluation,
  missing: readonly string[],
  assessed: readonly AssessedBackup[],
): Omit<RetentionPlan, 'keep' | 'delete'> {
  const offered = { newest, lineage: lineage.backups };
  const further = [
    ...lossOfPredecessors(findPredecessors(lineage, newest), breaks),
    ...lossOfStrangers(ofStrangers, breaks),
  ];
  // What only a pre-restore backup lacks is no alarm, but an offer to accept that backup has to name it.
  const unreported = canBeLatest(newest) ? [] : ended.filter(({ endedAt, firstBad }) => endedAt === firstBad);
  const givenUp = [...breaks, ...unreported];
  const ofMissing = holdForMissingSnapshots(missing, newest, further);
  const held =
    holdForBreaks(givenUp, offered, ofMissing?.losses ?? further) ??
    (ofMissing && holdForMissingSnapshots(missing, newest, [...listLosses(givenUp, offered), ...further]));
  const keptLosses = listKeptLosses(breaks, offered);
  return {
    ...(held && { held: withHeldBackups(held, assessed), holdsAll: breaks.some(({ keepsAll }) => keepsAll) }),
    ...(keptLosses && { keptLosses }),
    ...(breaks.length > 0 && {
      breaks,
      withLostData: [...new Set(breaks.flatMap(({ withData }) => withData))],
    }),
    ...(ended.length > 0 && { beforeEndedLosses: [...new Set(ended.flatMap(({ withData }) => withData))] }),
    ...(newPeriods.length > 0 && { newPeriods }),
  };
}

/** Builds the history from the stored backups, and finds the lineage and the open breaks of the verified backup. */
function evaluateRun(stored: StoredBackups, verified: BackupManifest, policy: Limits, now: Date): RunEvaluation {
  const { manifests, modified, past, failedChecks = new Map<string, string>(), damaged = [] } = stored;
  const newest: ListedBackup = { ...verified, stored: modified?.get(verified.key) };
  const others = manifests
    .filter(({ key }) => key !== verified.key)
    .map((backup): ListedBackup => ({ ...backup, stored: modified?.get(backup.key) }));
  const history = { ...past, backups: [...others, newest].sort(byKey) };
  const ordered = orderOwnBackups(history.backups, newest, modified);
  const doubtful = new Set([...failedChecks.keys(), ...damaged]);
  const lineage = findLineage(history, newest, stored);
  const found = holdingBreaks(history, newest, stored, doubtful);
  const breaks = keepLosses(found, lineage.backups, past.periods, policy.keepLostFor);
  const strangers = hasLimit(policy) ? backupsOfStrangers(lineage, newest).slice(0, MAX_OTHER_SERVERS).flat() : [];
  return {
    history,
    newest,
    lineage,
    older: ordered.slice(0, ordered.indexOf(newest) + 1),
    good: ordered.findLast((backup) => canBeLatest(backup) && !doubtful.has(backup.key)),
    breaks: breaks.filter((each) => isOpenAt(each, now)),
    ended: breaks.filter((each) => each.endedAt !== undefined && keepsBackupsAt(each, now)),
    newPeriods: unstoredPeriods(breaks, lineage.backups, past.periods),
    ofStrangers: new Set(strangers.map(({ key }) => key)),
  };
}

/** Returns the backups with the origin of the verified backup, oldest first. */
function orderOwnBackups(
  backups: readonly ListedBackup[],
  verified: ListedBackup,
  modified: StoredTimes | undefined,
): ListedBackup[] {
  const others = backups.filter(({ key, origin }) => origin === verified.origin && key !== verified.key);
  return inOrder([...others, verified], modified);
}

/** Assesses each backup by the user's settings alone: the limits, the calendar, `minAge` and pins. */
function assessByRules(stored: StoredBackups, verified: ListedBackup, policy: Limits, now: Date): AssessedBackup[] {
  const { archived = [], failedChecks = new Map<string, string>() } = stored;
  const ordered = orderOwnBackups(stored.manifests, verified, stored.modified);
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

/**
 * Returns the keys of the backups in `expected` that the rules would keep if they still had their snapshots. They are
 * assessed like damaged backups, so they displace no other backup.
 */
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
    // They count as received now. Without a time of arrival, each would count as the first backup of its period.
    received: new Map([...(stored.received ?? []), ...expected.map(({ key }) => [key, now] as const)]),
  };
  // A backup that is later than the verified one is not reported, because a later run may be deleting it right now.
  // The store's clock decides, since a clock that was ahead gives an earlier backup a later date.
  const verifiedAt = stored.verified.stored ?? stored.verified.finished;
  const earlier = new Set(expected.filter(({ stored: time = now }) => time < verifiedAt).map(({ key }) => key));
  const isKept = ({ key, reasons }: AssessedBackup): boolean =>
    reasons.some((reason) => reason !== 'AfterVerified' || earlier.has(key));
  return assessByRules(all, stored.verified, policy, now).flatMap((assessment) =>
    keys.has(assessment.key) && isKept(assessment) ? assessment.key : [],
  );
}

/** What retention has worked out about the verified backup. */
interface RunEvaluation {
  readonly history: History;
  readonly newest: ListedBackup;
  readonly lineage: Lineage;
  /** The backups with the origin of the verified backup, oldest first, up to and including that backup. */
  readonly older: readonly ListedBackup[];
  /** The last eligible backup of that origin that is not damaged and has not failed a check. */
  readonly good: ListedBackup | undefined;
  readonly breaks: readonly Break[];
  /** The breaks that have ended, and whose period has not. */
  readonly ended: readonly Break[];
  readonly newPeriods: readonly LossPeriod[];
  /** The keys of backups that are kept because the verified backup may come from a clone of their servers. */
  readonly ofStrangers: ReadonlySet<string>;
}

/** Adds the safeguards: the reasons to keep a backup that apply whatever the limits are. */
function addSafeguards(
  assessed: readonly AssessedBackup[],
  evaluation: RunEvaluation,
  stored: StoredBackups,
  policy: RetentionPolicy & { readonly now: Date },
): AssessedBackup[] {
  const { history, newest, lineage, older, good, breaks, newPeriods, ofStrangers } = evaluation;
  const run = { ...stored, accepted: lineage.accepted };
  const ofOtherServers = lastOfOtherServers(older, newest, run);
  const hasNewServers = isFirstOfNewServers(older, newest, run);
  const unwanted = keysWithoutReason(assessed);
  const withData = new Set(breaks.flatMap((each) => each.withData));
  const periods = [...(history.periods ?? []), ...newPeriods].filter(({ key }) => !withData.has(key));
  const evidence = new Set(breaks.filter(isAlarm).map((each) => each.evidence));
  // The manifest of a vanished backup stays, because deleting it would also delete the mark of the break.
  for (const { isGone, lastGood } of breaks) if (isGone === true) evidence.add(manifestKey(lastGood));
  const againstClones: KeepRule[] = [
    ['OtherServer', (key) => ofOtherServers.has(key)],
    ['OtherMembers', (key) => ofStrangers.has(key)],
    ['NewServers', (key) => hasNewServers && unwanted.has(key)],
  ];
  const guarded = addReasons(assessed, [
    ['Held', () => breaks[0]?.keepsAll === true],
    ['Verified', (key) => key === newest.key],
    ['LostData', (key) => withData.has(key)],
    ruleOfPeriods(periods, lineage, policy.now),
    ['ShowsLoss', (key) => evidence.has(key)],
    ...(policy.chosen === undefined ? againstClones : rulesOfChoice(history, lineage)),
    ...rulesOfRestores(history, good, [...history.backups, ...(stored.archived ?? [])]),
  ]);
  const isThinned = (policy.keep ?? policy.chosen) !== undefined || (policy.pinned ?? []).length > 0;
  // These rules come last, because they depend on what the other rules keep.
  return addReasons(guarded, rulesOfDecisions(history, lineage, keysWithoutReason(guarded), isThinned));
}

function keysWithoutReason(assessed: readonly AssessedBackup[]): Set<string> {
  return new Set(assessed.filter(({ reasons }) => reasons.length === 0).map(({ key }) => key));
}

function addReasons(assessed: readonly AssessedBackup[], rules: readonly KeepRule[]): AssessedBackup[] {
  return assessed.map((assessment) => {
    const more = rules.map(([reason, applies]) => [reason, applies(assessment.key)] as const).filter(([, is]) => is);
    const details = { ...assessment.details, ...Object.fromEntries(more.filter(([, words]) => words !== true)) };
    return { ...assessment, reasons: [...assessment.reasons, ...more.map(([reason]) => reason)], details };
  });
}

function toPlan(assessed: readonly AssessedBackup[]): RetentionPlan {
  const keep: Kept[] = [];
  const deletions: PlannedDeletion[] = [];
  for (const assessment of assessed.toSorted(byKey)) {
    const { key, reasons, newer } = assessment;
    const because = explainAssessment(assessment);
    const periods = periodNames(assessment);
    if (reasons.length > 0) keep.push({ key, because, reasons, ...(periods.length > 0 && { periods }) });
    else deletions.push({ key, because, ...(newer !== undefined && { newer }) });
  }
  return { keep, delete: deletions };
}
