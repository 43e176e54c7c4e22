import { expect, test } from '@jest/globals';
import { enterKey } from './enter-key.ts';

const MISMATCH = 'barrier seal type of "static" does not match loaded type of "transit"';

const enter = (error: string, status: object) =>
  enterKey(
    () => Promise.reject(new Error(`Code: 500. Errors:\n\n* ${error}`)),
    () => Promise.resolve(JSON.stringify(status)),
    1,
  );

test('a mismatch of seal types passes if the server is unsealed and migrated', async () => {
  await expect(enter(MISMATCH, { sealed: false, migration: false })).resolves.toBeUndefined();
});

test.each([{ sealed: true, migration: false }, { sealed: false, migration: true }, {}])(
  'a mismatch of seal types fails with the status %j',
  async (status) => {
    await expect(enter(MISMATCH, status)).rejects.toThrow(MISMATCH);
  },
);

test('another error fails, whatever the status is', async () => {
  await expect(enter('invalid key', { sealed: false, migration: false })).rejects.toThrow('invalid key');
});
