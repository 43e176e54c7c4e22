import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import renovate from '../../.github/renovate.json' with { type: 'json' };
import { FIXED_VERSIONS } from '../../emulators/fixed-versions.ts';
import { IMAGES } from '../../emulators/images.ts';
import { TOOLS } from '../tools.ts';

const ROOT = join(import.meta.dirname, '../..');
const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8');

/** What the regex managers find in the files of this checkout. */
const pins = renovate.customManagers.flatMap(({ managerFilePatterns, matchStrings }) =>
  globSync(managerFilePatterns, { cwd: ROOT }).flatMap((file) =>
    matchStrings
      .flatMap((pattern) => [...read(file).matchAll(new RegExp(pattern, 'g'))])
      .map(({ groups }) => ({ file, name: groups?.depName, version: groups?.currentValue })),
  ),
);

const pinsIn = (path: string): string[] =>
  pins
    .filter(({ file }) => file.startsWith(path))
    .map(({ name = '', version = '' }) => `${name}:${version}`)
    .sort();

test('Renovate finds every published image with a version, except OpenBao and the fixed ones', () => {
  const others = Object.entries(IMAGES).flatMap(([key, image]) =>
    /openbao/i.test(key) || key in FIXED_VERSIONS ? [] : [image.replace(/-arm64$/, '')],
  );
  expect(pinsIn('emulators/')).toEqual(others.filter((image) => /:v?\d/.test(image)).sort());
});

test('Renovate finds the images of the samples', () => {
  expect(pinsIn('docs/samples/')).toContain(IMAGES.seaweedfs);
});

test('Renovate finds both pins of every tool', () => {
  const all = Object.values(TOOLS).flatMap((tool) => Object.values<string>(tool));
  expect(pinsIn('scripts/tools.ts')).toEqual(all.map((pin) => pin.replace(/(\/cmd\/\w+)?[=@]/, ':')).sort());
});

test('the rules name only dependencies that exist', () => {
  const manifests = globSync(['package.json', 'scripts/fallback/images/*/{go.mod,package.json}'], {
    cwd: ROOT,
  });
  const words = manifests.flatMap((file) => read(file).split(/[\s"]/));
  const known = new Set([...pins.map(({ name }) => name), ...words]);
  const named = renovate.packageRules.flatMap((rule) => rule.matchDepNames ?? []);
  expect(named.filter((name) => !known.has(name))).toEqual([]);
});

test('the OpenBao that can be built is left alone', () => {
  expect(pins.filter(({ name }) => name?.includes('openbao'))).toEqual([]);
  expect(renovate.ignorePaths).toContain('scripts/fallback/images/openbao/**');
});
