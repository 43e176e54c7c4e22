import { KILLED } from '../machine/process.ts';
import { KubernetesSite } from '../world/kubernetes-site.ts';
import { MINUTE } from '../world/world.ts';
import type { Checker } from './checker.ts';

const WINDOW_MS = 5 * MINUTE;
/** The most writes of the operator within {@link WINDOW_MS}: ten times what it takes to create a cluster. */
const MAX_WRITES = 300;

/** The operator never writes without end. */
export const noBusyLoop: Checker = {
  name: 'no-busy-loop',
  isFinal: true,
  start({ world, site }, violated) {
    if (!(site instanceof KubernetesSite)) return {};
    let writes: { readonly time: number; readonly path: string }[] = [];
    return {
      observe(observation) {
        if (observation.type !== 'request' || observation.by !== site.operator) return;
        const time = world.clock.now();
        writes = [...writes.filter((write) => time - write.time < WINDOW_MS), { time, path: observation.path }];
        if (writes.length <= MAX_WRITES) return;
        const names = new Set(writes.slice(-10).map(({ path }) => path.split('/').slice(-2).join('/')));
        violated('writes', `the operator keeps writing ${[...names].sort().join(', ')}`);
        // The clock cannot jump over a loop, so the rest of this step would take hours.
        site.operator = undefined;
        observation.by.end(KILLED);
      },
    };
  },
};
