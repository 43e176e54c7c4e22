import { expect, test } from '@jest/globals';
import { partialSelectionOf } from './partial-flags.ts';

test('paths are relative to the namespace, and --only-missing stays within it', () => {
  const flags = { only: ['/Secret/', 'sys/policies/acl/App'], onlyMissing: true, except: ['old//'] };
  expect(partialSelectionOf(flags, () => 'team/')).toMatchObject({
    only: ['team', 'team/Secret', 'team/sys/policies/acl/app'],
    onlyMissing: false,
    except: ['team/old'],
  });
  expect(partialSelectionOf({ force: true }, () => '')).toBeUndefined();
});

test.each([
  [{ only: [''] }, '--only: the path is empty'],
  [{ only: ['/'] }, '--only: the path is empty'],
  [{ only: ['a'], except: ['a/'] }, '--except: a is also named'],
  [{ reset: ['a'], except: ['a'] }, '--except: a is also named'],
  [{ except: ['a'] }, '--except: needs --only'],
  [{ allowLostWrites: true }, '--allow-lost-writes: needs --only'],
  [{ onlyMissing: true, force: true }, '--force: cannot be combined'],
  [{ only: ['a'], skipBackup: true }, '--skip-backup: cannot be combined'],
])('%j is refused, and never a whole restore', (flags, message) => {
  expect(() => partialSelectionOf(flags, () => '')).toThrow(message);
});

test.each([{ only: ['b'] }, { onlyMissing: true }])('--reset can be combined with %j', (flags) => {
  expect(partialSelectionOf({ reset: ['a/'], ...flags }, () => '')).toMatchObject({ reset: ['a'], ...flags });
});

test('a policy has its older path too', () => {
  expect(partialSelectionOf({ only: ['sys/policy/App'] }, () => '')?.only).toEqual(['sys/policies/acl/app']);
});
