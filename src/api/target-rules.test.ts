import { expect, test } from '@jest/globals';
import * as z from 'zod';
import { TARGET_ROWS, type TargetRow } from './target-fields.ts';
import { targetRules } from './target-rules.ts';

test('released fields have the released CEL rules: a further one would block updates of stored objects', () => {
  expect(targetRules().map(({ rule }) => rule)).toEqual([
    "self.provider == 's3' || !has(self.roleArn)",
    "self.provider == 's3' || !has(self.assumeRole)",
    "self.provider == 's3' || !has(self.serverSideEncryption)",
    "self.provider == 's3' || self.provider == 'gcs' || !has(self.kmsKey)",
    "!has(self.kmsKey) || !has(self.serverSideEncryption) || self.serverSideEncryption != 'AES256'",
    "self.provider == 'gcs' || !has(self.gcs.project)",
    "self.provider == 'gcs' || !has(self.gcs.impersonateServiceAccount)",
    "self.provider != 'azure' || has(self.azure.storageAccount)",
    "self.provider == 'azure' || !has(self.azure.storageAccount)",
    "self.provider == 'azure' || !has(self.azure.encryptionScope)",
  ]);
});

test('the rule of a field with a default accepts that default, which the API server fills in', () => {
  const row = { ...TARGET_ROWS[0], path: 'lock', schema: z.string(), default: 'off', providers: ['s3'] };
  expect(targetRules([row as TargetRow])).toEqual([
    {
      rule: `self.provider == 's3' || self.lock == "off"`,
      message: 'lock is only for provider s3: set provider to s3, or leave it out',
      fieldPath: '.lock',
    },
  ]);
});
