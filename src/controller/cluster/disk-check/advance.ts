/**
 * Disks that this cluster has not written are compared with the latest backup before they serve. Only a running server
 * shows what its disk has, so members start, and the Services of clients select none of them until then.
 */
import { acceptDisksAnnotation, acceptedValue, type DiskCheck, holdsDisks } from '../../../api/cluster/disk-check.ts';
import { Service } from '../../../kube/kinds.ts';
import { rescueRecordOf } from '../../../model/old-volumes.ts';
import { isWholeRestoreInto } from '../../../model/restores.ts';
import { digestOf } from '../../../seal-keys/keys.ts';
import type { ClusterContext, ReadContext } from '../../model/context.ts';
import { isConfirmed, isUnchecked, volumesOf } from '../../model/volumes.ts';
import { awaitsData, initCondition } from '../init/state.ts';
import { readMembers } from '../observe.ts';
import { KEPT_QUORUM } from '../scale.ts';
import { hasData } from '../seal-key/secret.ts';
import { askDisks, type Asked, hasOwnData } from './ask.ts';
import { isOpen } from './closed-services.ts';
import { type ComparedBackup, isAhead, isOfOtherMembers } from './compare.ts';
import { type BucketLookup, lookForBackup } from './look.ts';

/** Milliseconds that clients wait at most for the bucket, and that a verdict waits for members that do not respond. */
const COMPARISON_TIMEOUT_MS = 3 * 60_000;

/**
 * Takes the comparison one step further. Call it before anything logs in. It writes only the Jobs that read the bucket.
 * @returns the next `status.diskCheck`; undefined if there is nothing to compare
 */
export async function advanceDiskCheck(ctx: ClusterContext): Promise<DiskCheck | undefined> {
  const current = await currentCheck(ctx);
  if (current === undefined || current.result === 'Passed' || current.result === 'Accepted') return current;
  if (isAccepted(ctx, current)) return { ...current, result: 'Accepted' };
  const hasBackups = (ctx.spec.backup ?? ctx.spec.initFrom ?? current.backup) !== undefined;
  return hasBackups ? askAndCompare(ctx, current) : undefined;
}

async function askAndCompare(ctx: ClusterContext, current: DiskCheck): Promise<DiskCheck | undefined> {
  const asked = await askDisks(ctx, current);
  const { check } = asked;
  if (check.raftIndex === undefined || awaitsData(ctx)) return check;
  if (mayBeJustSetUp(ctx, check) && (await hasOwnData(ctx))) return undefined;
  return hasData(ctx) ? compare(ctx, asked) : check;
}

/**
 * Whether the disks may have data that this cluster has just set up. Own data that returns later, on a copy of a disk,
 * is compared like any other.
 */
function mayBeJustSetUp({ cluster }: ReadContext, { result, hasLed, backup }: DiskCheck): boolean {
  const hasBackedUp = cluster.status?.backup?.lastAttemptTime !== undefined;
  return result === 'Pending' && hasLed === true && backup === undefined && !hasBackedUp;
}

/** The stored check, or a new one if the cluster is new or has none of the disks that it knew. */
async function currentCheck(ctx: ClusterContext): Promise<DiskCheck | undefined> {
  const { operator, cluster, names, diskCheck: stored } = ctx;
  const volumes = volumesOf(operator, names);
  const { claims } = stored ?? {};
  const isCurrent = claims === undefined || volumes.some(({ metadata }) => claims.includes(metadata.uid));
  const currentOrNew = async (): Promise<DiskCheck> => (isCurrent && stored) || begin(ctx);
  if (cluster.status?.initialized !== true)
    return initCondition(ctx)?.reason === 'Restored' ? undefined : currentOrNew();
  return volumes.some(isConfirmed) || !volumes.some(isUnchecked) ? stored : currentOrNew();
}

/** A new check. Members may serve already: the status was lost, or the operator was away when they got their disks. */
async function begin(ctx: ClusterContext): Promise<DiskCheck> {
  const { operator, names, signal } = ctx;
  if (!readMembers(ctx).some(({ active }) => active)) return { result: 'Pending' };
  const service = await operator.client.get(Service, { namespace: names.namespace, name: names.cluster }, signal);
  return { result: 'Pending', hasServed: isOpen(service) || undefined };
}

async function compare(ctx: ClusterContext, asked: Asked): Promise<DiskCheck> {
  const { check } = asked;
  if (check.backup !== undefined) return judge(ctx, asked, check.backup);
  if (check.isFinal === true) return { ...check, hasServed: check.hasServed ?? check.hasLed };
  const look = await lookForBackup(ctx, check);
  if (look.is === 'found') return judge(ctx, asked, look.backup);
  if (look.is === 'unused') return { ...check, result: 'Passed', cause: undefined };
  return withoutBackup(ctx, check, look);
}

function withoutBackup(ctx: ReadContext, check: DiskCheck, look: Extract<BucketLookup, { cause: string }>): DiskCheck {
  if (check.result === 'Pending' && look.is === 'running' && !isOverdue(ctx, check)) return check;
  // A search that is only repeated keeps the cause of the last one.
  const cause = look.is === 'running' ? (check.cause ?? look.cause) : look.cause;
  return {
    ...check,
    result: 'NotCompared',
    cause,
    isFinal: look.isFinal,
    hasServed: check.hasServed ?? check.hasLed,
  };
}

function judge(ctx: ReadContext, asked: Asked, backup: ComparedBackup): DiskCheck {
  const { result, hasServed, hasLed } = asked.check;
  const check = { ...asked.check, backup, cause: undefined };
  if (!isAhead(backup, check, ctx.names.members)) return { ...check, result: 'Passed' };
  if (hasServed === true || (result === 'NotCompared' && hasLed === true))
    return { ...check, result: 'BackupAhead', hasServed: true };
  if (result === 'BackupAhead') return check;
  return isClosed(ctx) && hasAskedAll(ctx, asked, backup)
    ? { ...check, result: 'BackupAhead', rescues: rescuesOf(ctx) ?? 'none' }
    : { ...check, result: 'Pending' };
}

/** Whether an earlier pass has closed the Services and suspended backups. A stalled cluster changes nothing. */
function isClosed({ cluster, diskCheck: stored }: ReadContext): boolean {
  return cluster.status?.initialized === true && holdsDisks(stored);
}

/** Whether enough members have been asked for a verdict. A member that is still missing may have the newest disk. */
function hasAskedAll(ctx: ReadContext, { check, responses }: Asked, backup: ComparedBackup): boolean {
  if (check.hasLed === true || isOfOtherMembers(backup, ctx.names.members) || isOverdue(ctx, check)) return true;
  return responses >= Math.max(ctx.spec.replicas, Math.min(backup.members?.length ?? Infinity, KEPT_QUORUM));
}

function isOverdue({ operator }: ReadContext, { since = '' }: DiskCheck): boolean {
  return operator.now().getTime() - Date.parse(since) > COMPARISON_TIMEOUT_MS;
}

/**
 * Whether a person has decided: by the annotation, by a rescue, which names the backup before it asks, or by a restore.
 */
function isAccepted(ctx: ReadContext, check: DiskCheck): boolean {
  const { operator, names } = ctx;
  const { metadata } = ctx.cluster;
  if (check.result === 'Pending') return false;
  if (metadata.annotations?.[acceptDisksAnnotation(metadata)] === acceptedValue(check)) return true;
  // A record also changes when the claim that has it is deleted.
  if (check.rescues !== undefined && ![check.rescues, undefined].includes(rescuesOf(ctx))) return true;
  return operator.restores
    .list(names.namespace)
    .filter((restore) => isWholeRestoreInto(names.cluster, restore) && restore.status?.phase === 'Completed')
    .some(({ status }) => Date.parse(status?.completionTime ?? '') > Date.parse(check.since ?? ''));
}

function rescuesOf({ operator, names }: ReadContext): string | undefined {
  const record = rescueRecordOf(volumesOf(operator, names));
  return record && digestOf(JSON.stringify(record));
}
