import { expect, test } from '@jest/globals';
import { encryptionFailure } from './encryption.ts';

const ARN = 'arn:aws:kms:eu-west-1:123456789012';

test.each([
  ['1234', 'aws:kms', `${ARN}:key/1234`, true],
  [`${ARN}:key/1234`, 'aws:kms', `${ARN}:key/1234`, true],
  ['alias/backups', 'aws:kms', `${ARN}:key/1234`, true],
  [`${ARN}:alias/backups`, 'aws:kms', `${ARN}:key/1234`, true],
  ['minio-key', 'aws:kms', 'arn:aws:kms:minio-key', true],
  ['1234', 'aws:kms', undefined, true],
  ['1234', 'aws:kms', `${ARN}:key/91234`, false],
  ['1234', 'AES256', undefined, false],
  ['alias/backups', undefined, undefined, false],
])('key %s, reported as %s with %s, is applied: %s', (key, ServerSideEncryption, SSEKMSKeyId, applied) => {
  const requested = { ServerSideEncryption: 'aws:kms', SSEKMSKeyId: key };
  const failure = encryptionFailure('s3://b/k', requested, { ServerSideEncryption, SSEKMSKeyId });
  expect(failure?.code).toBe(applied ? undefined : 'config');
});

test("the bucket's own encryption is accepted if the target requests none", () => {
  expect(encryptionFailure('s3://b/k', {}, { ServerSideEncryption: 'AES256' })).toBeUndefined();
});
