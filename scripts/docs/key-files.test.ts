import { expect, test } from '@jest/globals';
import { readPage, USER_PAGES } from './examples.ts';

/** A redirection into a file with a seal key, unseal keys or a root token. */
const WRITES_KEYS = /[^=-]>>? *[^\s>]*(\.key|keys?\.(yaml|txt)|init\.txt)\b/;

test('each block of the manual that writes keys does so for their owner only', () => {
  const blocks = USER_PAGES.flatMap((page) => readPage(page).match(/```[^]*?```/g) ?? []);
  const writing = blocks.filter((block) => WRITES_KEYS.test(block));
  expect(writing.length).toBeGreaterThan(4);
  expect(writing.filter((block) => !block.includes('umask 077'))).toEqual([]);
});
