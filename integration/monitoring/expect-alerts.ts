import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { ensurePrometheus } from '../../scripts/prometheus.ts';
import { run } from '../../scripts/run.ts';

const RULES = join(import.meta.dirname, '../../chart/files/alerts.yaml');

/** Runs the chart's rules in promtool on a metrics file, and fails unless exactly these alerts fire ten minutes from now. */
export async function expectAlerts(metricsFile: string, alerts: readonly string[]): Promise<void> {
  const samples = (await readFile(metricsFile, 'utf8')).matchAll(/^(\w+)(\{.*\}) (\S+)$/gm);
  // The clock of promtool starts at 0.
  const now = Date.now() / 1_000;
  const series = Array.from(samples, ([, name = '', labels = '', value]) => ({
    series: name + labels,
    values: `${Math.round(Number(value) - (name.endsWith('_timestamp_seconds') ? now : 0))}x10`,
  }));
  const firing = {
    expr: 'group by (alertname) (ALERTS{alertstate="firing"})',
    eval_time: '10m',
    exp_samples: alerts.map((alert) => ({ labels: `{alertname="${alert}"}`, value: 1 })),
  };
  const input = [...series, { series: 'openbao_operator_leader', values: '1x10' }];
  const tests = [{ interval: '1m', input_series: input, promql_expr_test: [firing] }];
  const folder = await mkdtemp(join(tmpdir(), 'alerts-'));
  try {
    await writeFile(join(folder, 'test.yaml'), stringify({ rule_files: [RULES], tests }));
    await run((await ensurePrometheus()).promtool, ['test', 'rules', join(folder, 'test.yaml')]);
  } finally {
    await rm(folder, { recursive: true });
  }
}
