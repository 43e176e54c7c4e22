import { expect, test } from '@jest/globals';
import { endsListsEarly } from './seaweedfs.ts';

test.each([
  ['SeaweedFS 30GB 4.18', true],
  ['SeaweedFS 8000GB 3.97', true],
  ['SeaweedFS S3', true],
  ['SeaweedFS 30GB 4.39', false],
  ['SeaweedFS 30GB 4.100', false],
  ['SeaweedFS 30GB 5.01', false],
])('%s ends lists early: %s', (server, expected) => {
  expect(endsListsEarly(server)).toBe(expected);
});
