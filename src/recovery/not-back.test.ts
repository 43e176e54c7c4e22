import { expect, test } from '@jest/globals';
import { notBackFailure } from './not-back.ts';

const COMPLETE = { path: 'secret/app/', damaged: [], unchecked: [], older: [], onlyDeleted: [] };

test.each([
  ['an older backup has one more', { older: [{ backup: 'old', made: '1', names: ['a'] }] }, '--backup=old'],
  ['one is only in a deleted version', { onlyDeleted: ['a'] }, 'undelete'],
  ['a backup that may have more was not read', { unchecked: ['unread'] }, '--backup=unread'],
  ['a newer backup is damaged', { damaged: ['newer'] }, 'damaged backup'],
])('RECOVER-5: a recovery of a folder fails if %s', (_what, gap, hint) => {
  const found = { ...COMPLETE, ...gap };
  expect(notBackFailure(found, found, () => true)).toMatchObject({
    exitCode: 25,
    hint: expect.stringContaining(hint),
  });
});

test('RECOVER-5: earlier deletions do not read as a failure to recover the chosen backup', () => {
  const found = { ...COMPLETE, older: [{ backup: 'old', made: '1', names: ['a'] }] };
  expect(notBackFailure(found, found, () => true)?.hint).toMatch(/^No secret is missing that existed when/);
});

test('RECOVER-5: a recovery of a folder succeeds if no other backup may have more', () => {
  expect(notBackFailure(COMPLETE, COMPLETE, () => true)).toBeUndefined();
});
