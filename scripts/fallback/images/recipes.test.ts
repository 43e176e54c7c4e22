import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { IMAGES } from '../../../emulators/images.ts';
import { folderOf } from './build.ts';
import { type Recipe, RECIPES } from './recipes.ts';

const recipes = Object.values(RECIPES).filter((recipe): recipe is Recipe => recipe !== undefined);

test.each(recipes)('$folder stands on the pinned images that its recipe names', async (recipe) => {
  const dockerfile = await readFile(join(folderOf(recipe), 'Dockerfile'), 'utf8');
  const bases = [...dockerfile.matchAll(/^FROM (\S+)/gm)].map(([, base]) => base);
  expect(bases.filter((base) => base !== 'scratch')).toEqual((recipe.bases ?? []).map((key) => IMAGES[key]));
});

test('the node is built of the Kubernetes that its image is named after', () => {
  const versions = RECIPES.kindNode?.conda?.packages.map((name) => name.replace(/.*=/, 'kindest/node:v'));
  expect(new Set(versions)).toEqual(new Set([IMAGES.kindNode]));
});
