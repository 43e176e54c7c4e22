import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { readDisasters } from './disasters.ts';

const ROOT = join(import.meta.dirname, '../..');
const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8');
const disasters = await readDisasters();

test('the table has each disaster in order, with the number of its commands and a time', () => {
  const rows = [
    ...read('docs/outage/disasters.md').matchAll(
      /^\|[^|]+\| \[(.+?)\]\S+ +\| (\d+) +\|[^|]+\| [1-9][\d /]*\|$/gm,
    ),
  ];
  expect(rows.map(([, title, commands]) => [title, Number(commands)])).toEqual(
    disasters.map(({ title, commands }) => [title, commands]),
  );
});

test('each disaster has one drill', () => {
  const tests = globSync('integration/e2e/**/*.test.ts', { cwd: ROOT }).map(read).join('\n');
  const drilled = [...tests.matchAll(/\bdrill\(\s*[\w()]+,\s+'(.+?)'/g)].map(([, title]) => title);
  expect(drilled.sort()).toEqual(disasters.map(({ title }) => title).sort());
});

test('the README leads to the page', () => {
  expect(read('README.md')).toContain('](docs/outage/disasters.md)');
});
