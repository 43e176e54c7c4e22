import { globSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { checksFor, testsFor } from './concerned.ts';

const AVAILABLE = globSync('{src,simulation,scripts}/**/*.test.ts', { cwd: join(import.meta.dirname, '../..') });
const CASES = 'simulation/tests/cases.test.ts';

const edited = (...present: string[]) => ({ present, deleted: [] });

test.each([
  ['src/executor/operations/backup/backup.ts', CASES],
  ['src/main/openbao-operator.ts', CASES],
  ['src/main/openbao-operator.ts', 'simulation/tests/kubernetes-cases.test.ts'],
  ['src/recovery/kv/settings.ts', 'scripts/exported-names.test.ts'],
  ['src/recovery/kv/settings.ts', 'scripts/import-cycles.test.ts'],
  ['simulation/known-violations.yaml', CASES],
  ['simulation/history/history.ts', 'simulation/tests/seeds.test.ts'],
  ['simulation/cli/simulate.ts', 'simulation/tests/seeds.test.ts'],
  ['scripts/testing/jest.ts', 'scripts/testing/run-tests.test.ts'],
  ['docs/outage/disasters.md', 'scripts/docs/disasters.test.ts'],
  ['Makefile', 'scripts/ci/workflows.test.ts'],
  ['integration/quorum.test.ts', 'scripts/conformance/conformance.test.ts'],
  ['integration/quorum.test.ts', 'scripts/testing/selection.test.ts'],
  ['package-lock.json', 'src/archive/archive.test.ts'],
])('%s concerns %s, which does not import it', (file, expected) => {
  expect(testsFor(edited(file), AVAILABLE, [])).toContain(expected);
  expect(testsFor({ present: [], deleted: [file] }, AVAILABLE, [])).toContain(expected);
});

test('a changed page or unit test does not run the simulation, nor other tests of the programs', () => {
  const own = 'src/archive/archive.test.ts';
  const tests = testsFor(edited('README.md', own), AVAILABLE, [own]);
  expect(tests.filter((file) => /^(src|simulation)\//.test(file))).toEqual([own]);
});

test('lint gets the changed code, and format each changed file, never as an option', () => {
  const { lint, format } = checksFor(edited('src/a.ts', 'setup.mts', '--write.md'));
  expect(lint).toEqual(['eslint', './src/a.ts', './setup.mts']);
  expect(format?.slice(-3)).toEqual(['./src/a.ts', './setup.mts', './--write.md']);
});

test('changed settings of lint or format concern every file', () => {
  expect(checksFor(edited('eslint.config.js')).lint).toEqual(['eslint', '.']);
  expect(checksFor(edited('.prettierrc.json')).format?.at(-1)).toBe('.');
});

test('a deletion alone still has its types checked', () => {
  expect(Object.keys(checksFor({ present: [], deleted: ['src/a.ts'] }))).toEqual(['types', 'generated files']);
});
