import { delimiter, join } from 'node:path';
import { cacheFolder, fillOnce } from '../../scripts/cache.ts';
import { run } from '../../scripts/run.ts';

/** The oldest Node that the README names, and the npm that Node 20 and 22 come with. */
export const OLDEST = { node: '20.0.0', npm: '10.9.8' } as const;

/**
 * The variables of a shell that finds the Node and npm of {@link OLDEST}, and nothing of this checkout or of the `make`
 * that runs the tests.
 */
export async function withOldNode(): Promise<Record<string, string>> {
  const folder = join(cacheFolder(), 'bin', `node-${OLDEST.node}_npm-${OLDEST.npm}`);
  await fillOnce(folder, async (scratch) => {
    const packages = [`node-linux-${process.arch}@${OLDEST.node}`, `npm@${OLDEST.npm}`];
    await run('npm', ['install', `--prefix=${scratch}`, '--ignore-scripts', ...packages]);
  });
  const others = (process.env.PATH ?? '').split(delimiter).filter((each) => !each.includes('node_modules'));
  return {
    PATH: [join(folder, 'node_modules/.bin'), ...others].join(delimiter),
    NODE_OPTIONS: '',
    MAKEFLAGS: '',
    MAKELEVEL: '',
    npm_config_prefer_offline: 'true',
  };
}
