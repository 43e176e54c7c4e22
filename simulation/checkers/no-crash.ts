import { messageOf } from '../../src/base/failure.ts';
import { KubernetesSite } from '../world/kubernetes-site.ts';
import type { Checker } from './checker.ts';

/** No program ends with an error that it did not expect. */
export const noCrash: Checker = {
  name: 'no-crash',
  isFinal: true,
  start: ({ site }, violated) => ({
    observe(observation) {
      if (observation.type === 'crash') violated('uncaught', messageOf(observation.error));
      const run = observation.type === 'run' ? observation.run : undefined;
      if (run?.report?.failure?.code === 'internal') violated(run.args[0] ?? '', JSON.stringify(run.report.failure));
    },
    afterStep() {
      const [line] =
        /^\{"level":"error".*/m.exec((site instanceof KubernetesSite && site.operator?.stdout) || '') ?? [];
      if (line !== undefined) violated('operator', line);
    },
  }),
};
