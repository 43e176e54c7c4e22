import { expect, test } from '@jest/globals';
import { pruneCommand } from './prune.ts';

test('prune offers the settings that decide whether retention is held', () => {
  expect(pruneCommand.settings).toEqual(expect.arrayContaining(['address', 'origin', 'acceptedBackup']));
});
