import { cp, glob, mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { digestFiles } from '../../digest.ts';
import { run } from '../../run.ts';
import { ensureTool } from '../../tools.ts';
import { fetchFromConda } from '../../tools/conda.ts';
import { bundleNpm, compileGo, copyKindFiles, installDebian, type Workplace } from './contents.ts';
import { type Recipe, RECIPES } from './recipes.ts';

/** The label that records which recipe built an image. */
export const RECIPE_LABEL = 'openbao-operator.recipe';

const PINS = '{Dockerfile,**/*.{go,json,mod,sh,sum,yaml}}';

/** The folder with a recipe's pins. */
export const folderOf = ({ folder }: Recipe): string => join(import.meta.dirname, folder);

/** A digest of a recipe, its folder and its bases. An image that was built by another one is built again. */
export async function fingerprint(recipe: Recipe): Promise<string> {
  const bases = (recipe.bases ?? []).flatMap((key) => RECIPES[key] ?? []);
  const seed = JSON.stringify([recipe, await Promise.all(bases.map(fingerprint))]);
  return digestFiles(folderOf(recipe), PINS, seed);
}

/**
 * Builds an image by its recipe.
 * @param at receives the progress
 */
export async function buildImage(name: string, recipe: Recipe, at: (text: string) => void): Promise<void> {
  const scratch = await mkdtemp(join(tmpdir(), 'image-'));
  try {
    const context = join(scratch, 'context');
    const pins = folderOf(recipe);
    await mkdir(context);
    for await (const file of glob('{Dockerfile,*.{json,sh,yaml}}', { cwd: pins })) {
      await cp(join(pins, file), join(context, file));
    }
    await gather(recipe, { pins, scratch, context, at });
    at('docker build');
    const options = ['--force-rm', `--label=${RECIPE_LABEL}=${await fingerprint(recipe)}`, `--tag=${name}`];
    const architecture = recipe.debian?.architecture;
    if (architecture !== undefined) options.push(`--platform=linux/${architecture}`);
    // Without BuildKit, which is a package of its own and would ask the registry for the base.
    await run('docker', ['build', ...options, context], { env: { DOCKER_BUILDKIT: '0' }, onLine: at });
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

async function gather(recipe: Recipe, workplace: Workplace): Promise<void> {
  const { conda, go = [], tool, npm, debian, kindFiles } = recipe;
  if (conda) await fetchFromConda(conda, workplace.context, workplace.at);
  if (tool) await cp(await ensureTool(tool.name), join(workplace.context, tool.name));
  if (npm) await bundleNpm(npm, workplace);
  if (debian) await installDebian(debian, workplace);
  if (kindFiles) await copyKindFiles(kindFiles, workplace);
  for (const program of go) await compileGo(program, workplace);
}
