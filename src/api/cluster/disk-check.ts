import * as z from 'zod';
import { count, time } from './backup-status.ts';

/**
 * Name of the annotation of an OpenBaoCluster with which a person continues from disks that a backup is ahead of. Its
 * value is {@link acceptedValue}. It ends with the UID, so a cluster that is created from an export of the resource
 * ignores it.
 */
export function acceptDisksAnnotation({ uid }: { readonly uid: string }): string {
  return `openbao.org/accept-disks-${uid}`;
}

/** The value of {@link acceptDisksAnnotation}. It names the backup, so it accepts no later finding. */
export function acceptedValue({ backup }: Pick<DiskCheck, 'backup'>): string {
  return backup?.key ?? 'not-compared';
}

/** `status.diskCheck` of an OpenBaoCluster. */
export const diskCheckSchema = z
  .object({
    result: z
      .enum(['Pending', 'Passed', 'BackupAhead', 'NotCompared', 'Accepted'])
      .describe('Passed: no backup is ahead. Accepted: a person has decided.'),
    since: time.optional().describe('When the first disk with data responded.'),
    claims: z.array(z.string()).optional().describe('UIDs of the claims of the disks with data.'),
    raftIndex: count.optional().describe('Highest Raft index that they came with.'),
    clusterId: z.string().optional().describe('Cluster ID of their data.'),
    hasLed: z.boolean().optional().describe('Whether they have elected a leader.'),
    hasServed: z.boolean().optional().describe('Whether they served clients before they were compared.'),
    backup: z
      .object({
        key: z.string().describe('Object key.'),
        raftIndex: count.describe('Its Raft index.'),
        members: z.array(z.string()).optional().describe('Members that made it.'),
      })
      .optional()
      .describe('The latest backup.'),
    cause: z.string().optional().describe('NotCompared: why.'),
    isFinal: z.boolean().optional().describe('NotCompared: whether the bucket has no backup to compare with.'),
    rescues: z.string().optional().describe('BackupAhead: digest of the earlier rescues.'),
  })
  .describe('How disks that this cluster has not written compare with the latest backup.');

/** The comparison of kept disks with the latest backup. */
export type DiskCheck = z.output<typeof diskCheckSchema>;

/**
 * Whether clients have to wait for the comparison, or for a person. A cluster that has begun to serve is never closed
 * again.
 */
export function keepsClientsOut(check: DiskCheck | undefined): boolean {
  return (check?.result === 'Pending' || check?.result === 'BackupAhead') && check.hasServed !== true;
}

/**
 * Whether disks with data are waiting. They make no backup then, which would become the latest one, and no member is
 * removed.
 */
export function holdsDisks(check: DiskCheck | undefined): boolean {
  return keepsClientsOut(check) && check?.raftIndex !== undefined;
}

/** Whether the disks have a lower Raft index than the backup. Otherwise a backup of other members only may be ahead. */
export function isKnownBehind({ raftIndex = 0, backup }: DiskCheck): boolean {
  return raftIndex < (backup?.raftIndex ?? 0);
}

/** Whether the Services select no member until a person chooses between the disks and a backup. */
export function awaitsDiskChoice(check: DiskCheck | undefined): boolean {
  return check?.result === 'BackupAhead' && keepsClientsOut(check);
}
