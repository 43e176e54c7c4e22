import { join } from 'node:path';
import { cacheFolder, fillOnce } from './cache.ts';
import { step } from './progress.ts';
import { run, succeeds } from './run.ts';
import { fetchFromConda } from './tools/conda.ts';

const PROGRAM = 'docker-compose';
/** The oldest version that conda-forge has, and that the manual names. */
const VERSION = '2.26.0';

/**
 * Finds the plugin behind `docker compose`. If Docker has none, it comes from conda-forge.
 * @returns the path of the plugin
 * @throws {Error} naming what is missing
 */
export async function ensureCompose(): Promise<string> {
  const format = '{{range .ClientInfo.Plugins}}{{if eq .Name "compose"}}{{.Path}}{{end}}{{end}}';
  const installed = await run('docker', ['info', `--format=${format}`]);
  if (installed !== '') return installed;
  const folder = join(cacheFolder(), 'bin', `${PROGRAM}-${VERSION}`);
  await fillOnce(folder, async (scratch) => {
    if (!(await succeeds('micromamba', '--version')))
      throw new Error('Docker Compose is missing. Install its plugin, or micromamba, which then gets it.');
    const wanted = { packages: [`${PROGRAM}=${VERSION}`], programs: [PROGRAM] };
    await step(`Get ${PROGRAM}`, (at) => fetchFromConda(wanted, scratch, at));
  });
  return join(folder, PROGRAM);
}
