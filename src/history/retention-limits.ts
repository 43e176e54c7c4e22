/** Applies `maxCount` and `maxAge`, and decides which backups these limits apply to at all. */
import { isAmbiguousAge } from '../api/ages.ts';
import { retentionProblem, type RetentionSpec } from '../api/retention.ts';
import { type BackupKind, parseObjectKey } from '../archive/keys.ts';
import type { BackupManifest } from '../archive/manifest.ts';
import { formatDuration, parseDuration } from '../base/units.ts';
import type { ListedBackup } from './backup.ts';
import { countLeading, countSurpassing, surpasses } from './order.ts';
import type { Calendar } from './retention-calendar.ts';
import type { AssessedBackup } from './retention-reasons.ts';

/**
 * The user's retention settings. Without `maxCount`, `maxAge` and `keep`, all backups are kept. A limit of 0 is no
 * limit.
 */
export interface Limits {
  /** How many scheduled and manual backups to keep. */
  readonly maxCount?: number | undefined;
  /** The age in milliseconds above which a backup is deleted. */
  readonly maxAge?: number | undefined;
  /** `maxAge` as the user wrote it. Set only if its minutes may have been meant as months. */
  readonly ambiguousMaxAge?: string | undefined;
  /** The age in milliseconds below which no backup is deleted. */
  readonly minAge?: number | undefined;
  /** The milliseconds for which a loss without an alarm keeps its last good backup, at least. */
  readonly keepLostFor?: number | undefined;
  readonly keep?: Calendar | undefined;
  /** The keys or short IDs of backups that are never deleted. */
  readonly pinned?: readonly string[] | undefined;
}

/** Parses the limits in a `retention` block. An invalid block gives no limits, so that nothing is deleted. */
export function parseLimits(retention: RetentionSpec): Limits {
  if (retentionProblem(retention) !== undefined) return {};
  const { maxAge, minAge, keepLostFor = '0s', ...others } = retention;
  const period = parseDuration(keepLostFor, 'retention.keepLostFor');
  return {
    ...others,
    ...(maxAge !== undefined && { maxAge: parseDuration(maxAge, 'retention.maxAge') }),
    ...(isAmbiguousAge(maxAge) && { ambiguousMaxAge: maxAge }),
    ...(period > 0 && { keepLostFor: period }),
    ...(minAge !== undefined && { minAge: parseDuration(minAge, 'retention.minAge') }),
  };
}

/** An ambiguous `maxAge`, with the key of the backup which shows that months were meant. */
export interface AgeInMonths {
  readonly maxAge: string;
  readonly key: string;
}

/**
 * Looks for a backup that is at least ten times as old as an ambiguous `maxAge`. A limit of minutes would have deleted
 * that backup long ago, so the user probably meant months.
 */
export function findAgeInMonths(
  { maxAge = 0, ambiguousMaxAge }: Limits,
  keys: readonly string[],
  now: Date,
): AgeInMonths | undefined {
  if (ambiguousMaxAge === undefined) return undefined;
  const ageOf = (key: string): number => now.getTime() - (parseObjectKey(key)?.time ?? now).getTime();
  const key = keys.toSorted().find((backupKey) => ageOf(backupKey) >= 10 * maxAge);
  return key === undefined ? undefined : { maxAge: ambiguousMaxAge, key };
}

/** A backup that the limits apply to. An archived or damaged backup has no `manifest` here. */
export interface LimitedBackup {
  readonly key: string;
  readonly kind: BackupKind;
  readonly started: Date;
  readonly manifest?: ListedBackup;
}

/** How many pre-upgrade backups are kept. This limit does not apply if `maxAge` is the only limit. */
const KEPT_BEFORE_UPGRADES = 3;

/** Whether the settings allow any backup to be deleted. */
export function hasLimit({ maxCount = 0, maxAge = 0 }: Limits): boolean {
  return maxCount > 0 || maxAge > 0;
}

/**
 * Applies the limits to each kind of backup separately, so that many upgrades do not displace scheduled backups, nor
 * the reverse.
 */
export function applyLimits(candidates: readonly LimitedBackup[], limits: Limits, now: Date): AssessedBackup[] {
  if (!hasLimit(limits)) return candidates.map(({ key }) => ({ key, reasons: ['NoLimit'] }));
  const groups = Map.groupBy(candidates, limitGroup);
  const lastStart = candidates.reduce((last, { started }) => Math.max(last, started.getTime()), 0);
  return [...groups.values()].flatMap((group) => assessGroup(group, lastStart, limits, now));
}

function limitGroup({ kind, manifest }: LimitedBackup): string {
  if (manifest?.isTest === true) return 'test';
  return kind === 'manual' ? 'scheduled' : kind;
}

/**
 * Returns the assessment of a backup that no other one displaces. Backups of other groups may still be newer.
 * @param lastStart when the newest backup of all groups started, in milliseconds since 1970
 */
function keptAsNewest({ key, started }: LimitedBackup, lastStart: number): AssessedBackup {
  const details = { Newest: ', apart from those that cannot replace it' };
  return { key, reasons: ['Newest'], ...(started.getTime() < lastStart && { details }) };
}

/**
 * Applies the limits to one group of backups, which displace only each other.
 * @param lastStart when the newest backup of all groups started, in milliseconds since 1970
 */
function assessGroup(group: readonly LimitedBackup[], lastStart: number, limits: Limits, now: Date): AssessedBackup[] {
  const counts = countDisplacing(group);
  const newest = group.filter((candidate) => counts.get(candidate) === 0);
  return group.map((candidate) => {
    const { key } = candidate;
    const count = counts.get(candidate) ?? 0;
    const exceeds = exceededLimit(candidate, count, limits, now);
    if (count === 0) return keptAsNewest(candidate, lastStart);
    if (exceeds === undefined)
      return { key, reasons: [candidate.kind === 'pre-restore' ? 'ReplacedData' : 'WithinLimits'] };
    const newer = newest.find((other) => displaces(other, candidate))?.key;
    return newer === undefined ? keptAsNewest(candidate, lastStart) : { key, reasons: [], exceeds, newer };
  });
}

/**
 * Describes the limit that a backup exceeds, or returns undefined if it is within the limits.
 * @param count how many backups displace it
 */
function exceededLimit(
  { kind, started }: LimitedBackup,
  count: number,
  { maxCount = 0, maxAge = 0 }: Limits,
  now: Date,
): string | undefined {
  // No count applies if only `maxAge` is set, because the user then expects every backup to reach that age.
  const limit = kind === 'pre-upgrade' && maxCount > 0 ? KEPT_BEFORE_UPGRADES : maxCount || Infinity;
  // Nothing shows reliably which pre-restore backup is the only copy of replaced data, so only `maxAge` deletes one.
  if (count >= limit && kind !== 'pre-restore')
    return `${count} ${count === 1 ? 'backup is' : 'backups are'} newer, and the limit is ${limit}`;
  const isOld = maxAge > 0 && now.getTime() - started.getTime() > maxAge;
  return isOld ? `is older than ${formatDuration(maxAge)}` : undefined;
}

/**
 * Whether one backup counts as newer than another for the limits. Archived and damaged backups are compared by their
 * start times alone. They cannot be checked, so they displace no readable backup.
 */
function displaces(candidate: LimitedBackup, other: LimitedBackup): boolean {
  if (other.manifest === undefined) return candidate.started > other.started;
  return candidate.manifest !== undefined && surpasses(candidate.manifest, other.manifest);
}

/** Counts for each backup how many others displace it. See {@link displaces}. */
function countDisplacing(group: readonly LimitedBackup[]): Map<LimitedBackup, number> {
  const surpassing = countSurpassing(group.flatMap(({ manifest }) => manifest ?? []));
  const starts = group.map(({ started }) => started.getTime()).sort((a, b) => b - a);
  return new Map(
    group.map((candidate) => {
      const { manifest, started } = candidate;
      const count = manifest && surpassing.get(manifest);
      return [candidate, count ?? countLeading(starts, (start) => start > started.getTime())];
    }),
  );
}

/** The facts about a backup that the calendar, `minAge` and pins need. */
export interface Timed {
  readonly key: string;
  readonly kind: BackupKind;
  readonly started: Date;
  readonly finished: Date;
}

/** The facts that decide whether the limits apply to a backup. */
export interface LimitScope {
  readonly verified: BackupManifest;
  /** The backups with the origin of the verified backup, oldest first, up to and including that backup. */
  readonly history: readonly BackupManifest[];
  readonly manifests: readonly ListedBackup[];
  readonly archived: readonly { readonly key: string }[];
  readonly failedChecks: ReadonlyMap<string, string>;
  readonly damaged?: ReadonlySet<string>;
}

/**
 * Separates the backups that the limits apply to from those that are exempt. The limits apply to the verified backup,
 * and to older backups with its cluster ID and origin.
 */
export function splitByScope(scope: LimitScope): {
  readonly candidates: LimitedBackup[];
  readonly exempt: AssessedBackup[];
  /** The backups of the cluster in the order in which they were made, even where their dates disagree. */
  readonly timeline: Timed[];
} {
  const { verified, history, manifests, archived } = scope;
  const candidates: LimitedBackup[] = [];
  const exempt: AssessedBackup[] = [];
  const older = new Set(history.filter(({ started }) => started <= verified.started).map(({ key }) => key));
  for (const manifest of manifests) {
    const { key } = manifest;
    const exemption = findExemption(manifest, scope);
    if (exemption !== undefined) exempt.push(exemption);
    else if (older.has(key)) candidates.push(toLimitedBackup(manifest, scope));
    else exempt.push({ key, reasons: ['AfterVerified'] });
  }
  // Only the key of an archived backup is known. It does not name the origin, so the backup is exempt if two origins
  // share the cluster ID.
  const { id } = verified.cluster;
  const isShared = manifests.some(({ cluster, origin }) => cluster.id === id && origin !== verified.origin);
  for (const { key } of archived) {
    const candidate = isShared ? undefined : archivedCandidate(key, verified);
    if (candidate) candidates.push(candidate);
    else exempt.push({ key, reasons: ['Archived'] });
  }
  return { candidates, exempt, timeline: buildTimeline(candidates, scope) };
}

/**
 * Prepares a backup for the limits. A damaged backup loses its manifest here, so it is treated like an archived one: it
 * is compared by its date, and displaces no readable backup.
 */
function toLimitedBackup(manifest: ListedBackup, { damaged }: LimitScope): LimitedBackup {
  const { key, kind, started } = manifest;
  return { key, kind, started, ...(damaged?.has(key) !== true && { manifest }) };
}

/**
 * Returns the cluster's backups in the order in which they were made. Archived ones are placed by the time in their
 * keys.
 */
function buildTimeline(candidates: readonly LimitedBackup[], scope: LimitScope): Timed[] {
  const timeline: Timed[] = scope.history.filter((backup) => findExemption(backup, scope) === undefined);
  const archived = candidates.filter(({ key, manifest }) => manifest === undefined && !scope.damaged?.has(key));
  for (const { key, kind, started } of archived) {
    // The verified backup is later than every archived one here, so the search always finds a position.
    const at = timeline.findIndex((backup) => backup.started > started);
    timeline.splice(at, 0, { key, kind, started, finished: started });
  }
  return timeline;
}

/**
 * Returns the assessment of a backup that is exempt from the limits, or undefined if it is not exempt. Backups of
 * another cluster ID or origin are exempt, because a cluster that was rebuilt under its old name, or restored
 * elsewhere, must not delete the other cluster's backups. So are backups that have failed a check.
 */
function findExemption(
  { key, cluster, origin }: BackupManifest,
  { verified, failedChecks }: LimitScope,
): AssessedBackup | undefined {
  if (cluster.id !== verified.cluster.id)
    return { key, reasons: ['OtherCluster'], details: { OtherCluster: ` (${cluster.id})` } };
  if (origin !== verified.origin) return { key, reasons: ['OtherOrigin'] };
  const problem = failedChecks.get(key);
  return problem === undefined
    ? undefined
    : { key, reasons: ['FailedCheck'], details: { FailedCheck: `: ${problem}` } };
}

/** Prepares an archived backup for the limits, if its key shows that it is an older backup of the verified cluster. */
function archivedCandidate(key: string, { cluster, started }: BackupManifest): LimitedBackup | undefined {
  const parts = parseObjectKey(key);
  if (parts === undefined || !cluster.id.startsWith(parts.clusterId) || parts.time >= started) return undefined;
  return { key, kind: parts.kind, started: parts.time };
}
