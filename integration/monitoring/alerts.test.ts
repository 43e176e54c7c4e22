import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { ensurePrometheus } from '../../scripts/prometheus.ts';
import { run } from '../../scripts/run.ts';

test('each alert fires for its cause, and ends with it', async () => {
  const { promtool } = await ensurePrometheus();
  const output = await run(promtool, ['test', 'rules', join(import.meta.dirname, 'alerts.yaml')]);
  expect(output).toContain('SUCCESS');
});
