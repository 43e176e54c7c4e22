import { type ImageKey, IMAGES } from '../../emulators/images.ts';
import { fingerprint, RECIPE_LABEL } from '../fallback/images/build.ts';
import { type Recipe, RECIPES } from '../fallback/images/recipes.ts';
import { ProgramFailure, run } from '../run.ts';
import { decide, type Decision, isUnpublished, registryOf } from './plan.ts';
import { isReachable } from './registry.ts';

/** A decision about an image of the list. */
export type Planned = Decision & { readonly key: ImageKey; readonly recipe: Recipe | undefined };

/** Looks at the engine and the registries, and decides on each image. The bases of one that is built come before it. */
export async function surveyImages(keys: readonly ImageKey[]): Promise<Planned[]> {
  const planned = new Map<ImageKey, Planned>();
  const reachable = new Map<string, boolean>();
  const plan = async (key: ImageKey): Promise<void> => {
    if (planned.has(key)) return;
    const recipe = RECIPES[key];
    const decision = await decideOn(IMAGES[key], recipe, reachable);
    if (decision.action === 'build') for (const base of recipe?.bases ?? []) await plan(base);
    planned.set(key, { key, recipe, ...decision });
  };
  for (const key of keys) await plan(key);
  return [...planned.values()];
}

/** @param reachable remembers the registries that were tried: none is, for an image that stays */
async function decideOn(name: string, recipe: Recipe | undefined, reachable: Map<string, boolean>): Promise<Decision> {
  const wanted = { name, recipe: recipe && (await fingerprint(recipe)) };
  const images = await findImage(name);
  const offline = decide(wanted, { images, registries: new Set() });
  if (offline.action === 'keep' || isUnpublished(wanted)) return offline;
  const registry = registryOf(name);
  reachable.set(registry, reachable.get(registry) ?? (await isReachable(registry)));
  return reachable.get(registry) ? decide(wanted, { images, registries: new Set([registry]) }) : offline;
}

/** The image with the recipe that built it, if the engine has it. */
async function findImage(name: string): Promise<Map<string, string | undefined>> {
  try {
    const config = await run('docker', ['image', 'inspect', '--format={{json .Config}}', name]);
    const { Labels } = JSON.parse(config) as { readonly Labels?: Record<string, string> | null };
    return new Map([[name, Labels?.[RECIPE_LABEL]]]);
  } catch (error) {
    if (error instanceof ProgramFailure && /no such image/i.test(error.output)) return new Map();
    throw error;
  }
}
