import { expect, test } from '@jest/globals';
import type { RecoveredSecret } from '../../api/recovered.ts';
import { doubtAboutSecret, flagsFor } from './doubts.ts';

test('a value that may be of a clone is refused with both backups to choose from, until one is named', () => {
  const found = { path: 'secret/db', backup: 'own', made: 'today', damaged: [], ofOtherServers: 'other' };
  const secret = { ...found, versions: [{ version: 1 }] } as unknown as RecoveredSecret;

  expect(doubtAboutSecret(secret, {}, flagsFor)).toMatchObject({
    exitCode: 25,
    message: expect.stringContaining('may be of a clone: other is of other servers'),
    hint: expect.stringMatching(/what those servers had:\n.*--backup=other\n.*\n.*--backup=own/),
  });
  expect(doubtAboutSecret(secret, { backup: 'own' }, flagsFor)).toBeUndefined();
});
