/**
 * Puts the images of `emulators/images.ts` on the engine: `node scripts/images.ts`.
 * With `--plan` it only prints what it would do, and why.
 */
import type { ImageKey } from '../emulators/images.ts';
import { ensureEngine } from './engine.ts';
import { buildImage } from './fallback/images/build.ts';
import { JOBS } from './images/jobs.ts';
import { registryOf } from './images/plan.ts';
import { pullImage } from './images/registry.ts';
import { missingFor, requireAll } from './images/requirements.ts';
import { type Planned, surveyImages } from './images/survey.ts';
import { step } from './progress.ts';
import { script } from './script.ts';
import type { ToolName } from './tools.ts';

/**
 * Pulls or builds the images that are missing or outdated, and the bases of those that are built.
 * @param tools programs that the caller will get afterwards: what they require is checked now too
 * @returns where each came from, by its name
 * @throws with all that the machine lacks, before anything is done
 */
export async function ensureImages(
  keys: readonly ImageKey[] = JOBS.test.images,
  tools: readonly ToolName[] = [],
): Promise<ReadonlyMap<string, string>> {
  const planned = await planImages(keys);
  requireAll(await missingFor(planned, tools));
  const origins = new Map<string, string>();
  // Pulls come first, so that a refused one fails before a long build.
  const isBuilt = ({ action }: Planned): number => Number(action === 'build');
  for (const image of planned.toSorted((one, other) => isBuilt(one) - isBuilt(other))) {
    origins.set(image.name, await obtain(image));
  }
  return origins;
}

/** What {@link ensureImages} would do, and why. */
export async function planImages(keys: readonly ImageKey[] = JOBS.test.images): Promise<Planned[]> {
  await ensureEngine();
  return surveyImages(keys);
}

async function obtain({ recipe, name, action, because }: Planned): Promise<string> {
  if (action === 'pull') {
    await step(`Pull ${name}`, (at) => pullImage(name, at, recipe?.debian?.architecture));
    return `pulled from ${registryOf(name)}`;
  }
  if (action !== 'build' || recipe === undefined) return because;
  await step(`Build ${name}`, (at) => buildImage(name, recipe, at));
  return `built here by scripts/fallback/images/${recipe.folder}`;
}

/** Lines of two columns. */
function table(rows: Iterable<readonly [string, string]>): string {
  const all = [...rows];
  const width = Math.max(...all.map(([left]) => left.length));
  return all.map(([left, right]) => `${left.padEnd(width)}  ${right}\n`).join('');
}

async function main(): Promise<void> {
  if (process.argv.includes('--plan')) {
    const planned = await planImages();
    process.stdout.write(table(planned.map(({ name, action, because }) => [name, `${action}: ${because}`])));
  } else {
    process.stdout.write(table(await ensureImages()));
  }
}

if (import.meta.main) await script(main);
