import { acceptanceOffer } from '../../../advice/acceptance.ts';
import { type Advice, conditionMessage } from '../../../advice/advice.ts';
import { type BackupSpec, backupTimeout } from '../../../api/cluster/backup.ts';
import type { CopySpec } from '../../../api/cluster/copies.ts';
import type { Finding } from '../../../api/condition.ts';
import type { Reason } from '../../../api/reasons.ts';
import { isSameLocation } from '../../../api/target-location.ts';
import { sentence, withoutStop } from '../../../base/failure.ts';
import { withStorageHint } from '../../../health/conditions.ts';
import { BACKUP_COPIED, type CopyStatus, isFailing } from '../../../health/copies.ts';
import { type BackupStatus, latestBackupBytes } from '../../../health/history.ts';
import { lateFrom } from '../../../health/schedule.ts';
import { storageBlocked, storageHint } from '../../manifests/network-policies.ts';
import type { ReadContext } from '../../model/context.ts';
import type { ObservedBackups } from './observe.ts';
import type { ObservedCopy } from './observe-copies.ts';

/** The state of one copy. */
export interface CopyState {
  readonly reason: Reason<'BackupCopied'>;
  readonly message: string;
}

/** What the runs of a copy have shown. */
export type CopyHistory = Omit<CopyStatus, keyof CopyState>;

/** Why no Job is started for a copy; undefined if one may be. */
export function copyObstacle(ctx: ReadContext, observed: ObservedBackups, copy: ObservedCopy): CopyState | undefined {
  const twin = twinOf(observed.spec, copy.spec);
  if (twin !== undefined)
    return {
      reason: 'SameLocation',
      message: `its target is the same location as ${twin}. Name another bucket`,
    };
  const problem = copy.secret.problem ?? sourceSecretProblem(observed) ?? storageBlocked(ctx.spec);
  return problem === undefined ? undefined : { reason: 'CopyBlocked', message: problem };
}

/**
 * Names the first store or an earlier copy, if it has the location of this copy. Of two copies in one location the
 * first one runs: each would delete what the other keeps.
 */
function twinOf({ target, copies = [] }: BackupSpec, copy: CopySpec): string | undefined {
  if (isSameLocation(target, copy.target)) return 'spec.backup.target';
  const first = copies.find((other) => isSameLocation(other.target, copy.target));
  return first === undefined || first.name === copy.name ? undefined : `that of the copy ${first.name}`;
}

function sourceSecretProblem({ secrets }: ObservedBackups): string | undefined {
  const isOfStore = secrets.unusable.some(({ field }) => field === 'spec.backup.target.credentialsSecretRef');
  return isOfStore ? secrets.problem : undefined;
}

/** The state of a copy. While a new backup is on its way it stays `Copied`, until that takes longer than a run may. */
export function copyState(
  ctx: ReadContext,
  observed: ObservedBackups,
  copy: ObservedCopy,
  history: CopyHistory,
): CopyState {
  const problem = copyObstacle(ctx, observed, copy) ?? runProblem(ctx, copy, history);
  if (problem !== undefined) return problem;
  const { dueSince, copiedUpTo, latest } = history;
  const has = latest === undefined ? 'it has no backup' : `its latest backup is ${latest.key}`;
  const timeout = backupTimeout(observed.spec, latestBackupBytes(ctx.cluster.status?.backup));
  if (dueSince !== undefined && lateFrom(dueSince, timeout) < ctx.operator.now())
    return {
      reason: 'CopyBehind',
      message: `a backup has been waiting to be copied since ${dueSince}; ${has}`,
    };
  if (copiedUpTo !== undefined) return { reason: 'Copied', message: has };
  return dueSince === undefined
    ? { reason: 'NothingToCopy', message: 'no backup is known in spec.backup.target' }
    : { reason: 'Copying', message: 'its first run has not ended yet' };
}

function runProblem(
  { spec }: ReadContext,
  { stuck }: ObservedCopy,
  { lastFailure, skipped, retentionHeld }: CopyHistory,
): CopyState | undefined {
  if (stuck !== undefined) return { reason: 'PodStuck', message: stuck };
  if (lastFailure !== undefined) {
    const message = sentence(withStorageHint(lastFailure, storageHint(spec)));
    return { reason: skipped === undefined ? 'CopyFailed' : 'BackupSkipped', message };
  }
  return (
    retentionHeld && {
      reason: 'CopyRetentionHeld',
      message:
        `its retention is held: ${retentionHeld.message}. ` +
        `If the latest backup is right, accept ${retentionHeld.backup}`,
    }
  );
}

/** The condition `BackupCopied`, which has the state of the worst copy. A cluster that never had copies lacks it. */
export function copiedFindings({ cluster, names }: ReadContext, backups: BackupStatus): Finding[] {
  const { copies = [] } = backups;
  const type = BACKUP_COPIED;
  if (copies.length === 0) {
    const wasWanted = cluster.status?.conditions?.some((condition) => condition.type === type) === true;
    const message = 'no backup is copied: spec.backup.copies is not set';
    return wasWanted ? [{ type, status: 'Unknown', reason: 'NotWanted', message }] : [];
  }
  const failing = copies.filter(({ reason }) => isFailing(reason));
  const pending = copies.filter(({ reason }) => reason !== 'Copied');
  const [status, shown] =
    failing.length > 0
      ? (['False', failing] as const)
      : pending.length > 0
        ? (['Unknown', pending] as const)
        : (['True', copies] as const);
  const says = shown.map((copy) => `copy ${copy.name}: ${withoutStop(copy.message)}`).join('; ');
  const message = conditionMessage({ says, ...offerIfHeld(backups, names.cluster) }, names.namespace);
  return [{ type, status, reason: shown[0]?.reason as Reason<'BackupCopied'>, message }];
}

function offerIfHeld(backups: BackupStatus, cluster: string): Omit<Advice, 'says'> {
  const held = backups.copies?.find(({ reason }) => reason === 'CopyRetentionHeld')?.retentionHeld;
  return held ? acceptanceOffer(backups, { cluster, backup: held.backup }) : { actions: [] };
}
