import { globSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { readPage } from './examples.ts';

const ROOT = join(import.meta.dirname, '../..');

/** Our names without a registry before them. On Docker Hub, where Docker would look for them, they are not ours. */
const LOCAL_NAME = /(?<![\w/])(docker\.io\/)?openbao\/(openbao-operator|backup-executor)\b/;

/** The lines in the code blocks of the manual. */
const COMMANDS = globSync(['*.md', 'chart/README.md', 'docs/**/*.md'], { cwd: ROOT })
  .flatMap((file) => readPage(file).match(/```[^]*?```/g) ?? [])
  .flatMap((block) => block.replaceAll('\\\n', '').split('\n'));

test('no program, template or sample names an image of ours that somebody else could publish', () => {
  const files = globSync(
    [
      'src/**/*.ts',
      'scripts/package/*.*',
      'chart/*.yaml',
      'chart/{templates,files}/**/*.*',
      'docs/**/*.{yaml,env,service}',
    ],
    {
      cwd: ROOT,
      exclude: ['**/*.test.ts', '**/testing/**'],
    },
  );
  expect(files).toContain('chart/templates/NOTES.txt');
  expect(files.filter((file) => LOCAL_NAME.test(readPage(file)))).toEqual([]);
});

test('no command of the manual has such a name, or pulls the images of a list that has them', () => {
  expect(COMMANDS).toContainEqual(expect.stringMatching(/^make push /));
  expect(COMMANDS.filter((line) => LOCAL_NAME.test(line) || /docker pull "?\$\{?\w/.test(line))).toEqual([]);
});
