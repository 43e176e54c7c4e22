import { expect, test } from '@jest/globals';
import { execute } from '../../testing/command-line.ts';
import { Folder } from '../../testing/folder.ts';
import { pruneCommand } from './prune.ts';

test('prune offers the settings that decide whether retention is held', () => {
  expect(pruneCommand.settings).toEqual(expect.arrayContaining(['address', 'origin', 'acceptedBackup']));
});

test('the JSON says that a loss of old versions raises no alarm', async () => {
  using folder = new Folder();
  folder.add(2, 'kv:115:10:100');
  folder.add(1, 'kv:25:10:10');
  const { stdout } = await execute(['prune', ...folder.flags, '--max-count=9', '--dry-run', '--output=json']);
  expect(JSON.parse(stdout)).toMatchObject({ breaks: [{ isQuiet: true }] });
});
