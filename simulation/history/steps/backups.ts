import type { Arbitrary } from 'fast-check';
import { keyInRow, OLDEST } from '../../people/restores.ts';
import type { Retention, Site } from '../../world/site.ts';
import { DAY, HOUR, MINUTE } from '../../world/world.ts';
import { counted, oneOf, stepsFor } from '../step.ts';

const step = stepsFor<Site>();

/** The limits that users set. */
export const retention: Arbitrary<Retention> = oneOf(
  {},
  { maxCount: 1 },
  { maxCount: 3 },
  { monthly: 12 },
  { maxCount: 1, monthly: 12 },
  { maxAgeDays: 2 },
  { maxCount: 2, monthly: 3 },
  { maxCount: 1, minAgeDays: 2 },
  { maxCount: 1, keepLostForDays: 2 },
  { maxCount: 3, keepLostForDays: 30 },
  { maxCount: 1, keepLostForDays: 90 },
);

/** Time, and the backups that come with it. */
export const BACKUP_STEPS = [
  step('backUp', {
    isOrdinary: true,
    weight: 8,
    async run({ site }) {
      await site.backUp();
      return 'A backup is made.';
    },
  }),
  step('wait', {
    isOrdinary: true,
    weight: 3,
    parameters: { minutes: oneOf(6, 75, 180) },
    async run({ world }, { minutes }) {
      await world.pass(minutes * MINUTE);
      return `${minutes} minutes pass.`;
    },
  }),
  step('nights', {
    isOrdinary: true,
    weight: 4,
    parameters: { count: oneOf(1, 1, 3) },
    async run({ world }, { count }) {
      const now = world.clock.now();
      await world.pass(count * DAY - ((now - 3 * HOUR) % DAY) + 10 * MINUTE);
      return `Time passes, with ${counted(count, 'nightly backup')}.`;
    },
  }),
  step('setRetention', {
    isOrdinary: true,
    parameters: { retention },
    run({ site, model }, parameters) {
      // Without the setting, an engine that was removed is rightly a break.
      if (model.hasRemovedEngine && parameters.retention.keepLostForDays === undefined) model.isOrdinary = false;
      site.configure(parameters);
      return `A person sets the retention to ${JSON.stringify(parameters.retention)}.`;
    },
  }),
  step('pinBackup', {
    isOrdinary: true,
    parameters: { row: oneOf(0, 1, OLDEST) },
    run(scene, { row }) {
      const { site } = scene;
      const key = site.settings.pinned === undefined ? keyInRow(scene, row) : undefined;
      if (key === site.settings.pinned) return undefined;
      site.configure({ pinned: key === undefined ? undefined : [key] });
      return key === undefined ? 'A person removes the pin of the backup.' : `A person pins ${key}.`;
    },
  }),
  step('changePrefix', {
    weight: 1,
    run({ site }) {
      const number = Number(site.settings.prefix.split('-').at(-1)) + 1;
      const prefix = `${site.settings.prefix.replace(/-\d+$/, '')}-${number}`;
      site.configure({ prefix });
      return `A person changes the prefix to ${prefix}.`;
    },
  }),
  step('backUpAndDie', {
    parameters: { writes: oneOf(1, 2, 3, 4, 5, 6, 7) },
    async run({ site }, { writes }) {
      site.nextTrouble = { diesAfterWrites: writes };
      await site.backUp();
      return `A backup runs, and is killed after ${counted(writes, 'write')}.`;
    },
  }),
  step('backUpWithWrongClock', {
    weight: 1,
    parameters: { hours: oneOf(3, -3, 8_760) },
    async run({ site, model }, { hours }) {
      model.hasWrongDates = true;
      site.nextTrouble = { clockAhead: hours * HOUR };
      await site.backUp();
      return `A backup is made on a machine whose clock is ${Math.abs(hours)} hours ${hours > 0 ? 'ahead' : 'behind'}.`;
    },
  }),
];
