import { KubernetesSite } from '../world/kubernetes-site.ts';
import { HOUR } from '../world/world.ts';
import type { Checker } from './checker.ts';

/**
 * How long an owed backup may take to be tried again: well before the next nightly run, and twice the longest pause
 * between two tries of a copy.
 */
const RETRY_DELAY_MS = 2 * HOUR;

/** A scheduled backup that has failed by an outage of the store is made soon after the outage, without a person. */
export const backupsResume: Checker = {
  name: 'backups-resume',
  start({ world, site }, violated) {
    if (!(site instanceof KubernetesSite)) return {};
    /** Since when a backup is owed, and nothing has stood in its way, in milliseconds since the epoch. */
    let owedSince: number | undefined;
    return {
      observe(observation) {
        if (
          observation.type !== 'run' ||
          observation.run.args[0] !== 'backup' ||
          observation.run.program !== 'executor'
        )
          return;
        const { report, process } = observation.run;
        const isScheduled = /-backup-\d+$/.test(process.launch.env.BACKUP_JOB_NAME ?? '');
        owedSince = isScheduled && report?.failure?.code === 'store-unreachable' ? world.clock.now() : undefined;
      },
      afterStep() {
        if (owedSince === undefined) return;
        const isPossible = !site.bucket.isDown && site.operator && site.serves;
        if (!isPossible) owedSince = world.clock.now();
        else if (world.clock.now() - owedSince > RETRY_DELAY_MS)
          violated(
            'not-retried',
            'the nightly backup has failed, the store has been back for hours, and no backup has run',
          );
      },
    };
  },
};
