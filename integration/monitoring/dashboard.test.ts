/** The chart's dashboard against its alerts, in promtool. */
import { readFileSync } from 'node:fs';
import { mkdtempDisposable, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { alerts, BACKUP_GROUP } from '../../scripts/docs/metrics.ts';
import { BACKUP_METRICS } from '../../src/executor/cli/backup-metrics.ts';
import { saveMetrics } from '../../src/executor/cli/metrics-file.ts';
import { panel, showsRed, TILE } from './panels.ts';
import { type QueryTest, type RuleTest, seriesOf, testRules } from './promtool.ts';

const ATTENTION = 'What needs attention';

/**
 * The histories in which each alert is shown to fire, and to end. All values stay text: `0x60` is a series, and no
 * number.
 */
const { tests: HISTORIES } = parse(readFileSync(join(import.meta.dirname, 'alerts.yaml'), 'utf8'), {
  schema: 'failsafe',
}) as {
  readonly tests: readonly RuleTest[];
};

/** The histories in which some expectations have a counterpart for the dashboard, with those instead. */
function historiesWith(counterparts: (expected: QueryTest) => QueryTest[]): RuleTest[] {
  return HISTORIES.map((history) => ({
    ...history,
    promql_expr_test: history.promql_expr_test.flatMap(counterparts),
  })).filter((history) => history.promql_expr_test.length > 0);
}

test.each(alerts(BACKUP_GROUP))(
  'OPS-2: $alert turns the dashboard red, for its cluster and no other',
  async ({ alert }) => {
    const histories = historiesWith(({ exp_samples: samples, eval_time: time }) =>
      samples
        .filter(({ labels }) => labels.includes(`alertname="${alert}"`))
        .flatMap(({ labels }) => {
          const [, cluster = ''] = /\bname="(.+?)"/.exec(labels) ?? [];
          return [TILE, ATTENTION].flatMap((title) => [
            showsRed(panel(title), true, time),
            showsRed(panel(title, cluster), true, time),
            showsRed(panel(title, 'another'), false, time),
          ]);
        }),
    );
    expect(histories).not.toHaveLength(0);
    await testRules(histories);
  },
);

test('the dashboard is not red before an alert has its cause, or after', async () => {
  const histories = historiesWith(({ expr, exp_samples: samples, eval_time: time }) =>
    expr === 'ALERTS' && samples.length === 0
      ? [TILE, ATTENTION].map((title) => showsRed(panel(title), false, time))
      : [],
  );
  expect(histories).not.toHaveLength(0);
  await testRules(histories);
});

test.each([
  ['an hour', 1, false],
  ['ten days', 240, true],
])('a metrics file whose last daily run was %s ago is red only if it is late', async (_ago, hours, isRed) => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'dashboard-'));
  const file = join(folder.path, 'openbao.prom');
  const finished = '2026-12-02T03:00:10Z';
  const now = new Date('2026-12-02T03:00:11Z');
  const backup = {
    key: 'k',
    kind: 'scheduled',
    bytes: 1,
    sha256: '',
    started: finished,
    finished,
    provenBy: '',
  };
  await saveMetrics(file, { cluster: 'bao' }, BACKUP_METRICS, {
    argument: '',
    options: {},
    data: { backup },
    failure: undefined,
    now,
  });
  const series = seriesOf(await readFile(file, 'utf8'), new Date(now.getTime() + hours * 3_600_000));
  const checks = [TILE, ATTENTION, 'Overdue backups'].map((title) => showsRed(panel(title), isRed, '0m'));
  await testRules([{ interval: '1m', input_series: series, promql_expr_test: checks }]);
});
