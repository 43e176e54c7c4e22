/** Restores that were ordered before this one. A person who has pressed Ctrl-C types the same command again. */
import { action, commandOf } from '../../advice/actions.ts';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { OpenBaoRestore, PartialSpec } from '../../api/restore.ts';
import { parseObjectKey } from '../../archive/keys.ts';
import { shortId } from '../../archive/short-id.ts';
import { ageOf } from '../../base/age.ts';
import { isSameJson } from '../../base/json.ts';
import { parseAsOf, parseTime } from '../../base/parse-time.ts';
import type { Stored } from '../../kube/object.ts';
import { AS_LATEST, AS_LATEST_BEFORE, hasEnded, isInitRestore, isPlanOnly, isRestoreOf } from '../../model/restores.ts';
import type { SelectionFlags } from './choose-backup.ts';

type Restore = Stored<OpenBaoRestore>;

/** What a restore into external servers logs in with, and whether it is forced. */
export interface RestoreLogin {
  /** Name of a Secret with a token. */
  readonly tokenSecret?: string | undefined;
  /** Whether the servers are to take a backup that their seal does not open. */
  readonly force?: boolean | undefined;
}

/** Milliseconds for which a completed restore is named before the same backup is restored again. */
const RECENT_MS = 24 * 3_600_000;

/** The restores that people have ordered for a cluster, and have not cancelled. */
export function orderedRestores(cluster: Stored<OpenBaoCluster>, all: readonly Restore[]): Restore[] {
  return all.filter(
    (restore) =>
      isRestoreOf(cluster, restore) &&
      !isInitRestore(restore) &&
      !isPlanOnly(restore) &&
      restore.metadata.deletionTimestamp === undefined,
  );
}

/** The unfinished restore that these flags would order a second time. */
export function findRepeated(
  ordered: readonly Restore[],
  flags: SelectionFlags & RestoreLogin & { readonly partial?: PartialSpec | undefined },
  now: Date,
): Restore | undefined {
  const unfinished = ordered.filter((restore) => !hasEnded(restore));
  // Behind another restore, the same backup leads to other data.
  const last = unfinished
    .toSorted((a, b) => a.metadata.creationTimestamp.localeCompare(b.metadata.creationTimestamp))
    .at(-1);
  const isSameScope = isSameJson(scopeOf(last?.spec?.partial), scopeOf(flags.partial));
  return last && isSameScope && hasSameStore(last, flags, now) && hasSameBackup(last, flags) ? last : undefined;
}

function scopeOf(partial: PartialSpec | undefined): unknown {
  if (partial === undefined) return undefined;
  const { only = [], reset = [], except = [], onlyMissing = false, allowLostWrites = false, dryRun = false } = partial;
  const { allowLostRestrictions = false } = partial;
  return { allowLostRestrictions, only, reset, except, onlyMissing, allowLostWrites, dryRun };
}

function hasSameStore({ spec }: Restore, flags: SelectionFlags & RestoreLogin, now: Date): boolean {
  const { asOf, copy, ...others } = spec?.source ?? {};
  // A manifest can name another folder or bucket.
  const isOwn = Object.keys(others).every((field) => field === 'key' || field === 'before');
  const isSameTime = asOf === (flags.asOf && parseAsOf(flags.asOf, now).toISOString());
  return isOwn && copy === flags.copy && isSameTime && hasSameLogin(spec, flags);
}

function hasSameLogin({ tokenSecretRef, force = false }: Restore['spec'] = {}, flags: RestoreLogin): boolean {
  return tokenSecretRef?.name === flags.tokenSecret && force === (flags.force ?? false);
}

function hasSameBackup(restore: Restore, { backup, before }: SelectionFlags): boolean {
  if (backup === undefined) return isOfLatest(restore, before && parseTime(before, '--before').toISOString());
  const { key } = restore.spec?.source ?? {};
  if (key === undefined || before !== undefined) return false;
  return backup === key || (parseObjectKey(key) !== undefined && backup === shortId(key));
}

/** Whether a restore was ordered for the latest backup, or for the latest before exactly this time. */
function isOfLatest({ spec, metadata: { annotations = {} } }: Restore, time: string | undefined): boolean {
  const { key, before } = spec?.source ?? {};
  if (key === undefined) return before === time;
  return time === undefined ? AS_LATEST in annotations : annotations[AS_LATEST_BEFORE] === time;
}

/**
 * A warning for each restore that has not ended, or has just restored this backup.
 * @param typed the user's flags for kubectl
 */
export function warningsOnEarlier(
  ordered: readonly Restore[],
  key: string | undefined,
  { now, typed }: { readonly now: Date; readonly typed: readonly string[] },
): string[] {
  return ordered.flatMap((restore) => {
    const { name } = restore.metadata;
    const { phase, completionTime = '', key: restored } = restore.status ?? {};
    if (!hasEnded(restore))
      return (
        `the restore ${name} has not ended. This one runs after it, and replaces its data, so the backup for an undo ` +
        `lacks the present data. To cancel that restore: ${commandOf(action('cancelRestore', { name }), typed)}`
      );
    const isRecent = phase === 'Completed' && now.getTime() - Date.parse(completionTime) < RECENT_MS;
    return isRecent && restored !== undefined && restored === key
      ? `${name} has restored this backup ${ageOf(completionTime, now)} ago. This discards all writes since.`
      : [];
  });
}
