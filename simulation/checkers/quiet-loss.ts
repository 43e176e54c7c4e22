import type { Backup, Snapshot } from '../model/backups.ts';
import type { Scene } from '../model/scene.ts';
import type { Checker, Violated } from './checker.ts';
import { couldCompare, isGreen } from './green-backup.ts';

/**
 * A number of secrets, and a share of them. With at least that number before, and less than that share left, half of
 * all data is gone however it is counted.
 */
const MANY_SECRETS = 60;
const FEW_LEFT = 0.1;

/** No backup reports success after a private key has gone, or nearly all secrets of a backup that is still kept. */
export const quietLoss: Checker = {
  name: 'quiet-loss',
  start(scene, violated) {
    const { model } = scene;
    // The run may delete the backups that it had to compare its own with.
    const storedBefore = new WeakMap<object, Backup[]>();
    return {
      observe(observation) {
        if (observation.type === 'snapshot') storedBefore.set(observation.by, model.backups());
        if (observation.type !== 'run' || !isGreen(observation.run) || !couldCompare(scene)) return;
        const { report, process } = observation.run;
        const own = model.backups().find(({ key }) => key === report?.backup?.key)?.snapshot;
        if (own === undefined) return;
        for (const earlier of model.comparableWith(own, storedBefore.get(process)))
          compare(scene, earlier, own, violated);
      },
    };
  },
};

function compare({ site }: Scene, { key, snapshot }: Backup, own: Snapshot, violated: Violated): void {
  const had = snapshot.secrets.size;
  const left = own.secrets.size;
  if (!own.privateKeys.isSupersetOf(snapshot.privateKeys) && site.settings.retention.keepLostForDays === undefined)
    violated('private-key', `a backup reports success, although it lacks a private key of ${key}`);
  if (had >= MANY_SECRETS && left < had * FEW_LEFT)
    violated('most-secrets', `a backup with ${left} secrets reports success, although ${key} has ${had}`);
}
