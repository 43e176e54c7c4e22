import { readFile } from 'node:fs/promises';
import { panel, showsRed, TILE } from './panels.ts';
import { seriesOf, testRules } from './promtool.ts';

/**
 * Runs the chart's rules in promtool on a metrics file, and fails unless exactly these alerts fire ten minutes from
 * now. If there are any, the dashboard has to be red.
 */
export async function expectAlerts(metricsFile: string, alerts: readonly string[]): Promise<void> {
  const series = seriesOf(await readFile(metricsFile, 'utf8'), new Date());
  const firing = {
    expr: 'group by (alertname) (ALERTS{alertstate="firing"})',
    eval_time: '10m',
    exp_samples: alerts.map((alert) => ({ labels: `{alertname="${alert}"}`, value: 1 })),
  };
  const red = alerts.length === 0 ? [] : [showsRed(panel(TILE), true, '10m')];
  const input = [...series, { series: 'openbao_operator_leader', values: '1x10' }];
  await testRules([{ interval: '1m', input_series: input, promql_expr_test: [firing, ...red] }]);
}
