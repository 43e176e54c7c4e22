import type { Snapshot } from '../model/backups.ts';
import type { Scene } from '../model/scene.ts';
import type { Observed } from '../world/observations.ts';
import { COPY_BUCKET, COPY_RETENTION, folderOf, type Retention } from '../world/site.ts';
import { DAY } from '../world/world.ts';
import type { Checker, Violated } from './checker.ts';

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
  const rule = brokenRule(
    scene,
    rules,
    snapshot,
    scene.model.backups(bucket).map((backup) => backup.snapshot),
  );
  const clone = by.launch.env.BACKUP_ORIGIN === undefined ? 'by-clone' : 'by-clone-with-origin';
  if (rule !== undefined)
    violated(
      by.launch.owner === 'clone' ? clone : rule,
      `${change.key} is deleted, which production's retention keeps (${rule})`,
    );
}

function brokenRule(
  { model, world }: Scene,
  rules: Retention,
  deleted: Snapshot,
  left: readonly Snapshot[],
): string | undefined {
  const { maxCount = 0, maxAgeDays = 0, monthly = 0 } = rules;
  if (Object.keys(rules).length === 0) return 'no-limit';
  // A damaged snapshot counts as long as no program can know of the damage.
  if (left.length + model.unnoticedDamage < maxCount) return 'count';
  if (model.hasWrongDates) return undefined;
  if (world.clock.now() - deleted.taken < maxAgeDays * DAY) return 'age';
  return model.unnoticedDamage === 0 && isLastOfMonth(deleted, left, monthly) ? 'month' : undefined;
}

function isLastOfMonth(deleted: Snapshot, left: readonly Snapshot[], months: number): boolean {
  const monthOf = ({ taken }: Snapshot): string => new Date(taken).toISOString().slice(0, 7);
  const others = new Set(left.map(monthOf));
  return (
    !others.has(monthOf(deleted)) && [...others].filter((month) => month > monthOf(deleted)).length < months
  );
}
