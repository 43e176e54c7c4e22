import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import packageJson from '../../package.json' with { type: 'json' };

const { version } = packageJson;
const read = (path: string): string => readFileSync(join(import.meta.dirname, '../..', path), 'utf8');

test.each([
  ['CHANGELOG.md', /(?<=^## )\S+/m],
  ['docs/start/installation.md', /(?<=^version=)\S+/gm],
  ['docs/contributing/releasing.md', /(?<=openbao-operator-|VERSION=|npm version )\d+\.\d+\.\d+/g],
])('%s has the version of the package', (path, pattern) => {
  expect(new Set(read(path).match(pattern))).toEqual(new Set([version]));
});

test('the table of supported versions has a row for this one', () => {
  expect(read('docs/start/installation.md')).toContain(`\n| ${version.replace(/\.\d+$/, '')} `);
});
