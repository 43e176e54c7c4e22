import type { Scene } from '../model/scene.ts';
import type { Observed, Run } from '../world/observations.ts';
import { folderOf, listsAll } from '../world/site.ts';
import { DAY, MINUTE } from '../world/world.ts';
import { type Checker, some, type Violated } from './checker.ts';

/**
 * Snapshots that something else than our programs has deleted, by their keys: when they were taken, and when deleted,
 * in milliseconds since the epoch.
 */
type Vanished = Map<string, { readonly taken: number; readonly time: number }>;

/** A backup that reports success can be found and restored, and nothing is wrong that it could have seen. */
export const greenBackup: Checker = {
  name: 'green-backup',
  start(scene, violated) {
    const { model } = scene;
    const vanished: Vanished = new Map();
    return {
      observe(observation) {
        if (observation.type === 'object' && observation.by === undefined) noteLoss(scene, observation, vanished);
        if (observation.type === 'object') forgetExpired(scene, observation, vanished);
        if (observation.type !== 'run') return;
        const { run } = observation;
        checkExitCode(run, violated);
        if (!isGreen(run)) return;
        checkOwnBackup(scene, run, violated);
        checkEngines(scene, run, violated);
        const unaccepted = [...vanished].filter(
          ([key, { taken, time }]) =>
            time > model.acceptedAt && Math.max(time, endOfMove(scene, key, taken)) < run.process.started,
        );
        checkVanished(
          scene,
          unaccepted.map(([key]) => key),
          violated,
        );
      },
    };
  },
};

/**
 * When the move of a manifest to this bucket counts as over, in milliseconds since the epoch; 0 if it was not moved.
 * For a day, a moved manifest looks like one whose snapshot is still being copied, whether the snapshot vanished before
 * or after.
 */
function endOfMove({ site }: Scene, key: string, taken: number): number {
  const arrived = site.bucket.get(`${key}.json`)?.modified.getTime() ?? 0;
  return arrived > taken + MINUTE ? arrived + DAY : 0;
}

function noteLoss(scene: Scene, { bucket, change }: Observed<'object'>, vanished: Vanished): void {
  const { model, world, site } = scene;
  if (bucket !== site.settings.bucket) return;
  const snapshot = change.now === undefined ? model.snapshots.in(change.before?.body) : undefined;
  if (snapshot !== undefined) vanished.set(change.key, { taken: snapshot.taken, time: world.clock.now() });
  // A backup that vanishes whole leaves no evidence.
  for (const key of vanished.keys()) if (site.bucket.get(`${key}.json`) === undefined) vanished.delete(key);
}

/**
 * Forgets a vanished snapshot when its manifest is deleted while limits are set. Retention deletes the manifest of a
 * backup that has exceeded its limits, and a later change of the limits does not bring it back.
 */
function forgetExpired({ site }: Scene, { change }: Observed<'object'>, vanished: Vanished): void {
  if (change.now !== undefined || Object.keys(site.settings.retention).length === 0) return;
  for (const key of vanished.keys()) if (change.key === `${key}.json`) vanished.delete(key);
}

/** Whether a backup of production has reported success. One by hand in Kubernetes calls no URL, and so has not. */
export function isGreen({ args, exitCode, notified, process }: Run): boolean {
  return (
    args[0] === 'backup' && exitCode === 0 && notified.includes('success') && process.launch.owner === 'production'
  );
}

/** Scripts rely on any other code meaning that there is no new backup. */
function checkExitCode({ args, exitCode, report }: Run, violated: Violated): void {
  if (args[0] === 'backup' && report?.backup !== undefined && exitCode !== 0 && exitCode !== 30)
    violated('exit-code', `${report.backup.key} is stored, but the run exits with ${exitCode}`);
}

function checkOwnBackup({ world, model }: Scene, { report, process }: Run, violated: Violated): void {
  const key = report?.backup?.key ?? '';
  const bucket = world.buckets.get(process.launch.env.BACKUP_BUCKET ?? '');
  // Another run may have replaced it already.
  const isGone = bucket?.get(key) === undefined;
  const isStored = (one: { key: string }): boolean => (isGone ? one.key >= key : one.key.startsWith(key));
  if (!model.snapshots.backupsIn(bucket).some(isStored))
    violated('not-stored', `${key} is reported, but is not in the bucket`);
  else if (
    bucket?.listingLag === 0 &&
    !bucket.listing(key.replace(/[^/]+$/, '')).some((one) => one.key.endsWith('.snap.json') && isStored(one))
  )
    violated('unlisted', `${key} is reported as a success, but no listing shows it`);
}

function checkEngines(scene: Scene, { report }: Run, violated: Violated): void {
  const { model, site } = scene;
  const backups = model.backups();
  const own = backups.find(({ key }) => key === report?.backup?.key)?.snapshot.secrets;
  // What only a clone's backup has is no evidence: the clone may have added it.
  const snapshots = backups.map(({ snapshot }) => snapshot).filter(({ isOfProduction }) => isOfProduction);
  const missed = model
    .alarmingLosses()
    .filter((secret) => own?.has(secret) === false && snapshots.some(({ secrets }) => secrets.has(secret)));
  if (missed.length === 0 || !couldCompare(scene)) return;
  const kind = Object.keys(site.settings.retention).length === 0 ? 'lost-engine-without-retention' : 'lost-engine';
  violated(kind, `a backup reports success, although it lacks the engine of ${some(missed)}`);
}

/** Whether a run could compare its backup with earlier ones: it can read and list the whole bucket. */
export function couldCompare({ world, site }: Scene): boolean {
  return listsAll(site.bucket) && world.mayBackups('list', 'read');
}

/** Reports backups that vanished from production's folder while no limit is set, since then every one is to be kept. */
function checkVanished(scene: Scene, keys: readonly string[], violated: Violated): void {
  const { settings } = scene.site;
  const own = keys.filter((key) => key.startsWith(folderOf(settings)));
  if (own.length === 0 || Object.keys(settings.retention).length > 0 || !couldCompare(scene)) return;
  violated('vanished-backups', `a backup reports success, although ${some(own)} vanished`);
}
