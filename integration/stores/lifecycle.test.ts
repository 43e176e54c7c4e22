import {
  type BucketLifecycleConfiguration,
  HeadObjectCommand,
  ListObjectVersionsCommand,
  PutBucketLifecycleConfigurationCommand,
  PutBucketVersioningCommand,
  PutObjectCommand,
} from '@aws-sdk/client-s3';
import { expect, test } from '@jest/globals';
import { codeBlocksIn } from '../../scripts/docs/examples.ts';
import { MinioServer } from '../servers/minio.ts';
import { shared } from '../servers/shared.ts';

const server = shared(() => MinioServer.start());

/** The example in docs/back-up/stores.md that has this field at its top. */
function example(field: string): unknown {
  const blocks = codeBlocksIn('docs/back-up/stores.md', 'json').map((text) => JSON.parse(text) as object);
  return blocks.find((block) => field in block);
}

/** The rule by which the store will delete the old version of an object, of which there is one. */
async function ruleFor(Bucket: string, Key: string): Promise<string | undefined> {
  const { client } = server();
  const { Versions = [] } = await client.send(new ListObjectVersionsCommand({ Bucket, Prefix: Key }));
  const old = Versions.find(({ IsLatest }) => IsLatest === false);
  const { Expiration } = await client.send(new HeadObjectCommand({ Bucket, Key, VersionId: old?.VersionId }));
  return /rule-id="(.*)"/.exec(Expiration ?? '')?.[1];
}

test('the lifecycle rule of the manual deletes old versions below the path prefix of the policy, and no others', async () => {
  const { client } = server();
  const Bucket = await server().newBucket();
  const LifecycleConfiguration = example('Rules') as BucketLifecycleConfiguration;
  expect(JSON.stringify(example('Statement'))).toContain('arn:aws:s3:::backups/clusters/a/prod/bao/*');
  const VersioningConfiguration = { Status: 'Enabled' } as const;
  await client.send(new PutBucketVersioningCommand({ Bucket, VersioningConfiguration }));
  await client.send(new PutBucketLifecycleConfigurationCommand({ Bucket, LifecycleConfiguration }));
  for (const Key of ['clusters/a/ns/one.snap', 'clusters/ab/one', 'of-another-application']) {
    for (const Body of ['old', 'new']) await client.send(new PutObjectCommand({ Bucket, Key, Body }));
  }
  expect(await ruleFor(Bucket, 'clusters/a/ns/one.snap')).toBe('openbao-backups');
  expect(await ruleFor(Bucket, 'clusters/ab/one')).toBeUndefined();
  expect(await ruleFor(Bucket, 'of-another-application')).toBeUndefined();
});
