import { expect, test } from '@jest/globals';
import { parseTarget } from '../../../api/parse-target.ts';
import { smallestPolicy } from './iam-policy.ts';

test.each([
  ['us-east-1', undefined, 'arn:aws:s3:::backups'],
  ['cn-north-1', undefined, 'arn:aws-cn:s3:::backups'],
  ['cn-north-1', 'https://s3.cn-north-1.amazonaws.com.cn', 'arn:aws-cn:s3:::backups'],
  ['us-gov-west-1', undefined, 'arn:aws-us-gov:s3:::backups'],
  ['cn-north-4', 'https://obs.cn-north-4.myhuaweicloud.com', 'arn:aws:s3:::backups'],
])('the policy for region %s at %s is about %s', (region, endpoint, arn) => {
  const policy = smallestPolicy(parseTarget({ bucket: 'backups', region, endpoint }));
  const { Statement } = JSON.parse(policy) as { Statement: { Resource: string }[] };
  expect(Statement.map(({ Resource }) => Resource)).toEqual([`${arn}/*`, arn, arn]);
});

interface Statement {
  readonly Action: string | string[];
  readonly Resource: string;
  readonly Condition?: object;
}

test.each([
  ['1234-abcd', 'arn:aws:kms:eu-west-1:*:key/1234-abcd', undefined],
  ['arn:aws:kms:eu-west-1:1:key/1234', 'arn:aws:kms:eu-west-1:1:key/1234', undefined],
  ['alias/backups', 'arn:aws:kms:eu-west-1:*:key/*', 'alias/backups'],
  ['arn:aws:kms:eu-west-1:1:alias/backups', 'arn:aws:kms:eu-west-1:*:key/*', 'alias/backups'],
])('the policy allows the key %s', (kmsKey, resource, alias) => {
  const target = parseTarget({ bucket: 'backups', region: 'eu-west-1', kmsKey, tags: { team: 'a' } });
  const { Statement } = JSON.parse(smallestPolicy(target)) as { Statement: Statement[] };
  expect(Statement[0]?.Action).toContain('s3:PutObjectTagging');
  expect(Statement.at(-1)).toEqual({
    Effect: 'Allow',
    Action: ['kms:GenerateDataKey', 'kms:Decrypt'],
    Resource: resource,
    ...(alias && { Condition: { 'ForAnyValue:StringEquals': { 'kms:ResourceAliases': alias } } }),
  });
});

test('only owners of a container of Azure may write tags', () => {
  const target = { provider: 'azure', bucket: 'b', azure: { storageAccount: 'a' } } as const;
  expect(smallestPolicy(parseTarget(target))).toContain('"Storage Blob Data Contributor"');
  expect(smallestPolicy(parseTarget({ ...target, tags: { team: 'a' } }))).toContain(
    '"Storage Blob Data Owner"',
  );
});

test('the commands for Google let the store use the key, and the login act as the account', () => {
  const kmsKey = 'projects/p/locations/eu/keyRings/r/cryptoKeys/k';
  const gcs = { impersonateServiceAccount: 'backup@p.iam.gserviceaccount.com' };
  const commands = smallestPolicy(parseTarget({ provider: 'gcs', bucket: 'backups', kmsKey, gcs }));
  expect(commands).toContain(`gcloud storage service-agent --authorize-cmek ${kmsKey}`);
  expect(commands).toContain(`add-iam-policy-binding ${gcs.impersonateServiceAccount}`);
});
