import { expect, test } from '@jest/globals';
import { bucketSchema } from './cluster/bucket.ts';
import { CREDENTIAL_KEYS } from './credentials.ts';

test('the API reference names every key that a credentials Secret may have', () => {
  const text = bucketSchema.shape.credentialsSecretRef.unwrap().description ?? '';
  expect(Object.keys(CREDENTIAL_KEYS).filter((key) => !text.includes(key))).toEqual([]);
});
