import { expect, test } from '@jest/globals';
import { describeNearPaths } from './near-paths.ts';

const PATHS = ['secret/', 'apps/a/', 'apps/b/', 'auth/userpass/', 'sys/policies/acl/shop', 'team/', 'team/kv/'];

test.each([
  ['Secret', /case differ.* has secret\/$/],
  ['Secret/app/db', /case differ.* has secret\/$/],
  ['userpass', /begins differently.* has auth\/userpass\/$/],
  ['shop', /begins differently.* has sys\/policies\/acl\/shop$/],
  ['kv', /begins differently.* has team\/kv\/$/],
  ['sys/mounts/secret', /not its settings.* has secret\/$/],
  ['sys/auth/userpass/tune', /not its settings.* has auth\/userpass\/$/],
  ['secret,auth/userpass', /flag of its own.* has secret\/.* auth\/userpass\/$/],
  ['apps/*', /takes no \*.* has apps\/a\/.* apps\/b\/$/],
  ['apps', /is a folder.* has apps\/a\/.* apps\/b\/$/],
  ['sys/policies/acl', /is a folder.* has sys\/policies\/acl\/shop$/],
  ['secrets', /misspelt.* has secret\/$/],
  ['team/kv2', /misspelt.* has team\/kv\/$/],
])('%s gets its cause and its near match', (typed, expected) => {
  expect(describeNearPaths(typed, PATHS, '')).toMatch(expected);
});

test('a path that is like no other gets no guess', () => {
  expect(describeNearPaths('transit', PATHS, '')).toBeUndefined();
});

test('a match is shown as it is typed in the namespace', () => {
  expect(describeNearPaths('team/team/kv', PATHS, 'team/')).toMatch(/ has kv\/$/);
  expect(describeNearPaths('team/secret', PATHS, 'team/')).toBeUndefined();
});
