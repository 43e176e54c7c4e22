import { expect, test } from '@jest/globals';
import packageJson from '../../package.json' with { type: 'json' };
import { readPage } from './examples.ts';

const { version } = packageJson;

test.each([
  ['CHANGELOG.md', /(?<=^## )\S+/m],
  ['docs/start/installation.md', /(?<=^version=)\S+/gm],
  ['docs/start/upgrading.md', /(?<=openbao-operator-)\d+\.\d+\.\d+/g],
  ['docs/servers/set-up.md', /(?<=openbao-operator-|^)\d+\.\d+\.\d+/gm],
  ['docs/contributing/releasing.md', /(?<=openbao-operator-|VERSION=|npm version )\d+\.\d+\.\d+/g],
])('%s has the version of the package', (path, pattern) => {
  expect(new Set(readPage(path).match(pattern))).toEqual(new Set([version]));
});

test('the table of supported versions has a row for this one', () => {
  expect(readPage('docs/start/installation.md')).toContain(`\n| ${version.replace(/\.\d+$/, '')} `);
});
