/** Names the backups that no limit will ever delete, with the ways to release them. */
import { nameOf } from '../../archive/backup-names.ts';
import type { BackupManifest } from '../../archive/manifest.ts';
import { firstNames } from '../../base/first-names.ts';
import { byPlace, flag, sentences, type Words, words } from '../../base/words.ts';
import { canBeLatest } from '../../history/backup.ts';
import type { Kept, RetentionPlan } from '../../history/retention.ts';
import { hasLimit, type Limits } from '../../history/retention-limits.ts';
import type { KeepReason } from '../../history/retention-reasons.ts';
import { EXECUTOR_COMMANDS, withFlagsOfRun } from '../../printed/executor.ts';

/** The reasons that time does not end, each with what it says of a backup. */
const WITHOUT_END: Readonly<Partial<Record<KeepReason, string>>> = {
  OtherCluster: 'of another cluster',
  OtherOrigin: 'of another origin',
  OtherMembers: 'of other servers',
  ReplacedData: 'from before a restore',
};
const NAMED_BACKUPS = 5;

function endlessReason({ reasons }: Kept, { maxAge = 0 }: Limits): KeepReason | undefined {
  return reasons.find((reason) => reason in WITHOUT_END && (reason !== 'ReplacedData' || maxAge === 0));
}

/** A note if there are rules that keep some backups, and so suggest that the others go, but no limit. */
export function noteWithoutLimit(limits: Limits): Words[] {
  if (hasLimit(limits) || (limits.keep ?? limits.minAge) === undefined) return [];
  const limit = byPlace({
    kubernetes: 'maxCount or maxAge',
    machine: words`${flag('max-count')} or ${flag('max-age')}`,
  });
  return [words`retention: no limit is set, so all backups are kept. To delete those that no rule keeps, set ${limit}`];
}

/** One note on all such backups of a plan; none while a hold has more to say, or if there is no limit to exceed. */
export function noteOnEndless({ keep, held }: RetentionPlan, limits: Limits): Words[] {
  const found = keep.flatMap((kept) => (endlessReason(kept, limits) === undefined ? [] : kept));
  if (found.length === 0 || held !== undefined || !hasLimit(limits)) return [];
  const groups = Map.groupBy(found, (kept) => endlessReason(kept, limits) as KeepReason);
  const named = [...groups].map(([reason, all]) => {
    const ids = all.map(({ key }) => nameOf(key));
    return `${all.length} ${WITHOUT_END[reason] ?? ''} (${firstNames(ids, NAMED_BACKUPS)})`;
  });
  const command = withFlagsOfRun('prune', ({ flags }) => EXECUTOR_COMMANDS.deleteBackup({ backup: 'ID', flags }));
  const accept = groups.has('OtherMembers')
    ? 'Accepting the newest backup releases those of other servers.'
    : undefined;
  return [
    sentences(`retention never deletes these backups: ${named.join(', ')}.`, accept, words`To delete one: ${command}`),
  ];
}

/**
 * {@link noteOnEndless} for the one run that leaves all earlier backups behind: the first of a new origin, cluster or
 * set of servers.
 */
export function noteOnFirstBackup(
  plan: RetentionPlan,
  limits: Limits,
  backups: readonly BackupManifest[],
  made: BackupManifest,
): Words[] {
  const endless = new Set(plan.keep.flatMap((kept) => (endlessReason(kept, limits) === undefined ? [] : kept.key)));
  const others = backups.filter((backup) => canBeLatest(backup) && backup.key !== made.key);
  const isFirst = canBeLatest(made) && others.length > 0 && others.every(({ key }) => endless.has(key));
  return isFirst ? noteOnEndless(plan, limits) : [];
}
