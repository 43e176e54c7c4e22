/** Checks the GitHub workflows with actionlint: `node scripts/lint-workflows.ts`. */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { run } from './run.ts';
import { script } from './script.ts';
import { ensureTool } from './tools.ts';

const ROOT = join(import.meta.dirname, '..');

await script(async () => {
  const workflows = globSync('.github/workflows/*.{yml,yaml}', { cwd: ROOT }).sort();
  await run(await ensureTool('actionlint'), ['-oneline', ...workflows], { cwd: ROOT });
  process.stdout.write(`actionlint: no problems in ${workflows.length} workflows\n`);
});
