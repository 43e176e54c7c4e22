import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { QueryTest } from './promtool.ts';

/** The title of the tile that counts clusters whose backups need attention. */
export const TILE = 'Clusters without healthy backups';

interface Drawn {
  readonly title: string;
  readonly targets: readonly [{ readonly expr: string }];
  readonly fieldConfig: {
    readonly defaults: { readonly thresholds: { readonly steps: readonly Threshold[] } };
  };
}

interface Threshold {
  readonly color: string;
  readonly value: number;
}

const { panels } = JSON.parse(readFileSync(join(import.meta.dirname, '../../chart/files/dashboard.json'), 'utf8')) as {
  readonly panels: readonly Drawn[];
};

/**
 * A panel of the chart's dashboard, for all clusters or those of one name: its query, and the value from which it is
 * red.
 */
export function panel(title: string, name = '.*'): { readonly query: string; readonly red: number } {
  const found = panels.find((one) => one.title === title);
  const red = found?.fieldConfig.defaults.thresholds.steps.find(({ color }) => color === 'red');
  if (found === undefined || red === undefined) throw new Error(`no panel "${title}" turns red`);
  return {
    query: found.targets[0].expr.replaceAll('$namespace', '.*').replaceAll('$name', name),
    red: red.value,
  };
}

/** The test that a panel has a red value at a time, or that it has none. */
export function showsRed(shown: ReturnType<typeof panel>, isRed: boolean, time: string): QueryTest {
  const expr = `group((${shown.query}) >= ${shown.red})`;
  return { expr, eval_time: time, exp_samples: isRed ? [{ labels: '{}', value: 1 }] : [] };
}
