/** The reasons for which retention keeps a backup, and their wording for people. */
import type { Period } from '../api/retention.ts';

/**
 * Every reason to keep a backup, with the text that follows the backup's key in messages. The names of the reasons are
 * printed in the JSON of `prune`, so they must not change.
 */
const KEEP_REASONS = {
  NoneVerified: 'no backup was verified in this run',
  OtherCluster: 'belongs to another cluster that had this name',
  OtherOrigin: 'belongs to another origin, which may still exist',
  FailedCheck: 'does not count as a backup',
  AfterVerified: 'is dated after the backup that was verified in this run',
  Archived: 'is archived, and its name does not show that it is an older backup of this cluster',
  SnapshotPending: 'its snapshot may still be on its way',
  SnapshotMissing: 'it shows that a snapshot is missing which retention keeps',
  NoLimit: 'no limit is set',
  NotChosen: 'was not named',
  Newest: 'no other backup is newer',
  WithinLimits: 'is within the limits',
  ReplacedData: 'may be the only copy of data that a restore has replaced',
  Pinned: 'it is pinned',
  Yearly: 'it is the first backup of',
  Monthly: 'it is the first backup of',
  Weekly: 'it is the first backup of',
  Daily: 'it is the first backup of',
  Hourly: 'it is the first backup of',
  MinAge: 'it is younger than',
  PinMissing: 'a pinned backup does not exist',
  AgeInMonths: 'the maximum age was probably meant as months',
  Held: 'retention is held',
  Verified: 'it was verified in this run',
  LostData: 'it has data that newer backups lack',
  BeforeLoss: 'it is from just before a loss, and stays until',
  ShowsLoss: 'it shows when data was lost or accepted',
  OtherServer:
    'it is the last one from a server that is not among the given addresses, which may be a clone of this cluster',
  OtherMembers:
    'its servers share no member with those of the newest backup, which may be of a clone. ' +
    'Accepting a later backup ends that',
  NewServers: 'the newest backup has no server in common with the one before it, so this run deletes nothing',
  Restored: 'it was restored, and no backup has been made since',
  MayBeRestored: 'the record of a restore cannot be read, and no backup has been made since',
  ShowsRestore: 'it shows that older data was replaced on purpose',
  ShowsOrigin: 'it shows that this origin is older than a backup of another, and so is not its successor',
} as const;

/** A reason to keep a backup. */
export type KeepReason = keyof typeof KEEP_REASONS;

/**
 * A reason to keep backups, with a function that says whether it applies to the backup with a given key. In place of
 * true, the function may return the words that follow the reason's text.
 */
export type KeepRule = readonly [KeepReason, (key: string) => boolean | string];

/** For each length of period, the reason that keeps the first backup of such a period. */
export const PERIOD_REASONS = {
  hourly: 'Hourly',
  daily: 'Daily',
  weekly: 'Weekly',
  monthly: 'Monthly',
  yearly: 'Yearly',
} as const satisfies Record<Period, KeepReason>;

/** A backup, or a manifest without its snapshot, with all reasons to keep it. It is deleted if there is no reason. */
export interface AssessedBackup {
  readonly key: string;
  readonly reasons: readonly KeepReason[];
  /** For each reason, the words that follow its text, such as the name of a period. */
  readonly details?: Readonly<Partial<Record<KeepReason, string>>>;
  /** The limit that the backup exceeds, as a phrase for people. */
  readonly exceeds?: string;
  /** The key of a newer backup that displaces this one. */
  readonly newer?: string;
}

/** Explains to people why a backup is kept or deleted: the limit that it exceeds, and the first reason to keep it. */
export function explainAssessment({ reasons: [first], details = {}, exceeds }: AssessedBackup): string {
  const kept = first && KEEP_REASONS[first] + (details[first] ?? '');
  return [exceeds, kept].filter(Boolean).join(', but ');
}

const OF_PERIODS: ReadonlySet<KeepReason> = new Set(Object.values(PERIOD_REASONS));

/** Returns the names of the periods that a backup is the first of, longest first. */
export function periodNames({ details = {} }: AssessedBackup): string[] {
  return [...OF_PERIODS].reverse().flatMap((reason) => details[reason]?.trim() ?? []);
}

/** What {@link plainReason} and {@link reasonLabels} need of a backup that a plan keeps. */
interface KeptBackup {
  readonly key: string;
  readonly reasons: readonly KeepReason[];
  /** The periods whose first backup this is, longest first. */
  readonly periods?: readonly string[];
}

/** Each reason in a few words that need no manual, to follow "kept:" in a table. */
const PLAIN_REASONS: Readonly<Record<KeepReason, string>> = {
  NoneVerified: 'no backup is verified',
  OtherCluster: 'of another cluster',
  OtherOrigin: 'of another origin',
  FailedCheck: 'failed its check',
  AfterVerified: 'dated after the latest',
  Archived: 'archived',
  SnapshotPending: 'snapshot may still arrive',
  SnapshotMissing: 'shows a missing snapshot',
  NoLimit: 'no limit',
  NotChosen: 'not named',
  Newest: 'newest',
  WithinLimits: 'within limits',
  ReplacedData: 'can undo a restore',
  Pinned: 'pinned',
  Yearly: 'first of',
  Monthly: 'first of',
  Weekly: 'first of',
  Daily: 'first of',
  Hourly: 'first of',
  MinAge: 'too young to delete',
  PinMissing: 'a pin names no backup',
  AgeInMonths: 'the age limit is unclear',
  Held: 'retention is held',
  Verified: 'newest',
  LostData: 'needed to get data back',
  BeforeLoss: 'from before a loss',
  ShowsLoss: 'shows when data was lost',
  OtherServer: 'last of another server',
  OtherMembers: 'of other servers',
  NewServers: 'the servers have changed',
  Restored: 'was restored',
  MayBeRestored: 'may have been restored',
  ShowsRestore: 'shows a restore',
  ShowsOrigin: 'older than another origin',
};

const newestLabel = (key: string): string => (/Z-pre-[^/]*$/.test(key) ? 'newest of its kind' : 'newest');

/** Returns one reason to keep a backup, for a table. A pin comes first, so that its owner sees that it applies. */
export function plainReason({ key, reasons, periods = [] }: KeptBackup): string {
  const reason = reasons.includes('Pinned') ? 'Pinned' : (reasons[0] ?? 'Newest');
  if (reason === 'Newest' || reason === 'Verified') return newestLabel(key);
  return [PLAIN_REASONS[reason], ...(OF_PERIODS.has(reason) ? periods.slice(0, 1) : [])].join(' ');
}

/** Returns short labels for all reasons of a kept backup, for JSON: `within limits`, `first of 2026 and 2026-01`. */
export function reasonLabels({ key, reasons, periods = [] }: KeptBackup): string[] {
  // A listing verifies nothing, so `Verified` is left out, or shown as "newest" if it is the only reason.
  const others = reasons.filter((reason) => !OF_PERIODS.has(reason) && (reason !== 'Verified' || reasons.length === 1));
  const words = others.map((reason) =>
    reason === 'Verified' || reason === 'Newest' ? newestLabel(key) : reason.replace(/\B[A-Z]/g, ' $&').toLowerCase(),
  );
  return [...words, ...(periods.length === 0 ? [] : [`first of ${periods.join(' and ')}`])];
}
