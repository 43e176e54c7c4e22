import { expect, test } from '@jest/globals';
import { rootKeyFailure } from './root-key.ts';

const failureFor = (rootKeyId: string) => rootKeyFailure({ seal: { keyId: 'new', rootKeyId } } as never);

test('a backup that needs two seal keys names both, and says how long to keep the earlier one', () => {
  expect(failureFor('old')).toMatchObject({
    message: expect.stringMatching(/seal key "old", its checksums with "new".*min_decryption_version/),
    hint: expect.stringMatching(/^Keep the earlier seal key .* until the backups from before that are gone\. To store/),
  });
});

test('a backup that needs one seal key gets no warning', () => {
  expect(failureFor('new')).toBeUndefined();
});
