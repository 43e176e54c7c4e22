import type { Checker } from './checker.ts';

/** After the faults have stopped, the commands that the programs print lead to healthy in a bounded number of steps. */
export const reachesHealth: Checker = {
  name: 'reaches-health',
  start: (_scene, violated) => ({
    atEnd(end) {
      if (end.outcome === 'stuck') violated(end.at, `the printed commands do not lead out of ${end.at}`);
    },
  }),
};
