import { globSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { appImages } from '../app-images.ts';
import { readPage } from './examples.ts';

const ROOT = join(import.meta.dirname, '../..');

/**
 * The names of local builds, without a registry before them. On Docker Hub, where Docker would look for them, they are
 * not ours.
 */
const LOCAL_NAME = new RegExp(
  `(?<![\\w/])(docker\\.io/)?(${Object.values(appImages('')).join('|').replaceAll(':', '')})\\b`,
);

/** The lines in the code blocks of the manual. */
const COMMANDS = globSync(['*.md', 'chart/README.md', 'docs/**/*.md'], { cwd: ROOT })
  .flatMap((file) => readPage(file).match(/```[^]*?```/g) ?? [])
  .flatMap((block) => block.replaceAll('\\\n', '').split('\n'));

test('no program, template or sample has the name of a local build', () => {
  const files = globSync(
    ['src/**/*.ts', 'scripts/package/*.*', 'chart/{templates,files}/**/*.*', 'docs/**/*.{yaml,env,service}'],
    {
      cwd: ROOT,
      exclude: ['**/*.test.ts', '**/testing/**'],
    },
  );
  expect(files).toContain('chart/templates/NOTES.txt');
  expect(files.filter((file) => LOCAL_NAME.test(readPage(file)))).toEqual([]);
  expect(readPage('chart/values.yaml')).toMatch(LOCAL_NAME);
});

test('no command of the manual has such a name, or pulls the images of a list that has them', () => {
  expect(COMMANDS).toContainEqual(expect.stringMatching(/^make push /));
  expect(COMMANDS.filter((line) => LOCAL_NAME.test(line) || /docker pull "?\$\{?\w/.test(line))).toEqual([]);
});
