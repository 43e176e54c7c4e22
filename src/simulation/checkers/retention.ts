import type { Launch } from '../machine/process.ts';
import type { Backup } from '../model/backups.ts';
import { isBetter } from '../model/better-backup.ts';
import type { Scene } from '../model/scene.ts';
import type { Observed } from '../world/observations.ts';
import { COPY_BUCKET, COPY_RETENTION, folderOf, type Retention } from '../world/site.ts';
import { DAY } from '../world/world.ts';
import type { Checker, Violated } from './checker.ts';

/** Milliseconds. A backup's date is the start of its run, a little before its snapshot. */
const SAME_MOMENT = 5_000;

/** A backup that production's limits name is never deleted. The rules are read leniently: keeping more is always right. */
export const retention: Checker = {
  name: 'retention',
  isFinal: true,
  start: (scene, violated) => ({
    observe(observation) {
      if (observation.type === 'object') checkDeletion(scene, observation, violated);
    },
  }),
};

function checkDeletion(scene: Scene, { bucket, change, by }: Observed<'object'>, violated: Violated): void {
  const snapshot = scene.model.snapshots.in(change.before?.body);
  if (by === undefined || !snapshot?.isOfProduction || !change.key.startsWith(folderOf(scene.site.settings)))
    return;
  scene.reached('a backup is deleted by retention');
  const rules = bucket === COPY_BUCKET ? COPY_RETENTION : scene.site.settings.retention;
  const left = scene.model.backups(bucket);
  const deleted = { key: change.key, snapshot };
  const rule = isLastOfLiveData(scene, deleted, left) ? 'live-data' : brokenRule(scene, rules, deleted, left);
  if (rule !== undefined)
    violated(
      kindOf(rule, by.launch),
      `${change.key} is deleted, which production's retention keeps (${rule})`,
    );
}

/** Whichever rule a clone breaks, the cause is the same. */
function kindOf(rule: string, { owner, env }: Launch): string {
  if (owner !== 'clone') return rule;
  return env.BACKUP_ORIGIN === undefined ? 'by-clone' : 'by-clone-with-origin';
}

function brokenRule(
  { model, world }: Scene,
  rules: Retention,
  deleted: Backup,
  left: readonly Backup[],
): string | undefined {
  const { maxCount = 0, maxAgeDays = 0, monthly = 0 } = rules;
  if (Object.keys(rules).length === 0) return 'no-limit';
  // A damaged snapshot counts as long as no program can know of the damage.
  if (left.length + model.unnoticedDamage < maxCount) return 'count';
  if (model.hasWrongDates) return undefined;
  if (world.clock.now() - deleted.snapshot.taken < maxAgeDays * DAY - SAME_MOMENT) return 'age';
  return model.unnoticedDamage === 0 && isFirstOfMonth(deleted, left, monthly) ? 'month' : undefined;
}

/** Whatever the limits, the backup that is closest to the live data stays, as far as the store can know which that is. */
function isLastOfLiveData({ model }: Scene, deleted: Backup, left: readonly Backup[]): boolean {
  if (model.unnoticedDamage > 0 || model.lastRestore?.isRecordable === false) return false;
  return left.every((other) => isBetter(model, deleted.snapshot, other.snapshot));
}

/** Backups before a restore or an upgrade are no part of the calendar. */
function isFirstOfMonth(deleted: Backup, left: readonly Backup[], months: number): boolean {
  const monthOf = ({ snapshot }: Backup): string => new Date(snapshot.taken).toISOString().slice(0, 7);
  const isRegular = ({ key }: Backup): boolean => !key.includes('-pre-');
  const month = monthOf(deleted);
  const later = new Set(left.map(monthOf).filter((other) => other > month));
  const hasEarlier = left.some(
    (other) =>
      monthOf(other) === month &&
      other.snapshot.taken < deleted.snapshot.taken + SAME_MOMENT &&
      isRegular(other),
  );
  return isRegular(deleted) && !hasEarlier && later.size < months;
}
