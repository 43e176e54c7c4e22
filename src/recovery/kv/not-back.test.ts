import { expect, test } from '@jest/globals';
import { labelOf } from '../../base/failure.ts';
import { folderWarnings } from './describe-folder.ts';
import { elsewhereNotice, notBackFailure } from './not-back.ts';

const COMPLETE = {
  path: 'secret/app/',
  damaged: [],
  unchecked: [],
  older: [],
  onlyDeleted: [],
  olderDeleted: [],
  recreated: [],
};

test('RECOVER-5: a recovery of a folder fails if one is only in a deleted version', () => {
  const failure = notBackFailure(COMPLETE, ['a'], () => true);
  expect(failure).toMatchObject({ exitCode: 25, hint: expect.stringContaining('undelete') });
  expect(failure && labelOf(failure)).toBe('error');
});

test.each([
  ['an older backup has one more', { older: [{ backup: 'old', made: '1', names: ['a'] }] }, 0, '--backup=old'],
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

test('RECOVER-5: the restored backup is recommended before the one that its restore has discarded', () => {
  const older = [
    { backup: 'bad', made: '3', names: ['b'], rolledBackTo: 'good' },
    { backup: 'old', made: '1', names: ['c'] },
  ];
  const found = { ...COMPLETE, older };
  expect(elsewhereNotice(found, found, 0)?.hint).toMatch(
    /with --backup=good, then with --backup=old\. Only if .*discarded, run it with --backup=bad$/,
  );
  expect(elsewhereNotice({ ...found, replaced: 'saved' }, found, 1)?.hint).toMatch(
    /with --backup=good, then with --backup=old\. Only if .*discarded, run it with --backup=saved, then with --backup=bad$/,
  );
  expect(folderWarnings(found, found, () => true)).toEqual([
    expect.stringMatching(/: b\. .*with --backup=good\. Only if .*discarded, run it with --backup=bad$/),
    expect.stringMatching(/: c\. .*with --backup=old$/),
  ]);
});

test('for secrets that only a discarded backup has, the advice names that backup and not the restored one', () => {
  const older = [
    { backup: 'bao/discarded', made: '1', names: ['a'], rolledBackTo: 'bao/restored', isRestoredSearched: true },
  ];
  const found = { ...COMPLETE, older };
  for (const text of [elsewhereNotice(found, found, 0)?.hint, folderWarnings(found, found, () => true).join()])
    expect(text?.match(/--backup=[\w/]+/g)).toEqual(['--backup=bao/discarded']);
});
