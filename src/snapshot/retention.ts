import { formatDuration } from '../base/units.ts';
import { inOrder, type StoredTimes } from './history.ts';
import { parseObjectKey, type BackupKind } from './keys.ts';
import { findLosses, type Hold, type Losses } from './losses.ts';
import type { BackupManifest } from './manifest.ts';
import { isLegacy, type KnownBackup } from './restores.ts';

/** Which backups are deleted. Without `maxCount` and `maxAge` all are kept; 0 means the same as absent. */
export interface RetentionPolicy {
  /** How many scheduled and manual backups to keep. */
  readonly maxCount?: number;
  /** Milliseconds after which a backup is deleted. */
  readonly maxAge?: number;
  /** Milliseconds after which something unfinished counts as abandoned. */
  readonly abandonedAfter: number;
}

/** The backups of a cluster that exist. */
export interface StoredBackups {
  /** The backup that this run has verified. Only older ones of its cluster and origin are deleted. */
  readonly verified: BackupManifest | undefined;
  readonly manifests: readonly KnownBackup[];
  /** Backups that failed a check in this run, with the cause. They stay, and displace no other. */
  readonly failedChecks?: ReadonlyMap<string, string>;
  /** Backups whose manifest is in an archive tier. `isMarked` if an earlier run found data in them that newer ones lack. */
  readonly archived?: readonly { readonly key: string; readonly isMarked: boolean }[];
  /** Manifests without their snapshot, and when they were stored. */
  readonly withoutObject: readonly { readonly key: string; readonly modified: Date }[];
  /** Key of a backup that a person has accepted. Losses up to it do not count. */
  readonly accepted?: string | undefined;
  readonly modified?: StoredTimes | undefined;
}

/** What happens to one backup, or to a manifest without its snapshot. The reason follows its key in messages. */
export interface Decision {
  readonly key: string;
  readonly because: string;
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
  readonly keep: readonly Decision[];
  readonly delete: readonly Deletion[];
}

/** How many pre-upgrade backups are kept, and how many pre-restore ones. */
const KEPT_BEFORE_CHANGES = 3;

/** A backup that the limits apply to. An archived one has no manifest. */
interface Candidate {
  readonly key: string;
  readonly kind: BackupKind;
  readonly started: Date;
  readonly manifest?: KnownBackup;
}

/** Whether a backup is deleted, and why. */
type Verdict = Deletion & { readonly goes: boolean };

const stay = (key: string, because: string): Verdict => ({ key, because, goes: false });

/**
 * Gives each backup a reason to be kept; one that has none is deleted. The reasons, in this order: it is not an older backup of the
 * verified one's cluster; it is within the limits; it has data that was lost since.
 */
export function planRetention(stored: StoredBackups, policy: RetentionPolicy, now: Date): RetentionPlan {
  const leftovers = stored.withoutObject.map(({ key, modified }) =>
    now.getTime() - modified.getTime() > policy.abandonedAfter
      ? { key, goes: true, because: 'its snapshot no longer exists' }
      : stay(key, 'its snapshot may still be on its way'),
  );
  const { verified, manifests, archived = [], failedChecks: doubted = new Map<string, string>() } = stored;
  if (verified === undefined) {
    const all = [...manifests, ...archived].map(({ key }) => stay(key, 'no backup was verified in this run'));
    return planOf([...leftovers, ...all]);
  }
  const ordered = orderOf(stored, verified);
  const history = ordered.slice(0, ordered.indexOf(verified) + 1);
  const { candidates, exempt } = sortOut({ manifests, archived, failedChecks: doubted }, verified, history);
  const groups = Map.groupBy(candidates, ({ kind }) => (kind === 'manual' ? 'scheduled' : kind));
  const limited = [...groups.values()].flatMap((group) => applyLimits(group, policy, now));
  const verdicts = [...leftovers, ...exempt, ...limited];
  if (!hasLimit(policy)) return planOf(verdicts);
  const marked = archived.filter(({ isMarked }) => isMarked).map(({ key }) => key);
  const lossesIn = (backups: readonly BackupManifest[]): Losses =>
    findLosses(backups, { ...stored, verified, failedChecks: doubted, marked });
  const losses = lossesIn(ordered);
  const { held, isTotal, withData } = losses;
  const rescued = verdicts.map((verdict) => rescue(verdict, verified, losses));
  return {
    ...(held && { held, holdsAll: isTotal, withLostData: [...withData] }),
    ...planOf(keepExplanations(rescued, ordered, lossesIn)),
  };
}

/** Keeps the pre-restore backups without which the next run would take a restore for a loss. */
function keepExplanations(
  verdicts: readonly Verdict[],
  ordered: readonly BackupManifest[],
  lossesIn: (backups: readonly BackupManifest[]) => Losses,
): Verdict[] {
  const going = new Set(verdicts.filter(({ goes }) => goes).map(({ key }) => key));
  let left = ordered.filter(({ key, kind }) => kind === 'pre-restore' || !going.has(key));
  for (const backup of left.filter(({ key }) => going.has(key))) {
    const without = left.filter((each) => each !== backup);
    if (lossesIn(without).withData.isSubsetOf(lossesIn(left).withData)) left = without;
  }
  const kept = new Set(left.map(({ key }) => key));
  return verdicts.map((verdict) =>
    verdict.goes && kept.has(verdict.key)
      ? stay(verdict.key, `${verdict.because}, but it shows that older data was replaced on purpose`)
      : verdict,
  );
}

/** Whether backups are deleted at all. */
export function hasLimit({ maxCount = 0, maxAge = 0 }: RetentionPolicy): boolean {
  return maxCount > 0 || maxAge > 0;
}

function planOf(verdicts: readonly Verdict[]): RetentionPlan {
  const pick = (goes: boolean): Deletion[] =>
    verdicts
      .filter((verdict) => verdict.goes === goes)
      .map(({ key, because, newer }) => ({ key, because, ...(newer !== undefined && { newer }) }))
      .sort((a, b) => (a.key < b.key ? -1 : 1));
  return { keep: pick(false), delete: pick(true) };
}

/** The backups of the verified one's origin, oldest first. */
function orderOf({ manifests, modified }: StoredBackups, verified: BackupManifest): BackupManifest[] {
  const others = manifests.filter(({ key, origin }) => origin === verified.origin && key !== verified.key);
  return inOrder([...others, verified], modified);
}

/** Separates the backups that the limits apply to from those that stay in any case. */
function sortOut(
  {
    manifests,
    archived,
    failedChecks: doubted,
  }: Required<Pick<StoredBackups, 'manifests' | 'archived' | 'failedChecks'>>,
  verified: BackupManifest,
  history: readonly BackupManifest[],
): { readonly candidates: Candidate[]; readonly exempt: Verdict[] } {
  const candidates: Candidate[] = [];
  const exempt: Verdict[] = [];
  const older = new Set(history.filter(({ started }) => started <= verified.started).map(({ key }) => key));
  for (const manifest of manifests) {
    const { key, kind, started } = manifest;
    const because =
      whyForeign(manifest, verified) ??
      doubted.get(key) ??
      (older.has(key) ? undefined : 'is dated after the backup that was verified in this run');
    if (because === undefined) candidates.push({ key, kind, started, manifest });
    else exempt.push(stay(key, because));
  }
  // A key does not name the origin, so it is not enough where two origins share a cluster ID.
  const { id } = verified.cluster;
  const isShared = manifests.some(({ cluster, origin }) => cluster.id === id && origin !== verified.origin);
  for (const { key } of archived) {
    const candidate = isShared ? undefined : archivedCandidate(key, verified);
    if (candidate) candidates.push(candidate);
    else
      exempt.push(
        stay(key, 'is archived, and its key does not show that it is an older backup of this cluster'),
      );
  }
  return { candidates, exempt };
}

/** An archived backup, if its key shows that it is an older one of the verified one's cluster. */
function archivedCandidate(key: string, { cluster, started }: BackupManifest): Candidate | undefined {
  const parts = parseObjectKey(key);
  if (parts === undefined || !cluster.id.startsWith(parts.clusterId) || parts.time >= started)
    return undefined;
  return { key, kind: parts.kind, started: parts.time };
}

/** A cluster that was rebuilt under its old name, or restored elsewhere, must not delete the other one's backups. */
function whyForeign({ cluster, origin }: BackupManifest, verified: BackupManifest): string | undefined {
  const advice = 'Delete it manually if it is no longer needed';
  if (cluster.id !== verified.cluster.id)
    return `belongs to another cluster that had this name (${cluster.id}). ${advice}`;
  if (origin !== verified.origin)
    return `belongs to another OpenBaoCluster, which may still exist. ${advice}`;
  return undefined;
}

/** Applies the limits to kinds that are counted together: many upgrades must not displace scheduled backups, nor the reverse. */
function applyLimits(group: readonly Candidate[], policy: RetentionPolicy, now: Date): Verdict[] {
  if (!hasLimit(policy)) return group.map(({ key }) => stay(key, 'no limit is set'));
  const { maxCount = 0, maxAge = 0 } = policy;
  const last = group.filter((each) => !group.some((other) => displaces(other, each)));
  return group.map((candidate) => {
    const { key, kind, started } = candidate;
    const newer = last.find((each) => displaces(each, candidate))?.key;
    if (newer === undefined) return stay(key, 'no other backup is newer');
    const go = (because: string): Verdict => ({ key, goes: true, because, newer });
    const count = group.filter((other) => displaces(other, candidate)).length;
    const limit = kind.startsWith('pre-') ? KEPT_BEFORE_CHANGES : maxCount || Infinity;
    if (count >= limit) return go(`${count} backups are newer, and the limit is ${limit}`);
    if (maxAge > 0 && now.getTime() - started.getTime() > maxAge)
      return go(`is older than ${formatDuration(maxAge)}`);
    return stay(key, 'is within the limits');
  });
}

/** Archived backups are judged by the time in their keys. They cannot be checked, so they displace no readable one. */
function displaces(one: Candidate, other: Candidate): boolean {
  if (one.kind === 'pre-restore' && certaintyOf(one) < certaintyOf(other)) return false;
  if (other.manifest === undefined) return one.started > other.started;
  return one.manifest !== undefined && surpasses(one.manifest, other.manifest);
}

/** How certain it is that a restore followed a pre-restore backup. Failed attempts must not displace the way to undo a real one. */
function certaintyOf({ manifest }: Candidate): number {
  if (manifest?.replacedBy !== undefined) return 2;
  return manifest === undefined || isLegacy(manifest) ? 1 : 0;
}

/** Keeps a backup that exceeds the limits, if there is a reason. */
function rescue(verdict: Verdict, verified: BackupManifest, losses: Losses): Verdict {
  const { key, goes, because } = verdict;
  if (!goes) return verdict;
  if (losses.isTotal) return stay(key, `${because}, but retention is held`);
  if (key === verified.key) return stay(key, `${because}, but it was verified in this run`);
  if (losses.withData.has(key)) return stay(key, `${because}, but it has data that newer backups lack`);
  if (losses.evidence.has(key)) return stay(key, `${because}, but it shows when data was lost or accepted`);
  return verdict;
}

/**
 * Whether one backup is certainly newer than another: further in the Raft log, and started later.
 *
 * Neither alone can be trusted. Clocks can be set back, and so is the log of a cluster that was restored from an old
 * snapshot: judged by one of them, the backups made since would be deleted first. If the two disagree, both are kept.
 */
export function surpasses(one: BackupManifest, other: BackupManifest): boolean {
  const further = one.raft.index - other.raft.index || one.raft.term - other.raft.term;
  const later = one.started.getTime() - other.started.getTime();
  if (further === 0 && later === 0) return one.key > other.key;
  return further >= 0 && later >= 0;
}
