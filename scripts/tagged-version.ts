/**
 * Prints the version of this checkout, and fails unless a Git tag names it: `node scripts/tagged-version.ts v0.7.0`.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'yaml';
import packageJson from '../package.json' with { type: 'json' };
import { script } from './script.ts';

await script(async () => {
  const tag = process.argv[2] ?? '';
  const chart = parse(await readFile(join(import.meta.dirname, '../Chart.yaml'), 'utf8')) as {
    version: string;
  };
  const { version } = packageJson;
  if (tag !== `v${version}` || chart.version !== version) {
    throw new Error(
      `TAG is "${tag}", but package.json has version ${version} and Chart.yaml ${chart.version}. ` +
        'Write the same version into both, and tag that commit with v and the version.',
    );
  }
  process.stdout.write(`${version}\n`);
});
