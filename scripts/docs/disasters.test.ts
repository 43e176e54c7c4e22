import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { readDisasters } from './disasters.ts';

const ROOT = join(import.meta.dirname, '../..');
const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8');
const disasters = readDisasters().map(({ section }) => section);

test('the tables have each disaster, in order', () => {
  const rows = read('docs/outage/disasters.md').matchAll(/^\|[^|]+\| \[(.+?)\]\(/gm);
  const withoutDrill = ['A backup is ahead', 'Restore in place', 'Other emergencies'];
  expect([...rows].map(([, title = '']) => title).filter((title) => !withoutDrill.includes(title))).toEqual(disasters);
});

test('each disaster has one drill', () => {
  const tests = globSync('integration/e2e/**/*.test.ts', { cwd: ROOT }).map(read).join('\n');
  const drilled = [...tests.matchAll(/\bdrill\(\s*[\w()]+,\s+'(.+?)'/g)].map(([, title]) => title);
  expect(drilled.sort()).toEqual(disasters.toSorted());
});

test('the README leads to the page', () => {
  expect(read('README.md')).toContain('](docs/outage/disasters.md)');
});
