import type { Launch } from '../machine/process.ts';
import type { Backup } from '../model/backups.ts';
import { isBetter } from '../model/better-backup.ts';
import type { Scene } from '../model/scene.ts';
import { KubernetesSite } from '../world/kubernetes-site.ts';
import type { Observed } from '../world/observations.ts';
import { type BackupSettings, COPY_BUCKET, COPY_RETENTION, folderOf, type Retention } from '../world/site.ts';
import { DAY } from '../world/world.ts';
import type { Checker, Violated } from './checker.ts';

/**
 * Milliseconds by which times may differ and count as the same. A backup's date is the start of its run, a little
 * before its snapshot.
 */
const SAME_MOMENT_MS = 5_000;

/**
 * A backup that production's limits name is never deleted. The rules are read leniently: keeping more is always right.
 */
export const retention: Checker = {
  name: 'retention',
  isFinal: true,
  start(scene, violated) {
    const { site } = scene;
    let applied: Rules = site.settings;
    // Only the operator brings a change of the spec to the CronJob, and its Jobs cannot read the spec.
    const inForce = (): Rules => {
      if (!(site instanceof KubernetesSite) || site.operator !== undefined) applied = site.settings;
      return applied;
    };
    return {
      observe(observation) {
        if (observation.type === 'object') checkDeletion(scene, inForce(), observation, violated);
      },
      afterStep: () => void inForce(),
    };
  },
};

type Rules = Pick<BackupSettings, 'retention' | 'pinned'>;

function checkDeletion(
  scene: Scene,
  rules: Rules,
  { bucket, change, by }: Observed<'object'>,
  violated: Violated,
): void {
  const snapshot = scene.model.snapshots.in(change.before?.body);
  if (by === undefined || !snapshot?.isOfProduction || !change.key.startsWith(folderOf(scene.site.settings))) return;
  scene.reached('a backup is deleted by retention');
  const rule = ruleThatKeeps(scene, rules, { key: change.key, snapshot }, bucket);
  if (rule !== undefined)
    violated(kindOf(rule, by.launch), `${change.key} is deleted, which production's retention keeps (${rule})`);
}

function ruleThatKeeps(scene: Scene, rules: Rules, deleted: Backup, bucket: string): string | undefined {
  const { retention: own, pinned = [] } = rules;
  const left = scene.model.backups(bucket);
  if (isLastOfLiveData(scene, deleted, left)) return 'live-data';
  if (isLastOfLostEngine(scene, deleted, left)) return 'lost-engine';
  if (bucket === COPY_BUCKET) return brokenRule(scene, COPY_RETENTION, deleted, left);
  return pinned.includes(deleted.key) ? 'pin' : brokenRule(scene, own, deleted, left);
}

/** The kind of a violation: the broken rule, except for a clone, where the cause is the same for every rule. */
function kindOf(rule: string, { owner, env }: Launch): string {
  if (owner !== 'clone') return rule;
  return env.BACKUP_ORIGIN === undefined ? 'by-clone' : 'by-clone-with-origin';
}

function brokenRule(scene: Scene, rules: Retention, deleted: Backup, left: readonly Backup[]): string | undefined {
  const { model } = scene;
  const { maxCount = 0, monthly = 0 } = rules;
  if ((rules.maxCount ?? rules.maxAgeDays) === undefined) return 'no-limit';
  // A damaged snapshot counts as long as no program can know of the damage.
  if (left.length + model.unnoticedDamage < maxCount) return 'count';
  if (model.hasWrongDates) return undefined;
  const isFirst = model.unnoticedDamage === 0 && isFirstOfMonth(deleted, left, monthly);
  return brokenAge(scene, rules, deleted) ?? (isFirst ? 'month' : undefined);
}

function brokenAge(
  { world }: Scene,
  { maxAgeDays = 0, minAgeDays = 0 }: Retention,
  deleted: Backup,
): string | undefined {
  const age = world.clock.now() - deleted.snapshot.taken + SAME_MOMENT_MS;
  if (age < maxAgeDays * DAY) return 'age';
  return age < minAgeDays * DAY ? 'min-age' : undefined;
}

/**
 * Whether a deleted backup was closer to the live data than all that are left. Whatever the limits, that backup stays,
 * as far as the store can know which it is.
 */
function isLastOfLiveData({ model }: Scene, deleted: Backup, left: readonly Backup[]): boolean {
  if (model.unnoticedDamage > 0 || model.lastRestore?.isRecordable === false) return false;
  return left.every((other) => isBetter(model, deleted.snapshot, other.snapshot));
}

/**
 * Whether a deleted backup was the last in its store with a lost secret that has to stay. With `keepLostFor`, each
 * store keeps a lost engine for that long, whatever the other has.
 */
function isLastOfLostEngine({ model, site }: Scene, { snapshot }: Backup, left: readonly Backup[]): boolean {
  if (site.settings.retention.keepLostForDays === undefined || model.damaged.size > 0) return false;
  return model
    .protectedLosses()
    .some((secret) => snapshot.secrets.has(secret) && !left.some((other) => other.snapshot.secrets.has(secret)));
}

/**
 * Whether a deleted backup was the first of one of the last `months` months that have backups. Backups before a restore
 * or an upgrade are no part of the calendar.
 */
function isFirstOfMonth(deleted: Backup, left: readonly Backup[], months: number): boolean {
  const monthOf = ({ snapshot }: Backup): string => new Date(snapshot.taken).toISOString().slice(0, 7);
  const isRegular = ({ key }: Backup): boolean => !key.includes('-pre-');
  const month = monthOf(deleted);
  const later = new Set(left.map(monthOf).filter((other) => other > month));
  const hasEarlier = left.some(
    (other) =>
      monthOf(other) === month && other.snapshot.taken < deleted.snapshot.taken + SAME_MOMENT_MS && isRegular(other),
  );
  return isRegular(deleted) && !hasEarlier && later.size < months;
}
