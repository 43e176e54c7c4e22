import { expect, test } from '@jest/globals';
import { bucketSchema } from '../api/cluster/bucket.ts';
import { targetUrl } from './target.ts';

test.each([
  ['https://minio:9000/', 'https://minio:9000/'],
  ['https://me:secret@minio:9000', 'https://minio:9000'],
  ['https://minio:9000/?sv=2024&sig=secret', 'https://minio:9000/'],
])('the URL of backups at %s is shown without secrets', (endpoint, shown) => {
  const target = bucketSchema.parse({ bucket: 'backups', pathPrefix: 'prod', endpoint });
  expect(targetUrl(target)).toBe(`s3://backups/prod at ${shown}`);
});
