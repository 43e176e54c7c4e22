import { expect, test } from '@jest/globals';
import { applyChoice, searchArguments } from './flags.ts';

test('the plugin passes on the flags of the search, and none of those that concern the write', () => {
  const given = { recursive: true, secretVersion: '3', backup: 'abc', to: 'kv/b', yes: true, file: 'out.json' };

  expect(searchArguments(given)).toEqual(['--recursive', '--backup=abc', '--secret-version=3']);
  expect(searchArguments({ recursive: false })).toEqual([]);
});

test('a choice of a backup keeps the version that the user has named, and ends --before', () => {
  const typed = { path: 'kv/a', secretVersion: '3', before: '2026-12-18T09:30:00Z' };

  expect({ ...typed, ...applyChoice({ backup: 'restored' }, typed, '') }).toEqual({
    path: 'kv/a',
    backup: 'restored',
    secretVersion: '3',
  });
  expect(applyChoice({ backup: 'b', version: 2, path: 'team/new/a' }, typed, 'team/')).toMatchObject({
    path: 'new/a',
    secretVersion: '2',
  });
});
