import { globSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { disasterTitles, isForDrills, readDisaster } from './disasters.ts';
import { examplesIn, readPage, USER_PAGES } from './examples.ts';

const ROOT = join(import.meta.dirname, '../..');
const WITHOUT_DRILL = ['A backup is ahead', 'Restore in place', 'Other emergencies'];
const disasters = disasterTitles()
  .filter((title) => !WITHOUT_DRILL.includes(title))
  .map(readDisaster);

test('a row of the tables leads to each example of the drills', () => {
  const examples = USER_PAGES.flatMap(examplesIn).filter(isForDrills);
  expect(examples.length).toBeGreaterThan(10);
  expect(disasters).toEqual(expect.arrayContaining(examples.map((example) => expect.objectContaining({ ...example }))));
});

test('each disaster has one drill', () => {
  const tests = globSync('integration/e2e/**/*.test.ts', { cwd: ROOT }).map(readPage).join('\n');
  const drilled = [...tests.matchAll(/\bdrill\(\s*[\w()]+,\s+'(.+?)'/g)].map(([, title]) => title);
  expect(drilled.sort()).toEqual(disasters.map(({ title }) => title).sort());
});

test('a row without commands is refused, and so is a title that has no row', () => {
  expect(() => readDisaster('Other emergencies')).toThrow('leads to no commands');
  expect(() => readDisaster('Rain')).toThrow('has no row "Rain"');
});

test('the README leads to the page', () => {
  expect(readPage('README.md')).toContain('](docs/outage/disasters.md)');
});
