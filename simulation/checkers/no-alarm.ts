import { PROBE } from '../model/probes.ts';
import type { Run } from '../world/observations.ts';
import type { Checker } from './checker.ts';

/** Ordinary life raises no alarm: no run fails, none calls the URL for failure, and `status` is healthy. */
export const noAlarm: Checker = {
  name: 'no-alarm',
  start: ({ model, ask }, violated) => ({
    observe(observation) {
      if (!model.isOrdinary || observation.type !== 'run') return;
      const [command = ''] = observation.run.args;
      const alarm = alarmOf(observation.run);
      if (alarm !== undefined)
        violated(`${command}-${alarm}`, `${command} raises an alarm (${alarm}) in ordinary life`);
    },
    async afterStep() {
      const { state = 'healthy' } = (model.isOrdinary ? await ask.status() : undefined) ?? {};
      if (state !== 'healthy') violated('status', `status says "${state}" in ordinary life`);
    },
  }),
};

function alarmOf({ program, process, exitCode, notified, report }: Run): string | undefined {
  if (program === 'operator' || process.launch.owner === PROBE) return undefined;
  if (exitCode !== 0) return report?.failure?.code ?? `exit-${exitCode}`;
  return notified.includes('failure') ? 'failure-url' : undefined;
}
