import { delimiter, join } from 'node:path';
import { cacheFolder, fillOnce } from '../../scripts/cache.ts';
import { run } from '../../scripts/run.ts';

/** The oldest Node that the README names, and an npm of the major version that it comes with. */
export const OLDEST = { node: '26.0.0', npm: '11.12.1' } as const;

/** A Node that the programs do not run on. */
export const TOO_OLD = { ...OLDEST, node: '24.21.0' } as const;

/**
 * The variables of a shell that finds this Node and npm, and nothing of this checkout or of the `make` that runs the
 * tests.
 */
export async function withOldNode({ node, npm }: typeof OLDEST | typeof TOO_OLD): Promise<Record<string, string>> {
  const folder = join(cacheFolder(), 'bin', `node-${node}_npm-${npm}`);
  await fillOnce(folder, async (scratch) => {
    const packages = [`node-linux-${process.arch}@${node}`, `npm@${npm}`];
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
