import { expect, test } from '@jest/globals';
import { parseTarget } from '../../api/parse-target.ts';
import { contextFor } from '../testing/context.ts';
import { S3Requests } from './client.ts';

const signal = new AbortController().signal;

/** Requests that the store refuses with this error. */
function refusedWith(error: object): S3Requests {
  const credentials = { accessKeyId: 'one', secretAccessKey: 'two' };
  const requests = new S3Requests(parseTarget({ bucket: 'backups' }), contextFor(credentials));
  requests.client.send = () => Promise.reject(Object.assign(new Error('refused'), error));
  return requests;
}

test.each([
  ['names a region of its own', { name: 'NotFound', $response: { headers: { 'x-amz-bucket-region': 'garage' } } }],
  ['labels its response as a web page', { name: 'WebPage' }],
])('an object does not exist if the status is 404, even if it %s', async (_what, error) => {
  const requests = refusedWith({ ...error, $metadata: { httpStatusCode: 404 } });
  await expect(requests.find('one.snap', signal)).resolves.toBeUndefined();
});
