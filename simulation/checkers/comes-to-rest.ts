import { CronJob } from '../../src/kube/kinds.ts';
import { PROBE } from '../model/probes.ts';
import { KubernetesSite } from '../world/kubernetes-site.ts';
import type { Observation } from '../world/observations.ts';
import { ServerSite } from '../world/server-site.ts';
import { MINUTE } from '../world/world.ts';
import { type Checker, some } from './checker.ts';

/** Once all is healthy, nothing is written any more: not by the operator, and not by a second `prune` or `copy`. */
export const comesToRest: Checker = {
  name: 'comes-to-rest',
  start({ world, site }, violated) {
    const writes = new Set<string>();
    const jobDeletions = new Set<string>();
    const runAgain = async (): Promise<void> => {
      if (site instanceof ServerSite) {
        await world.finish(site.startOn(site.production, ['prune'], { owner: PROBE }));
        if (site.settings.hasCopy) await world.finish(site.startCopy({ owner: PROBE }));
      }
      if (site instanceof KubernetesSite) await world.clock.run(11 * MINUTE);
    };
    const lastScheduledRuns = (): string =>
      (site instanceof KubernetesSite ? site.kubernetes.api.list(CronJob) : [])
        .map(({ status }) => status?.lastScheduleTime)
        .join();
    return {
      observe(observation) {
        const write = writeIn(observation);
        if (write === undefined) return;
        // A failed Job is kept for an hour, which may end at any time. One request then deletes it.
        const isCleanUp = /^DELETE .*\/jobs\//.test(write) && !jobDeletions.has(write);
        (isCleanUp ? jobDeletions : writes).add(write);
      },
      async atEnd({ outcome }) {
        if (outcome !== 'healthy') return;
        // A scheduled run is something to do, so the rounds are repeated after one.
        let before;
        do {
          before = lastScheduledRuns();
          // The first round may still clean up.
          await runAgain();
          writes.clear();
          await runAgain();
        } while (lastScheduledRuns() !== before);
        if (writes.size > 0) violated('writes', `with nothing to do, the programs still write ${some(writes)}`);
      },
    };
  },
};

function writeIn(observation: Observation): string | undefined {
  if (observation.type === 'object') return observation.change.key;
  return observation.type === 'request' ? `${observation.method} ${observation.path}` : undefined;
}
