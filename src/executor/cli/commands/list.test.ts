import { expect, test } from '@jest/globals';
import { readReport } from '../../../api/report.ts';
import { DAY_MS } from '../../../history/testing/days.ts';
import { execute } from '../../testing/command-line.ts';
import { Folder } from '../../testing/folder.ts';

test('--before gives the verdict for that time, and still lists all backups', async () => {
  using folder = new Folder();
  const oldest = folder.add(5, '');
  const middle = folder.add(3, '');
  const newest = folder.add(1, '');
  folder.restore(0.5, middle.key, 'prod-1');
  const listed = async (...days: number[]) => {
    const flags = days.map((each) => `--before=${new Date(Date.now() - each * DAY_MS).toISOString()}`);
    return readReport((await execute(['list', '--output=json', ...folder.flags, ...flags])).stdout);
  };
  expect((await listed())?.verdict).toMatchObject({ latest: newest.key, doubt: { reason: 'Restored' } });
  expect((await listed(4))?.verdict).toEqual({ latest: oldest.key });
  const tooEarly = await listed(6);
  expect(tooEarly?.verdict).toBeUndefined();
  expect(tooEarly?.rows).toHaveLength(3);
});
