/** Every reason to keep a backup, with the text that follows its key in messages. The names are in the JSON of `prune`. */
const KEEP_REASONS = {
  NoneVerified: 'no backup was verified in this run',
  OtherCluster: 'belongs to another cluster that had this name',
  OtherOrigin: 'belongs to another OpenBaoCluster, which may still exist',
  FailedCheck: 'does not count as a backup',
  AfterVerified: 'is dated after the backup that was verified in this run',
  Archived: 'is archived, and its key does not show that it is an older backup of this cluster',
  SnapshotPending: 'its snapshot may still be on its way',
  NoLimit: 'no limit is set',
  Newest: 'no other backup is newer',
  WithinLimits: 'is within the limits',
  ReplacedData: 'may be the only copy of data that a restore has replaced, and no later backup is accepted',
  Held: 'retention is held',
  Verified: 'it was verified in this run',
  LostData: 'it has data that newer backups lack',
  ShowsLoss: 'it shows when data was lost or accepted',
  OtherServer:
    'it is the last one from a server that --address does not name, which may be a clone of this cluster',
  ShowsRestore: 'it shows that older data was replaced on purpose',
} as const;

/** A reason to keep a backup. */
export type KeepReason = keyof typeof KEEP_REASONS;

/** A backup, or a manifest without its snapshot, with all reasons to keep it. Without any, it is deleted. */
export interface Assessment {
  readonly key: string;
  readonly reasons: readonly KeepReason[];
  /** Follows the text of the first reason. */
  readonly detail?: string;
  /** The limit that it exceeds, for people. */
  readonly exceeds?: string;
  /** Key of a newer backup that displaces it. */
  readonly newer?: string;
}

/** Why a backup is kept or deleted, for people: the limit that it exceeds, and the first reason to keep it. */
export function explain({ reasons: [first], detail = '', exceeds }: Assessment): string {
  const kept = first && KEEP_REASONS[first] + detail;
  return [exceeds, kept].filter(Boolean).join(', but ');
}
