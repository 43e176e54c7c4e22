import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { SLOW_FILES } from './slow-files.ts';

test('the list of slow files names only files that exist', () => {
  expect(SLOW_FILES.filter((file) => !existsSync(join(import.meta.dirname, '../..', file)))).toEqual([]);
});
