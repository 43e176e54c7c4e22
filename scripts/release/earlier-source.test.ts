import { expect, test } from '@jest/globals';
import { ReleasedSource } from './earlier-source.ts';

test('explains how to fetch the commit of a release that the clone lacks', async () => {
  const absent = { version: '0.0.1', commit: '0'.repeat(40) };
  await expect(ReleasedSource.of(absent)).rejects.toThrow('git fetch --unshallow');
});
