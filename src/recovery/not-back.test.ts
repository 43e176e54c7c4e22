import { expect, test } from '@jest/globals';
import { labelOf } from '../base/failure.ts';
import { elsewhereNotice, notBackFailure } from './not-back.ts';

const COMPLETE = {
  path: 'secret/app/',
  damaged: [],
  unchecked: [],
  older: [],
  onlyDeleted: [],
  olderDeleted: [],
};

test.each([
  ['one is only in a deleted version', { onlyDeleted: ['a'] }, 'undelete'],
  ['a newer backup has the engine at another path', { moved: ['newer'] }, '--backup=newer'],
  ['a newer backup is damaged', { damaged: ['newer'] }, 'damaged backup'],
])('RECOVER-5: a recovery of a folder fails if %s', (_what, gap, hint) => {
  const found = { ...COMPLETE, ...gap };
  const failure = notBackFailure(found, found.onlyDeleted, () => true);
  expect(failure).toMatchObject({ exitCode: 25, hint: expect.stringContaining(hint) });
  expect(failure && labelOf(failure)).toBe('error');
});

test.each([
  [
    'an older backup has one more',
    { older: [{ backup: 'old', made: '1', names: ['a'] }] },
    0,
    '--backup=old',
  ],
  ['an older backup has one as deleted', { olderDeleted: ['a'] }, 0, 'without --recursive'],
  ['an older backup was not read', { unchecked: ['unread'] }, 0, '--backup=unread'],
  ['a pre-restore backup has one more', { replaced: 'saved' }, 1, '--backup=saved'],
  ['a pre-restore backup cannot be read', { replaced: 'saved' }, 'unknown', '--backup=saved'],
] as const)(
  'RECOVER-5: it is no error, but exit code 25 with nothing to write, if %s',
  (_what, gap, inReplaced, hint) => {
    const found = { ...COMPLETE, ...gap };
    const notice = elsewhereNotice(found, found, inReplaced);
    expect(notice).toMatchObject({
      exitCode: 25,
      message: expect.stringContaining('no secret of this backup is missing'),
      hint: expect.stringContaining(hint),
    });
    expect(notice && labelOf(notice)).toBe('note');
    expect(notBackFailure(found, [], () => true)).toBeUndefined();
  },
);

test('RECOVER-5: a recovery of a folder succeeds if no other backup may have more', () => {
  expect(notBackFailure(COMPLETE, [], () => true)).toBeUndefined();
  expect(elsewhereNotice({ ...COMPLETE, replaced: 'saved' }, COMPLETE, 0)).toBeUndefined();
});
