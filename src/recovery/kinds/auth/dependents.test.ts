import { expect, test } from '@jest/globals';
import type { ItemTarget } from '../kind.ts';
import { cautionsOfMethod } from './dependents.ts';

test('aliases beyond those that were read are counted, and may end a restriction', async () => {
  const dependents = { accessor: 'old', aliases: [], unreadAliases: 7, policies: [], enforcements: [] };
  const target = { namespace: '', mount: 'auth/approle/', there: { accessor: 'new' }, found: { dependents } };

  expect(await cautionsOfMethod(target as unknown as ItemTarget)).toEqual([
    { text: 'auth/approle/ is not the auth method of the backup: its accessor is new, not old' },
    { text: '7 further aliases were not checked for restrictions', endsRestriction: true },
  ]);
});
