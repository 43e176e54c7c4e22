import { describeBackupAhead, describeNotCompared } from '../../../advice/on-disks.ts';
import { awaitsDiskChoice, type DiskCheck, keepsClientsOut } from '../../../api/cluster/disk-check.ts';
import { findCondition, type Finding } from '../../../api/condition.ts';
import { Failure } from '../../../base/failure.ts';
import type { Member } from '../../../model/members.ts';
import { volumeOf } from '../../../model/names.ts';
import type { ReadContext } from '../../model/context.ts';
import { isConfirmed, volumesOf } from '../../model/volumes.ts';
import { quorumFinding } from '../quorum.ts';
import { RECHECK_INTERVAL_MS } from '../requeue.ts';
import { nextSetNames } from '../upgrade/second-set.ts';

const COMPARING = 'the disks are being compared with the latest backup';

/** Milliseconds until the next step of the comparison, while clients wait for it. */
const POLL_INTERVAL_MS = 2_000;
/** Milliseconds until the next step while a search that has failed waits to be repeated. */
const RETRY_INTERVAL_MS = 60_000;

/**
 * Milliseconds after which the comparison needs another reconcile. Neither the servers nor the marks of a rescue are
 * watched.
 */
export function diskCheckInterval({ diskCheck }: ReadContext): number {
  if (diskCheck?.raftIndex === undefined || diskCheck.isFinal === true) return Infinity;
  const intervals = { Pending: POLL_INTERVAL_MS, BackupAhead: RECHECK_INTERVAL_MS, NotCompared: RETRY_INTERVAL_MS };
  return { ...intervals, Passed: Infinity, Accepted: Infinity }[diskCheck.result];
}

/** What stalls a cluster whose disks wait for a person: an upgrade would back them up, and scaling could delete one. */
export function diskCheckFailure({ diskCheck, names }: ReadContext): Failure | undefined {
  return diskCheck && awaitsDiskChoice(diskCheck)
    ? new Failure('config', describeBackupAhead(diskCheck, names))
    : undefined;
}

/** The conditions that the comparison overrides among those that a reconcile has `found`. */
export function diskCheckFindings(ctx: ReadContext, members: readonly Member[], found: readonly Finding[]): Finding[] {
  const { diskCheck: check } = ctx;
  if (check === undefined) return [];
  const stalled = findCondition(found, 'Stalled');
  const ready = findCondition(found, 'Ready');
  if (check.result === 'BackupAhead') return backupAheadFindings(ctx, check, stalled);
  const lost = stalled?.reason === 'QuorumLost' ? quorumFinding(members, caution(ctx)) : undefined;
  if (lost !== undefined) return stalledBy(lost);
  return keepsClientsOut(check) && ready?.status === 'True'
    ? [{ type: 'Ready', status: 'False', reason: 'ComparingDisks', message: COMPARING }]
    : [];
}

/**
 * The conditions while the latest backup is ahead of the disks. A cluster that serves stays ready, and any other stall
 * comes first there.
 */
function backupAheadFindings({ names }: ReadContext, check: DiskCheck, stalled: Finding | undefined): Finding[] {
  const findings = stalledBy({ reason: 'BackupAhead', message: describeBackupAhead(check, names) });
  if (keepsClientsOut(check)) return findings;
  return stalled?.status === 'True' ? [] : findings.filter(({ type }) => type !== 'Ready');
}

function stalledBy({ reason, message }: Pick<Finding<'Stalled'>, 'reason' | 'message'>): Finding[] {
  return [
    { type: 'Stalled', status: 'True', reason, message },
    { type: 'Ready', status: 'False', reason, message },
    { type: 'Reconciling', status: 'False', reason, message },
  ];
}

/** Why kept disks without a quorum may not be the newest data; undefined if they are, or have led since. */
function caution(ctx: ReadContext): string | undefined {
  const { operator, names, spec, diskCheck: check } = ctx;
  if (check?.raftIndex === undefined) return undefined;
  if (check.result === 'NotCompared') return describeNotCompared(check);
  if (check.result === 'Pending') return `Wait: ${COMPARING}`;
  if (volumesOf(operator, names).some(isConfirmed)) return undefined;
  if (check.result === 'Accepted') return 'A backup may have later writes';
  if (spec.upgrade.strategy !== 'BlueGreen') return undefined;
  const other = volumeOf(nextSetNames(ctx).members);
  return (
    `If disks of ${other}-N exist too, an upgrade may have retired these ones: ` +
    'see the manual under "Kept disks" first'
  );
}
