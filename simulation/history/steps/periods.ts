import type { Scene } from '../../model/scene.ts';
import type { ServerSite } from '../../world/server-site.ts';
import type { Retention } from '../../world/site.ts';
import { DAY } from '../../world/world.ts';
import { counted, oneOf, stepsFor } from '../step.ts';

const step = stepsFor<ServerSite>();

/** `days` is the run's `keepLostFor`, or 0 for none. The pauses outlast each period but the longest. */
const parameters = { days: oneOf(0, 1, 90), afterDays: oneOf(0, 3, 35) };

/** Lets time pass without backups, and returns production's limits with another `keepLostFor`. */
async function differing({ world, site }: Scene<ServerSite>, days: number, afterDays: number): Promise<Retention> {
  site.isTimerOn = false;
  await world.pass(afterDays * DAY);
  site.isTimerOn = true;
  return { ...site.settings.retention, keepLostForDays: days || undefined };
}

const describe = (run: string, days: number, afterDays: number): string =>
  `After ${counted(afterDays, 'day')}, a person runs ${run} with ${days ? `keepLostFor ${days}d` : 'no keepLostFor'}.`;

/** Single runs whose `keepLostFor` is not that of the nightly backup. */
export const PERIOD_STEPS = [
  step('backUpWithOtherPeriod', {
    parameters,
    async run(scene, { days, afterDays }) {
      const { site } = scene;
      const { retention } = site.settings;
      site.configure({ retention: await differing(scene, days, afterDays) });
      await site.backUp();
      site.configure({ retention });
      return describe('backup', days, afterDays);
    },
  }),
  step('pruneWithOtherPeriod', {
    parameters,
    async run(scene, { days, afterDays }) {
      const { world, site } = scene;
      if (Object.keys(site.settings.retention).length === 0) return undefined;
      const retention = await differing(scene, days, afterDays);
      await world.finish(site.startOn({ ...site.production, retention }, ['prune']));
      return describe('prune', days, afterDays);
    },
  }),
];
