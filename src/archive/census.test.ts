import { expect, test } from '@jest/globals';
import { Census } from './census.ts';

test.each([
  [['CustomerDatabasesProdEU1'], 1],
  [['q7GxT0aZk3LmP9wRb2YcN5vd'], 0],
  [['CustomerDatabasesProdEU1', 'q7GxT0aZk3LmP9wRb2YcN5vd'], 0],
])('a local mount with the folders %j counts as %i engine(s)', (folders, mounts) => {
  const census = new Census();
  const keys = ['core/local-mounts/id', ...folders.map((folder) => `logical/id/${folder}/secret`)];
  for (const key of keys) census.add(Buffer.from(key));
  expect(census.contents.mounts).toBe(mounts);
});
